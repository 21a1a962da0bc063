/** Gives the nodes' real addresses to the clients that connect in native code: redis-cli and valkey-glide. */
import { watchModules } from '../../runtime/module-loads.js';
import { Patches } from '../../runtime/patches.js';
import type { Handler } from '../../runtime/registry.js';
import { keyOf } from '../addresses/address-book.js';
import { withAddressesReplaced } from '../addresses/environment.js';
import { isFree } from '../addresses/own-servers.js';
import { REDIS_PORT, type Replacement } from '../addresses/urls.js';
import { NOWHERE_ADDRESS, replacementOf } from '../processes/inheritance.js';
import { type Address, canonicalHost, UNIX } from '../routing/hosts.js';
import { presentRules } from '../routing/router.js';
import { firstAnswer } from '../routing/rule.js';
import type { Boundary } from './boundary.js';
import type { Expectation } from './expectations.js';
import { type RefusalSource, refuseOrWarn, warnOfFailure } from './unlisted.js';

const GLIDE_CLIENT = /valkey-glide.*[\\/](Glide(?:Cluster)?Client)\.js$/;

interface GlideOptions {
  readonly addresses: readonly Partial<Address>[];
  readonly advancedConfiguration?: object;
}

/** It asks the same rules as a socket does, and throws for an address that must not be used. */
export async function nativeReplacement(
  boundary: Boundary,
  refusalOf: RefusalSource,
  expected?: Expectation,
): Promise<Replacement> {
  await boundary.started();
  return (address) => {
    const outcome = firstAnswer(presentRules(), (rule) => rule.route(address.host, address.port, false));
    if (typeof outcome === 'object' && 'error' in outcome) return undefined;
    if (typeof outcome !== 'object' || !('route' in outcome)) {
      // A URL in the child's command already has the node's real address.
      const ownTls = firstAnswer(presentRules(), (rule) => rule.tlsAt?.(address.host, address.port));
      if (typeof ownTls === 'object') return { ...address, isSecure: true };
      const refusal = boundary.book.isMeantAsReal(address)
        ? undefined
        : checkUnlisted(address, refusalOf(address, expected), expected);
      if (refusal !== undefined) throw refusal;
      return undefined;
    }
    if (typeof outcome.route === 'string') {
      // A real server may listen at the given address, so the program cannot keep it for its own message.
      process.stderr.write(
        `redis-test-cluster: ${keyOf(address)} is unreachable in this test, so this call goes to the closed port ${keyOf(NOWHERE_ADDRESS)}.\n`,
      );
      return NOWHERE_ADDRESS;
    }
    const { host, port } = outcome.route.address;
    const tls = firstAnswer(presentRules(), (rule) => rule.tlsAt?.('localhost', port));
    return { host, port, isSecure: tls !== 'plain' };
  };
}

/** For a client that is going to send commands to an address that is not redirected. @returns the error if it must not. */
function checkUnlisted(
  address: Address,
  refusal: ReturnType<RefusalSource>,
  expected?: Expectation,
): Error | undefined {
  const isSocket = address.host.startsWith(UNIX);
  const isVacant = (isSocket || (address.host === 'localhost' && address.port > 0)) && isFree(address);
  if (refusal !== undefined || !isVacant) return refuseOrWarn(address, refusal);
  warnOfFailure(address, isSocket ? 'ENOENT' : 'ECONNREFUSED', expected);
  return undefined;
}

/** @param boundaryOf gives undefined while the nodes run in this thread. */
export function patchGlide(
  patches: Patches,
  boundaryOf: () => Boundary | undefined,
  refusalOf: RefusalSource,
  onClient: (expected: Expectation) => void,
): void {
  const createClient =
    (topology: Expectation['topology']): Handler =>
    async (real, self, [options, ...rest]) => {
      const boundary = boundaryOf();
      if (boundary === undefined || !Array.isArray(Object(options).addresses))
        return real.call(self, options, ...rest);
      const expected = { topology, addresses: addressesOf(options as GlideOptions) };
      onClient(expected);
      const replace = await nativeReplacement(boundary, refusalOf, expected);
      return real.call(self, redirected(options as GlideOptions, replace), ...rest);
    };
  let isWatching = false;
  patches.intercept('process.dlopen', (real, self, args) => {
    const boundary = /valkey-glide/.test(String(args[1])) ? boundaryOf() : undefined;
    if (boundary === undefined) return real.apply(self, args);
    // The classes of a bundled client cannot be found, but the application may yet read its variables.
    const replace = replacementOf(boundary.book, boundary.handOver(process.env, false));
    Object.assign(process.env, withAddressesReplaced(process.env, replace));
    // The package loads its addon before its classes.
    if (!isWatching)
      watchModules(patches, GLIDE_CLIENT, (path, { exports }) => {
        const name = GLIDE_CLIENT.exec(path)?.[1] ?? '';
        const handler = createClient(name === 'GlideClusterClient' ? 'cluster' : 'server');
        // The guard's own patches would keep each sandbox of Jest in memory.
        new Patches().intercept('GlideClient.createClient', handler, Object(Object(exports)[name]));
      });
    isWatching = true;
    return real.apply(self, args);
  });
}

function addressesOf({ addresses }: GlideOptions): Address[] {
  return addresses.map(({ host, port = REDIS_PORT }) => ({
    host: canonicalHost(String(host)),
    port: Number(port),
  }));
}

function redirected(options: GlideOptions, replace: Replacement): object {
  const { addresses, advancedConfiguration } = options;
  const nodes = addressesOf(options).map((address) => replace(address));
  const isPlain = nodes.some((node) => node?.isSecure === false);
  return {
    ...options,
    addresses: nodes.map((node, index) => (node ? { host: node.host, port: node.port } : addresses[index])),
    ...(isPlain && {
      useTLS: false,
      advancedConfiguration: { ...advancedConfiguration, tlsAdvancedConfiguration: undefined },
    }),
  };
}
