/** Gives the nodes' real addresses to the clients that connect in native code: redis-cli and valkey-glide. */
import { RedisTestClusterError } from '../../base/error.js';
import { type Address, canonicalHost, formatAddress } from '../../kit/routing-rules/hosts.js';
import { firstRuleResult, type RoutingOutcome } from '../../kit/routing-rules/rule.js';
import { captureCallSites } from '../../runtime/call-sites.js';
import { watchModules } from '../../runtime/module-loads.js';
import { Patches } from '../../runtime/patches.js';
import type { PatchHandler } from '../../runtime/registry.js';
import { type AddressBook, addressKeyOf } from '../addresses/address-book.js';
import { withAddressesReplaced } from '../addresses/environment.js';
import { realServerAt } from '../addresses/real-servers.js';
import { type AddressMapper, REDIS_PORT } from '../addresses/urls.js';
import { CLOSED_ADDRESS, inheritedAddressMapper } from '../processes/inheritance.js';
import { currentRoutingRules } from '../routing/router.js';
import type { ExpectedTopology } from './expected-topology.js';
import type { Redirector } from './redirector.js';
import { packageJsonSettingText, type UnlistedAddressPolicy } from './unlisted.js';

const GLIDE_CLIENT = /valkey-glide.*[\\/](Glide(?:Cluster)?Client)\.js$/;

const GLIDE = 'valkey-glide';
/** The number of stack frames to capture: enough to get from process.dlopen() through a runner's require(). */
const LOADER_FRAMES = 40;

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
  const routeOf = ({ host, port }: Address): RoutingOutcome | undefined =>
    firstRuleResult(currentRoutingRules(), (rule) => rule.route(host, port, false));
  for (const outcome of expected?.addresses.map(routeOf) ?? [])
    if (typeof outcome === 'object' && 'wait' in outcome) await outcome.wait();
  return (address) => {
    const outcome = routeOf(address);
    if (typeof outcome === 'object' && 'error' in outcome) return undefined;
    if (typeof outcome === 'object' && 'wait' in outcome) return CLOSED_ADDRESS;
    if (typeof outcome !== 'object' || !('route' in outcome)) {
      // The client may already have a node's real address, because the parent process rewrites Redis URLs in
      // the command line. If that node uses TLS, the client must use TLS too.
      const ownTls = firstRuleResult(currentRoutingRules(), (rule) =>
        rule.tlsAt?.(address.host, address.port),
      );
      if (typeof ownTls === 'object') return { ...address, isSecure: true };
      const refusal = redirector.book.isMeantAsReal(address) ? null : refusalOf(address, expected);
      if (refusal !== null) throw refusal;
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
 * Makes valkey-glide connect to the nodes' real addresses.
 * @param report gets the message of a refusal too.
 */
export function patchGlide(
  patches: Patches,
  redirectorOf: () => Redirector | undefined,
  refusalOf: UnlistedAddressPolicy,
  onClient: (expected: ExpectedTopology) => void,
  report: (text: string) => void,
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
    if (!String(args[1]).includes(GLIDE)) return real.apply(self, args);
    const redirector = redirectorOf();
    const refusal = redirector && refusalOfBundle(redirector.book);
    if (refusal !== undefined) {
      report(refusal);
      throw new RedisTestClusterError('NOT_ALLOWED', refusal);
    }
    // The environment is rewritten as a fallback, because the classes of a bundled client cannot be patched.
    // That of a test file is left alone, because the next file in the process has other nodes.
    if (redirector?.isInherited === true && !redirector.isOfRunner) {
      const replace = inheritedAddressMapper(redirector.book, redirector.handOver(process.env, false));
      Object.assign(process.env, withAddressesReplaced(process.env, replace));
    }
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

/** Call it while the addon loads. A bundled copy of the client is like a program that cannot be redirected. */
function refusalOfBundle(book: AddressBook): string | undefined {
  const { allowedPrograms = [] } = book.data;
  const sites = captureCallSites(refusalOfBundle, LOADER_FRAMES);
  if (allowedPrograms.includes(GLIDE) || sites.some((site) => site.getFileName()?.includes(GLIDE)))
    return undefined;
  const server = realServerAt(book);
  if (server === undefined) return undefined;
  const setting = packageJsonSettingText({ allowPrograms: [...allowedPrograms, GLIDE] });
  return `valkey-glide was not loaded, because it could change the data of the real server at ${formatAddress(server)}. A bundled copy cannot be redirected, so leave it out of the bundle. If it is given the address of the nodes, add ${setting} to package.json.`;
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
