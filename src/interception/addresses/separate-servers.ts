/** Finds the ports that the environment gives to separate servers, as with a cache at 6379 and a queue at 6380. */
import type { Address } from '../../kit/routing-rules/hosts.js';
import { addressesInEnvironment, type VariableAddress, type Variables } from './environment.js';
import { isHttpVariable, variableRoleOf } from './variable-names.js';

/** Matches the words in a variable's name that stand for a member of a cluster or of a Sentinel group. */
const MEMBER = /^(CLUSTER|NODES?|SEEDS?|SENTINELS?)$/;
const READER = /^(REPLICAS?|SLAVES?|SECONDARY|STANDBY|READ|READERS?|READONLY|ONLY|RO)$/;
const SECURE = /^(TLS|SSL|SECURE|REDISS)$/;
/** Matches the other words that do not say which service a variable is for. */
const NO_SERVICE =
  /^(REDIS|VALKEY|UR[LI]|HOST|PORT|ADDR(ESS)?|ENDPOINT|PRIMARY|MASTER|WRITER?|RW|PLAIN|NON)$/;

interface Entry extends Address {
  /** The rest of the variable's name: QUEUE for both QUEUE_URL and QUEUE_REDIS_TLS_PORT. */
  readonly service: string;
  readonly isReader: boolean;
  readonly isSecure: boolean;
}

/**
 * Maps each port of a host that has several servers to the port of its server. That is another port only for a
 * replica, or for the TLS port of a service that also has a plain one.
 * @param counts false for an address whose target is not up to the environment.
 */
export function separatePortsIn(
  variables: Variables,
  counts: (address: Address) => boolean,
): Map<number, number> {
  const all = addressesInEnvironment(variables);
  const entries = all.filter((one) => counts(one) && namesOneServer(one, all, variables)).map(entryOf);
  const plain = entries.filter(({ isReader, isSecure }) => !isReader && !isSecure);
  const servers = entries.filter(
    (one) => !one.isReader && !(one.isSecure && plain.some(({ service }) => service === one.service)),
  );
  const separate = servers.filter(({ host, port }) =>
    servers.some((one) => one.host === host && one.port !== port),
  );
  const ports = new Map(separate.map(({ port }) => [port, port]));
  for (const { service, port } of entries) {
    const server = separate.find((one) => one.service === service);
    if (server !== undefined && !ports.has(port)) ports.set(port, server.port);
  }
  return ports;
}

/** False for a list of seeds, and for an address that is only a guess. */
function namesOneServer(
  address: VariableAddress,
  all: readonly VariableAddress[],
  variables: Variables,
): boolean {
  const { variable, port, isOfSentinel } = address;
  if (port === 0 || isOfSentinel === true || wordsOf(variable).some((word) => MEMBER.test(word)))
    return false;
  if (all.some((one) => one.variable === variable && one.port !== port)) return false;
  const value = String(variables[variable]);
  const role = variableRoleOf(variable);
  if (role === undefined || value.includes('://')) return true;
  return role.role !== 'other' && !isHttpVariable(role) && value.includes(String(port));
}

function entryOf({ host, port, variable }: VariableAddress): Entry {
  const words = wordsOf(variable);
  return {
    host,
    port,
    service: words.filter((word) => ![READER, SECURE, NO_SERVICE].some((one) => one.test(word))).join(),
    isReader: words.some((word) => READER.test(word)),
    isSecure: words.some((word) => SECURE.test(word)),
  };
}

function wordsOf(variable: string): string[] {
  return (
    variable
      .replace(/([a-z])([A-Z])/g, '$1_$2')
      .toUpperCase()
      .match(/[A-Z]+|\d+/g) ?? []
  );
}
