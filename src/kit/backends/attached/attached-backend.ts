/** The nodes of a cluster that runs elsewhere: discovered and proxied, never started or stopped. */

import { type AttachPermission, CAPABILITIES } from '../../../api/capabilities.js';
import { missingCapabilityError } from '../../../api/refusals.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { keepProcessAliveUntil, realNowMs } from '../../../runtime/natives.js';
import type { AdvertisedAddress } from '../../../server/cluster/describe/endpoint.js';
import type { ClusterNode } from '../../../server/cluster/membership/cluster-node.js';
import { TcpConnector } from '../../../server/io/outside-connector.js';
import { type ByteString, toByteString } from '../../../server/resp/byte-string.js';
import type { ErrorReply } from '../../../server/resp/reply.js';
import type { Backend, BackendNode, BaselineHost, NodeObserver, ResetBaseline } from '../backend.js';
import { ServerBackend } from '../process/server-backend.js';
import type { ServerOwner } from '../process/server-process.js';
import { nodesConfOfNewNode } from '../process/server-view.js';
import { AttachedServer } from './attached-server.js';
import { commandRefusalOf } from './command-guard.js';
import type { AttachSettings, DiscoveredCluster, DiscoveredNode } from './discovery.js';
import { type AnnouncedAddress, resolveEndpoint } from './node-endpoint.js';

/** Real time between background polls. */
const POLL_MS = 1000;

interface MemberListener {
  onAdded(backendNode: BackendNode): void;
  onRemoved(backendNode: BackendNode): void;
}

export class AttachedBackend extends ServerBackend<AttachedServer> implements Backend, ServerOwner {
  readonly kind = 'attached';
  readonly capabilities = new Set(CAPABILITIES[this.kind]);
  readonly permissions: ReadonlySet<AttachPermission>;
  readonly login: readonly ByteString[];
  readonly peerSource = null;
  readonly hidesAddresses = true;
  readonly #cluster: AttachSettings & DiscoveredCluster;
  readonly #connector = new TcpConnector(this.clockController, this.version, false, this.tls);
  readonly #byId = new Map<string, AttachedServer>();
  /** The listener for nodes that join or leave. Null before discover() has succeeded, and after close(). */
  #listener: MemberListener | null = null;
  /** When to retry the nodes that do not reply. */
  #nextTryMs = 0;
  #following: Promise<void> = Promise.resolve();

  constructor(settings: AttachSettings, listing: DiscoveredCluster, observer: NodeObserver) {
    const { host, tls, allowed, login } = settings;
    super(
      { topology: 'cluster', version: listing.version, host, tls: tls !== null, seed: 0, config: {} },
      observer,
    );
    this.permissions = allowed;
    this.login = login.map(toByteString);
    this.#cluster = { ...settings, ...listing };
  }

  /** Reports the nodes that exist now, and from then on those that join or leave. */
  async discover(listener: MemberListener): Promise<void> {
    for (const node of this.#cluster.nodes) listener.onAdded(await this.#createServer(node));
    const problems = await Promise.all([...this.#byId.values()].map((server) => this.#connect(server)));
    if (!problems.includes(null))
      throw new RedisTestClusterError(
        'START_FAILED',
        `attachCluster(): the seed replied, but no node can be used at the address it announces. If these addresses are internal, pass natMap. ${problems.join('; ')}`,
      );
    this.#listener = listener;
    await this.time.settle();
    this.time.pollEvery(POLL_MS);
  }

  discoverNodes(): Promise<void> {
    this.#following = this.#following.catch(() => undefined).then(() => this.#follow());
    return this.#following;
  }

  relayOf(id: string): AdvertisedAddress | undefined {
    return this.#byId.get(id)?.ports;
  }

  refusalOf(argv: readonly ByteString[]): ErrorReply | null {
    return commandRefusalOf(argv, this.#cluster.catalog, this.permissions);
  }

  createNodes(): never {
    throw missingCapabilityError('addNode()', this.kind, 'start-nodes');
  }

  /** reset() deletes what tests left. Roles, slots and directives stay as they are. */
  captureBaseline(host: BaselineHost): Promise<ResetBaseline> {
    // Some managed services have no functions.
    const commands = [
      ['FLUSHALL'],
      ['SCRIPT', 'FLUSH'],
      ...(this.#cluster.catalog.has('function') ? [['FUNCTION', 'FLUSH']] : []),
    ];
    const restore = async (): Promise<void> => {
      await host.untilReady();
      for (const { state, node, control } of [...this.servers].filter(({ isRunning }) => isRunning)) {
        node.relay.observers.reset();
        if (state === 'running' && !node.isReplica) await control.runAll(commands);
      }
    };
    return Promise.resolve({ restore });
  }

  async close(): Promise<void> {
    this.time.stopPolling();
    this.#listener = null;
    await keepProcessAliveUntil(this.#following).catch(() => undefined);
    for (const server of this.#byId.values()) server.kill();
    this.clockController.stop();
    await Promise.all(this.ports.map((ports) => ports.giveBack()));
  }

  async #createServer(node: DiscoveredNode): Promise<AttachedServer> {
    const ports = await this.openPorts(this.#connector, null);
    const config = { 'cluster-node-timeout': this.#cluster.nodeTimeoutMs };
    const server = new AttachedServer(
      this,
      ports,
      await resolveEndpoint(node, this.#cluster),
      config,
      node.nodesConf,
    );
    this.#byId.set(node.id, server);
    return server;
  }

  /** Connects to a node. One that cannot be used counts as stopped. @returns why it cannot; null if it can. */
  async #connect(server: AttachedServer): Promise<string | null> {
    // Take the server out of `servers` while connecting to it. The test's waits poll every server in that
    // set, so a slow or failed attempt would otherwise delay or fail them.
    this.servers.delete(server);
    try {
      await server.ports.reopen();
      this.clockController.input(() => server.start());
      await server.settled();
      if (server.node.refusal?.message.startsWith('NOPERM') === true) throw server.node.refusal;
      return null;
    } catch (error) {
      const { host, port } = server.endpoint;
      const problem = `${host}:${port}: ${(error as Error).message}`;
      server.log('warning', problem);
      this.clockController.input(() => server.kill());
      return problem;
    } finally {
      this.servers.add(server);
    }
  }

  /** Adds the nodes that have joined, and removes those that were forgotten. */
  async #follow(): Promise<void> {
    const listener = this.#listener;
    if (listener === null) return;
    const views = [...this.servers].filter(({ isRunning, state }) => isRunning && state === 'running');
    const known = new Map(
      views.flatMap(
        ({ node }) =>
          node.cluster?.state.nodes.list
            .filter(({ isMyself, ip }) => isMyself || ip !== '')
            .map((seen) => [seen.id, seen] as const) ?? [],
      ),
    );
    for (const [id, seen] of known) {
      if (this.#byId.has(id) || seen.ip === '') continue;
      const added = await this.#createServer({
        id,
        nodesConf: nodesConfOfNewNode(seen),
        ...announcedBy(seen),
      });
      await this.#connect(added);
      listener.onAdded(added);
    }
    for (const [id, server] of this.#byId) {
      if (views.length === 0 || known.has(id)) continue;
      this.#byId.delete(id);
      this.servers.delete(server);
      this.clockController.input(() => server.kill());
      listener.onRemoved(server);
    }
    // The reconnect is not awaited, because a frozen node takes the whole timeout every time.
    if (realNowMs() >= this.#nextTryMs) void this.#retryStopped(known);
  }

  async #retryStopped(known: ReadonlyMap<string, ClusterNode>): Promise<void> {
    this.#nextTryMs = Number.POSITIVE_INFINITY;
    const retries = [...this.#byId].map(async ([id, server]) => {
      if (server.isRunning) return;
      const seen = known.get(id);
      if (seen !== undefined && seen.ip !== '')
        server.endpoint = await resolveEndpoint(announcedBy(seen), this.#cluster);
      if ((await server.replies()) && this.#listener !== null && this.#byId.has(id))
        await this.#connect(server);
    });
    await Promise.allSettled(retries);
    this.#nextTryMs = realNowMs() + POLL_MS;
  }
}

function announcedBy({ ip, port, tlsPort, hostname }: ClusterNode): AnnouncedAddress {
  return { host: ip, port: port || tlsPort, hostname };
}
