/** Finds the addresses and logins of Redis in environment variables, and rewrites the addresses for a child process. */
import { type Address, canonicalHost, isSameAddress } from '../../kit/routing-rules/hosts.js';
import { addressesInJson, separateLoginsInJson, withJsonAddressesReplaced } from './json-addresses.js';
import {
  type AddressMapper,
  addressesOfUrls,
  addressesWithoutScheme,
  type Login,
  loginOrNull,
  type ParsedAddress,
  parseIoredisAddress,
  REDIS_PORT,
  SENTINEL_PORT,
  withHostsAndPortsReplaced,
  withSocketReplaced,
  withUrlsReplaced,
} from './urls.js';
import {
  isHttpVariable,
  isPackageVariable,
  isPassword,
  mayBePassword,
  type VariableRole,
  variableRoleOf,
} from './variable-names.js';

export type Variables = Record<string, string | undefined>;

export interface VariableAddress extends ParsedAddress {
  readonly variable: string;
  /**
   * Whether the address is unambiguous: a `redis://` URL, another URL with a password, or a pair such as
   * REDIS_HOST and REDIS_PORT. The nodes then require the credentials that come with it.
   */
  readonly isCertain: boolean;
}

interface Variable extends VariableRole {
  readonly name: string;
  readonly value: string;
}

/**
 * Matches variable names such as REDIS_HOST and REDIS_PORT, and captures their prefix. The nodes require the
 * password in the variable with the same prefix, such as REDIS_PASSWORD.
 */
const PLAIN_PAIR = /^(?!.*SENTINEL)([A-Z\d_]*(?:REDIS|VALKEY)[A-Z\d_]*?)(?:HOST|HOSTNAME|PORT)$/;
const ABSOLUTE_SOCKET = /^\/[^:]+\.sock(et)?$/;
const HTTP_URL = /\b(?:http|ws)s?:\/\/(?:[^\s/]*@)?(\[[\da-f:.]+\]|[\w.-]+):(\d+)/gi;
/** The limit on the addresses that result from combining host variables with port variables. */
const MAX_COMBINATIONS = 10_000;

export function addressesInEnvironment(variables: Variables): VariableAddress[] {
  // The variables are copied once, because each read of process.env is a native call.
  const texts = textsOf(variables);
  const urls = texts
    .filter(([, value]) => value.includes(':') || value.includes('\\u'))
    .flatMap(([variable, value]) =>
      addressesOfUrls(withoutJsonEscapes(value)).map((address) => ({
        ...address,
        isOfSentinel: address.isOfSentinel === true || variableRoleOf(variable)?.isOfSentinel === true,
        variable,
        isCertain: address.isOfSentinel !== true,
      })),
    );
  const named = variablesOfRedis(variables, texts);
  if (named.length === 0) return urls;
  const alone = named.flatMap((one) =>
    addressesOfValue(one).map((address) => ({
      ...address,
      isOfSentinel: one.isOfSentinel,
      variable: one.name,
      isCertain: address.isCertain === true && !one.isOfSentinel,
    })),
  );
  // A port that also appears in an HTTP URL is not a Redis port, as with REDIS_PROXY_PORT=8079 and
  // http://localhost:8079.
  const http = texts.flatMap(([, value]) =>
    value.includes('://')
      ? [...value.matchAll(HTTP_URL)].map(([, host = '', port]) => ({ host, port: Number(port) }))
      : [],
  );
  const others = [...pairsIn(named, variables), ...alone];
  return [...urls, ...others.filter((one) => !http.some((address) => isSameAddress(address, one)))];
}

/** Whether there is an address for which both environments have a login. */
export function sharesLogin(one: Variables, other: Variables): boolean {
  const withLogin = (variables: Variables) =>
    addressesInEnvironment(variables).filter(({ login }) => login !== null);
  return withLogin(one).some((address) => withLogin(other).some((same) => isSameAddress(same, address)));
}

/** The logins in variables of their own, such as REDIS_PASSWORD. They may belong to any address. */
export function loginsInOwnVariables(variables: Variables): Login[] {
  const named = variablesOfRedis(variables);
  const users = named.filter(({ role }) => role === 'username');
  const inUrls = textsOf(variables).flatMap(([, value]) => /^rediss?:\/\/([\w.-]+)@/.exec(value)?.[1] ?? []);
  const secrets = textsOf(variables).flatMap(([name, value]) =>
    mayBePassword(name) ? { group: '', value } : [],
  );
  // Read the credentials in Azure connection strings, such as `cache:6380,password=secret,ssl=True`.
  const inStrings = named.flatMap(
    ({ value }) =>
      loginOrNull(
        /,\s*user=([^,]+)/i.exec(value)?.[1]?.trim(),
        /,\s*password=([^,]+)/i.exec(value)?.[1]?.trim(),
      ) ?? [],
  );
  const plain = [...named.filter(({ name, role }) => isPassword(name, role)), ...secrets].flatMap(
    ({ group, value }) => {
      const own = users.filter((user) => user.group === group);
      const names =
        own.length > 0
          ? own.map((user) => user.value)
          : ['default', ...users.map((user) => user.value), ...inUrls];
      return names.flatMap((name) => loginOrNull(name, value) ?? []);
    },
  );
  return [...plain, ...inStrings, ...named.flatMap(({ value }) => separateLoginsInJson(value))];
}

export function withAddressesReplaced(variables: Variables, replace: AddressMapper): Variables {
  const result: Variables = { ...variables };
  const named = variablesOfRedis(variables).filter((one) => !isHttpVariable(one));
  for (const [name, value] of textsOf(variables)) result[name] = withUrlsReplaced(value, replace);
  // Vaguely named variables get a stricter check: in REDIS_QUEUE, `jobs:1` is a key and not `host:port`.
  const replaceEvident: AddressMapper = (address) =>
    isEvidentAddress(address) ? replace(address) : undefined;
  for (const { name, role, value } of named) {
    if (role === 'username' || role === 'password') continue;
    const isPort = /UR[LI]$/i.test(name) && /^\d{4,5}$/.test(value);
    result[name] = isPort
      ? String(replace({ host: 'localhost', port: Number(value) })?.port ?? value)
      : withHostsAndPortsReplaced(result[name] as string, role === 'other' ? replaceEvident : replace);
  }
  for (const { name, value } of named)
    result[name] =
      withSocketReplaced(name, value, replace) ?? withJsonAddressesReplaced(result[name] as string, replace);
  for (const { hosts, ports } of groupsOf(named)) {
    const [host, port] = [hosts.at(-1), ports.at(-1)];
    const [hostText, ...moreHosts] = host === undefined ? ['localhost'] : hostsIn(host);
    const [number, ...morePorts] = port === undefined ? [defaultPortOf(host)] : portsIn(port);
    const isPair = port !== undefined || host?.role === 'host';
    if (!isPair || hostText === undefined || number === undefined || moreHosts.length + morePorts.length > 0)
      continue;
    const real = replace({ host: canonicalHost(hostText), port: number });
    if (real === undefined) continue;
    // Write the node's host into the host variable, such as REDIS_HOST. Skip a variable that holds a URL and
    // has no matching port variable, because that URL was already rewritten above.
    if (host === undefined) result[partnerOf(port as Variable, 'HOST')] = real.host;
    else if (port !== undefined || !host.value.includes('://'))
      result[host.name] = host.value
        .trim()
        .replace(new RegExp(`(?<=^|[/@"'])${escaped(hostText)}(?![^/]*@)`), () => real.host);
    result[port?.name ?? partnerOf(host as Variable, 'PORT')] = String(real.port);
  }
  return result;
}

function isEvidentAddress({ host, port }: Address): boolean {
  return (
    host === 'localhost' ||
    port === REDIS_PORT ||
    port === SENTINEL_PORT ||
    (/[.:]/.test(host) && port >= 1024)
  );
}

/** Decodes the JSON escapes that can hide a URL: `\/` and `\uXXXX`. */
function withoutJsonEscapes(value: string): string {
  const text = value.replaceAll('\\/', '/');
  if (!/^\s*[[{"]/.test(text)) return text;
  return text.replace(/\\\\|\\u(?!0022)([\da-fA-F]{4})/g, (all, code?: string) =>
    code === undefined ? all : String.fromCharCode(Number.parseInt(code, 16)),
  );
}

function textsOf(variables: Variables): [name: string, value: string][] {
  const texts: [string, string][] = [];
  for (const name of Object.keys(variables)) {
    const value = variables[name];
    if (value !== undefined && !isPackageVariable(name)) texts.push([name, String(value)]);
  }
  return texts;
}

function variablesOfRedis(variables: Variables, texts = textsOf(variables)): Variable[] {
  return texts.flatMap(([name, value]) => {
    const meaning = value.trim() === '' ? undefined : variableRoleOf(name);
    return meaning === undefined ? [] : [{ ...meaning, name, value }];
  });
}

/** Returns the addresses in one variable that are not written as Redis URLs. */
function addressesOfValue(variable: Variable): (ParsedAddress & { readonly isCertain?: boolean })[] {
  const { role, value } = variable;
  if (role === 'username' || role === 'password') return [];
  const isWhole =
    role === 'location' || (role === 'host' && value.startsWith('/')) || ABSOLUTE_SOCKET.test(value);
  const whole =
    isWhole && !/^\s*(rediss?|valkeys?)\b.{0,12}:\/\//i.test(value)
      ? parseIoredisAddress(unquoted(value))
      : undefined;
  // Redis Commander puts a label before each address, as in `local:cache:6380:0`.
  const labelled = [...value.matchAll(/(?:^|,)[\w-]+:([\w.-]+:\d+)/g)].flatMap(([, rest = '']) =>
    addressesWithoutScheme(rest),
  );
  const isCertain = Boolean(whole?.login?.password);
  // The value counts as one address only if it has a password or a port other than 6379. A variable such as
  // REDIS_CLUSTER may hold a flag like `true` or `1`, or a list, and those must not be taken for a host.
  const isAddress =
    whole !== undefined && (isCertain || whole.port !== REDIS_PORT) && !/^\s*\d\s*$/.test(value);
  return [
    ...(isAddress ? [{ ...whole, isCertain }] : []),
    ...addressesWithoutScheme(value),
    ...addressesInJson(value),
    ...labelled,
  ];
}

function groupsOf(named: readonly Variable[]): { hosts: Variable[]; ports: Variable[] }[] {
  const groups = new Map<string, { hosts: Variable[]; ports: Variable[] }>();
  // Host variables are added after URL variables, because the last host of a group takes precedence.
  for (const role of ['location', 'host', 'port'])
    for (const variable of named) {
      if (variable.role !== role || (role === 'port' ? portsIn : hostsIn)(variable).length === 0) continue;
      const group = groups.get(variable.group) ?? { hosts: [], ports: [] };
      groups.set(variable.group, group);
      group[role === 'port' ? 'ports' : 'hosts'].push(variable);
    }
  return [...groups.values()];
}

function pairsIn(named: readonly Variable[], variables: Variables): VariableAddress[] {
  const groups = groupsOf(named);
  const pairs: VariableAddress[] = [];
  const guesses: VariableAddress[] = [];
  const add = (
    list: VariableAddress[],
    source: Variable,
    hosts: readonly string[],
    ports: readonly number[],
  ): void => {
    const prefix = list === pairs ? PLAIN_PAIR.exec(source.name)?.[1] : undefined;
    const username = variables[`${prefix}USERNAME`] ?? variables[`${prefix}USER`];
    const login = prefix === undefined ? null : loginOrNull(username, variables[`${prefix}PASSWORD`]);
    const { name: variable, isOfSentinel } = source;
    for (const host of hosts)
      for (const port of ports)
        if (list.length < MAX_COMBINATIONS)
          list.push({
            host: canonicalHost(host),
            port,
            login,
            isOfSentinel,
            variable,
            isCertain: prefix !== undefined,
          });
  };
  for (const { hosts, ports } of groups) {
    const [host, port] = [hosts.at(-1), ports.at(-1)];
    // An unpaired variable is combined with the others: REDIS_TLS_PORT uses REDIS_HOST, and REDIS_READ_HOST
    // uses REDIS_PORT.
    const allHosts = (): string[] =>
      named.filter(({ role }) => role !== 'password' && role !== 'username').flatMap(hostsIn);
    if (port !== undefined) {
      // Without a host variable, the application may use the port on localhost, even if it also has a URL.
      const local = host?.role === 'host' ? [] : ['localhost'];
      add(pairs, port, [...hosts.flatMap(hostsIn), ...local], ports.flatMap(portsIn));
      // The credentials in a URL also apply to the same host at the port from the port variable.
      for (const url of hosts.flatMap(({ value }) => addressesOfUrls(value)))
        if (url.login !== null && !port.isOfSentinel)
          for (const number of ports.flatMap(portsIn))
            pairs.push({ ...url, port: number, variable: port.name, isCertain: true });
      if (host === undefined) add(guesses, port, allHosts(), ports.flatMap(portsIn));
    } else if (host !== undefined && !host.value.includes('://')) {
      add(pairs, host, hosts.flatMap(hostsIn), [defaultPortOf(host)]);
      for (const other of groups.flatMap((group) => group.ports))
        if (other.isOfSentinel === host.isOfSentinel)
          add(guesses, other, hosts.flatMap(hostsIn), portsIn(other));
    }
  }
  return [...pairs, ...guesses];
}

/** Returns the hosts that a variable lists without a port, in their original spelling. */
function hostsIn({ role, value }: Variable): string[] {
  return unquoted(value.replace(/\s#.*/s, ''))
    .split(/[\s,;]+/)
    .flatMap(
      (word) =>
        /^(?:(?:rediss?|valkeys?|tcp|tls):\/\/)?(?:[^/]*@)?(\[[\da-f:.]+\]|[\da-f]*:[\da-f.]*:[\da-f:.]*|[\p{L}\p{N}_.-]+)(?:\/\d*)?$/iu.exec(
          word,
        )?.[1] ?? [],
    )
    .filter((host) => role === 'host' || !/^(\d+|true|false|yes|no|on|off)$/i.test(host));
}

/**
 * Returns the ports in a variable, as parseInt() reads them. It skips a whole address, such as the
 * `tcp://10.0.0.1:6379` that Kubernetes puts in REDIS_PORT.
 */
function portsIn({ value }: Variable): number[] {
  const words = unquoted(value.replace(/\s#.*/s, '')).split(/[\s,;[\]]+/);
  return words
    .filter((word) => !/[.:]\d+[.:]/.test(word))
    .map((word) => Number.parseInt(word, 10))
    .filter((port) => port > 0 && port < 65_536);
}

function defaultPortOf(host: Variable | undefined): number {
  return host?.isOfSentinel === true ? SENTINEL_PORT : REDIS_PORT;
}

/** Returns the name of the other variable of a host and port pair, such as REDIS_PORT for REDIS_HOST. */
function partnerOf({ name }: Variable, word: 'HOST' | 'PORT'): string {
  return name.replace(/(.*)(?:HOSTNAMES?|HOSTS?|PORTS?|IP)/i, (all, start: string) =>
    all === all.toUpperCase() ? start + word : start + word.toLowerCase(),
  );
}

function unquoted(text: string): string {
  return text.trim().replace(/^(["'])(.*)\1$/s, '$2');
}

function escaped(text: string): string {
  return text.replace(/[.[\]]/g, '\\$&');
}
