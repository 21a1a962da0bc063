/** Gives the nodes' real addresses to the clients that connect in native code: redis-cli and valkey-glide. */
import { watchModules } from '../../runtime/module-loads.js';
import { Patches } from '../../runtime/patches.js';
import type { PatchHandler } from '../../runtime/registry.js';
import { addressKeyOf, type ComposeTargets } from '../addresses/address-book.js';
import { withAddressesReplaced } from '../addresses/environment.js';
import { isAddressFree } from '../addresses/own-servers.js';
import { type AddressMapper, REDIS_PORT } from '../addresses/urls.js';
import { CLOSED_ADDRESS, inheritedAddressMapper } from '../processes/inheritance.js';
import { type Address, canonicalHost, UNIX_SOCKET_PREFIX } from '../routing/hosts.js';
import { currentRoutingRules } from '../routing/router.js';
import { firstRuleResult } from '../routing/rule.js';
import type { ExpectedTopology } from './expected-topology.js';
import type { Redirector } from './redirector.js';
import { refuseOrWarn, type UnlistedAddressPolicy, warnOfFailedConnection } from './unlisted.js';

const GLIDE_CLIENT = /valkey-glide.*[\\/](Glide(?:Cluster)?Client)\.js$/;

interface GlideOptions {
  readonly addresses: readonly Partial<Address>[];
  readonly advancedConfiguration?: object;
}

/**
 * Returns a function that maps addresses for a native client by the same routing rules as for a socket. That
 * function throws for an address that must not be used.
 */
export async function nativeAddressMapper(
  redirector: Redirector,
  refusalOf: UnlistedAddressPolicy,
  expected?: ExpectedTopology,
): Promise<AddressMapper> {
  await redirector.started();
  return (address) => {
    const outcome = firstRuleResult(currentRoutingRules(), (rule) =>
      rule.route(address.host, address.port, false),
    );
    if (typeof outcome === 'object' && 'error' in outcome) return undefined;
    if (typeof outcome !== 'object' || !('route' in outcome)) {
      // The client may already have a node's real address, because the parent process rewrites Redis URLs in
      // the command line. If that node uses TLS, the client must use TLS too.
      const ownTls = firstRuleResult(currentRoutingRules(), (rule) =>
        rule.tlsAt?.(address.host, address.port),
      );
      if (typeof ownTls === 'object') return { ...address, isSecure: true };
      const refusal = redirector.book.isMeantAsReal(address)
        ? undefined
        : checkUnlisted(address, refusalOf(address, expected), expected, redirector.book.data.compose);
      if (refusal !== undefined) throw refusal;
      return undefined;
    }
    if (typeof outcome.route === 'string') {
      // The address must be unreachable, but a real server may listen there. So the program gets a closed
      // port instead. Its error will name only that port, which is why the original address is printed here.
      process.stderr.write(
        `redis-test-cluster: ${addressKeyOf(address)} is unreachable in this test, so this call goes to the closed port ${addressKeyOf(CLOSED_ADDRESS)}.\n`,
      );
      return CLOSED_ADDRESS;
    }
    const { host, port } = outcome.route.address;
    const tls = firstRuleResult(currentRoutingRules(), (rule) => rule.tlsAt?.('localhost', port));
    return { host, port, isSecure: tls !== 'plain' };
  };
}

/**
 * Checks an address that a native client is about to use and that is not redirected.
 * @returns an error if the connection must be refused.
 */
function checkUnlisted(
  address: Address,
  refusal: ReturnType<UnlistedAddressPolicy>,
  expected?: ExpectedTopology,
  compose?: ComposeTargets,
): Error | undefined {
  const isSocket = address.host.startsWith(UNIX_SOCKET_PREFIX);
  const isVacant = (isSocket || (address.host === 'localhost' && address.port > 0)) && isAddressFree(address);
  if (refusal !== undefined || !isVacant) return refuseOrWarn(address, refusal);
  warnOfFailedConnection(address, isSocket ? 'ENOENT' : 'ECONNREFUSED', expected, compose);
  return undefined;
}

/**
 * Makes valkey-glide connect to the nodes' real addresses.
 * @param redirectorOf returns the redirects, or undefined while the nodes run in this thread.
 */
export function patchGlide(
  patches: Patches,
  redirectorOf: () => Redirector | undefined,
  refusalOf: UnlistedAddressPolicy,
  onClient: (expected: ExpectedTopology) => void,
): void {
  const createClient =
    (topology: ExpectedTopology['topology']): PatchHandler =>
    async (real, self, [options, ...rest]) => {
      const redirector = redirectorOf();
      if (redirector === undefined || !Array.isArray(Object(options).addresses))
        return real.call(self, options, ...rest);
      const expected = { topology, addresses: addressesOf(options as GlideOptions) };
      onClient(expected);
      const replace = await nativeAddressMapper(redirector, refusalOf, expected);
      return real.call(self, redirected(options as GlideOptions, replace), ...rest);
    };
  let isWatching = false;
  patches.intercept('process.dlopen', (real, self, args) => {
    const redirector = /valkey-glide/.test(String(args[1])) ? redirectorOf() : undefined;
    if (redirector === undefined) return real.apply(self, args);
    // The environment is rewritten as a fallback, because the classes of a bundled client cannot be patched.
    const replace = inheritedAddressMapper(redirector.book, redirector.handOver(process.env, false));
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

function redirected(options: GlideOptions, replace: AddressMapper): object {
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
