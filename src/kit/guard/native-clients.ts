/** Gives the nodes' real addresses to the clients that connect in native code: redis-cli and valkey-glide. */
import { watchModules } from '../../runtime/module-loads.js';
import { Patches } from '../../runtime/patches.js';
import type { Handler } from '../../runtime/registry.js';
import { type ComposeTargets, keyOf } from '../addresses/address-book.js';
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

/**
 * Returns a function that maps addresses for a native client by the same routing rules as for a socket. That
 * function throws for an address that must not be used.
 */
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
      // The client may already have a node's real address, because the parent process rewrites Redis URLs in
      // the command line. If that node uses TLS, the client must use TLS too.
      const ownTls = firstAnswer(presentRules(), (rule) => rule.tlsAt?.(address.host, address.port));
      if (typeof ownTls === 'object') return { ...address, isSecure: true };
      const refusal = boundary.book.isMeantAsReal(address)
        ? undefined
        : checkUnlisted(address, refusalOf(address, expected), expected, boundary.book.data.compose);
      if (refusal !== undefined) throw refusal;
      return undefined;
    }
    if (typeof outcome.route === 'string') {
      // The address must be unreachable, but a real server may listen there. So the program gets a closed
      // port instead. Its error will name only that port, which is why the original address is printed here.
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

/**
 * Checks an address that a native client is about to use and that is not redirected.
 * @returns an error if the connection must be refused.
 */
function checkUnlisted(
  address: Address,
  refusal: ReturnType<RefusalSource>,
  expected?: Expectation,
  compose?: ComposeTargets,
): Error | undefined {
  const isSocket = address.host.startsWith(UNIX);
  const isVacant = (isSocket || (address.host === 'localhost' && address.port > 0)) && isFree(address);
  if (refusal !== undefined || !isVacant) return refuseOrWarn(address, refusal);
  warnOfFailure(address, isSocket ? 'ENOENT' : 'ECONNREFUSED', expected, compose);
  return undefined;
}

/**
 * Makes valkey-glide connect to the nodes' real addresses.
 * @param boundaryOf returns the redirects, or undefined while the nodes run in this thread.
 */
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
    // The environment is rewritten as a fallback, because the classes of a bundled client cannot be patched.
    const replace = replacementOf(boundary.book, boundary.handOver(process.env, false));
    Object.assign(process.env, withAddressesReplaced(process.env, replace));
    // valkey-glide loads its native addon before its client classes, so they can still be patched as they
    // load.
    if (!isWatching)
      watchModules(patches, GLIDE_CLIENT, (path, { exports }) => {
        const name = GLIDE_CLIENT.exec(path)?.[1] ?? '';
        const handler = createClient(name === 'GlideClusterClient' ? 'cluster' : 'server');
        // A separate Patches object is used, because the long-lived one would keep each Jest sandbox in
        // memory.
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
