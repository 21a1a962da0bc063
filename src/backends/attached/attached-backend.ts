/** The nodes of a cluster that runs elsewhere: discovered and proxied, never started or stopped. */

import { RedisTestClusterError } from '../../base/error.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import { holdProcessFor, realNowMs } from '../../io/natives.js';
import { NodePorts } from '../../io/node-ports.js';
import { TcpConnector } from '../../io/outside-connector.js';
import { RealTimePump } from '../../io/real-time-pump.js';
import { MemoryStorage } from '../../network/memory-storage.js';
import { Network } from '../../network/network.js';
import type { LogLevel } from '../../node/ports.js';
import type { AttachPermission } from '../../protocol/capabilities.js';
import { CAPABILITIES } from '../../protocol/capabilities.js';
import { assertAble, lacking } from '../../protocol/refusals.js';
import type { RedisVersion } from '../../releases/releases.js';
import { toByteString } from '../../resp/byte-string.js';
import { Random } from '../../time/random.js';
import { VirtualClock } from '../../time/virtual-clock.js';
import type {
  Backend,
  BackendTime,
  Baseline,
  BaselineHost,
  Instance,
  NodeObserver,
  UnderWay,
} from '../backend.js';
import type { Place } from '../process/place.js';
import { ServerProcess } from '../process/server-process.js';
import { ServerTime } from '../process/server-time.js';
import { nodesConfOfNew } from '../process/server-view.js';
import { identityFor, tlsFor } from '../tls.js';
import { refusalOf } from './command-guard.js';
import type { AttachSettings, ListedNode, Listing } from './first-contact.js';
import { type Announced, placeOf } from './node-place.js';
import { RunningServer } from './running-server.js';

/** Real time between two looks at a cluster that nobody waits for. */
const LOOK_MS = 1000;

interface MemberListener {
  onAdded(instance: Instance): void;
  onRemoved(instance: Instance): void;
}

export class AttachedBackend implements Backend {
  readonly kind = 'attached';
  readonly capabilities = new Set(CAPABILITIES[this.kind]);
  readonly permissions: ReadonlySet<AttachPermission>;
  readonly version: RedisVersion;
  readonly #options: AttachSettings;
  readonly #listing: Listing;
  readonly pump = new RealTimePump(new VirtualClock(Math.floor(realNowMs())), 'manual');
  readonly network = new Network(this.pump.clock);
  readonly random = new Random(0);
  readonly #observer: NodeObserver;
  readonly #connector: TcpConnector;
  readonly #tls: ReturnType<typeof tlsFor>;
  readonly identity: ReturnType<typeof identityFor>;
  readonly #ports: NodePorts[] = [];
  readonly #processes = new Set<ServerProcess>();
  readonly #time = new ServerTime(this.pump, this.#processes);
  #stopLooking: (() => void) | null = null;
  /** Who has which node id. */
  readonly #byId = new Map<string, ServerProcess>();
  /** When those that do not answer are tried again. */
  #nextTryMs = 0;
  #following: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(options: AttachSettings, listing: Listing, observer: NodeObserver) {
    this.#observer = observer;
    this.permissions = options.allowed;
    this.version = listing.version;
    this.#options = options;
    this.#listing = listing;
    const { version } = listing;
    this.identity = identityFor({ tls: options.tls !== null, host: options.host });
    this.#tls = tlsFor({ config: {}, version }, this.identity);
    this.#connector = new TcpConnector(this.pump, version, false, this.#tls);
    this.pump.flowWithRealTime();
  }

  /** Reports the nodes that exist now, and from then on those that join or leave. */
  async discover(listener: MemberListener): Promise<void> {
    for (const node of this.#listing.nodes) listener.onAdded(await this.#createProcess(node));
    const problems = await Promise.all([...this.#byId.values()].map((process) => this.#greet(process)));
    if (!problems.includes(null))
      throw new RedisTestClusterError(
        'START_FAILED',
        `attachCluster(): the seed replied, but no node can be used at the address it announces. If these addresses are internal, pass natMap. ${problems.join('; ')}`,
      );
    this.#time.afterLook = () => {
      this.#following = this.#following.catch(() => undefined).then(() => this.#follow(listener));
      return this.#following;
    };
    await this.#time.settle();
    this.#stopLooking = this.#time.lookEvery(LOOK_MS);
  }

  createNodes(): never {
    throw lacking('addNode()', this.kind, 'start-nodes');
  }

  createTime(underWay: () => UnderWay | null): BackendTime {
    this.#time.underWay = underWay;
    this.#time.beforeAging = () => assertAble('advance()', this, { allow: ['expire'] });
    return this.#time;
  }

  /** reset() deletes what tests left. Roles, slots and directives stay as they are. */
  captureBaseline(host: BaselineHost): Promise<Baseline> {
    // Some managed services have no functions.
    const commands = [
      ['FLUSHALL'],
      ['SCRIPT', 'FLUSH'],
      ...(this.#listing.catalog.has('function') ? [['FUNCTION', 'FLUSH']] : []),
    ];
    const restore = async (): Promise<void> => {
      await host.untilReady();
      for (const { state, node, control } of [...this.#processes].filter(({ isRunning }) => isRunning)) {
        node.relay.observers.reset();
        if (state === 'running' && !node.isReplica) await control.runAll(commands);
      }
    };
    return Promise.resolve({ restore });
  }

  async close(): Promise<void> {
    this.#stopLooking?.();
    this.#isClosed = true;
    await holdProcessFor(this.#following).catch(() => undefined);
    for (const process of this.#byId.values()) process.kill();
    this.pump.stop();
    await Promise.all(this.#ports.map((ports) => ports.giveBack()));
  }

  #log({ name }: ServerProcess, level: LogLevel, text: string): void {
    this.#observer.onLog({ atMs: this.#time.nowMs, node: name, level, text });
  }

  async #createProcess(node: ListedNode): Promise<ServerProcess> {
    const { host, login, allowed } = this.#options;
    const { version, nodeTimeoutMs, catalog } = this.#listing;
    const ports = await NodePorts.open(this.pump, this.#connector, host, null, this.#tls);
    this.#ports.push(ports);
    const place = await this.#placeOf(node);
    const process: ServerProcess = new ServerProcess(
      this.network,
      this.random,
      {
        runner: new RunningServer(place, () => Buffer.from(node.nodesConf, 'latin1')),
        version,
        ports,
        disk: new MemoryStorage(),
        topology: 'cluster',
        onStopped: () => this.#log(process, 'notice', 'disconnected'),
        pump: this.pump,
        config: { 'cluster-node-timeout': nodeTimeoutMs },
        login: login.map(toByteString),
        time: this.#time,
        discoverNodes: () => this.#time.afterLook().catch(() => undefined),
        peerSource: null,
        nameOfPeer: () => 'outside',
        placeOf: (id) => {
          const found = this.#byId.get(id);
          return found === undefined ? null : { host, port: found.ports.port };
        },
        refusalOf: (argv) => refusalOf(argv, catalog, allowed),
      },
      this.#observer,
    );
    this.#byId.set(node.id, process);
    return process;
  }

  #placeOf(announced: Announced): Promise<Place> {
    return placeOf(announced, { ...this.#options, ...this.#listing });
  }

  /** Connects to a node. One that cannot be used counts as stopped. @returns why it cannot; null if it can. */
  async #greet(process: ServerProcess): Promise<string | null> {
    // Waits of the test must neither be delayed by this attempt nor fail with it.
    this.#processes.delete(process);
    try {
      await process.ports.reopen();
      this.pump.input(() => process.start());
      await process.settled();
      if (process.node.refusal?.message.startsWith('NOPERM') === true) throw process.node.refusal;
      return null;
    } catch (error) {
      const { host, port } = process.runner.place;
      const problem = `${host}:${port}: ${(error as Error).message}`;
      this.#log(process, 'warning', problem);
      this.pump.input(() => process.kill());
      return problem;
    } finally {
      this.#processes.add(process);
    }
  }

  /** Adds the nodes that have joined, and removes those that were forgotten. */
  async #follow(listener: MemberListener): Promise<void> {
    if (this.#isClosed) return;
    const views = [...this.#processes].filter(({ isRunning, state }) => isRunning && state === 'running');
    const known = new Map(
      views.flatMap(
        ({ node }) => node.cluster?.state.nodes.list.map((seen) => [seen.id, seen] as const) ?? [],
      ),
    );
    for (const [id, seen] of known) {
      if (this.#byId.has(id) || seen.ip === '') continue;
      const added = await this.#createProcess({ id, nodesConf: nodesConfOfNew(seen), ...announcedBy(seen) });
      await this.#greet(added);
      listener.onAdded(added);
    }
    for (const [id, process] of this.#byId) {
      if (views.length === 0 || known.has(id)) continue;
      this.#byId.delete(id);
      this.#processes.delete(process);
      this.pump.input(() => process.kill());
      listener.onRemoved(process);
    }
    // In the background, because a frozen node takes the whole timeout every time.
    if (realNowMs() >= this.#nextTryMs) void this.#retryStopped(known);
  }

  async #retryStopped(known: ReadonlyMap<string, ClusterNode>): Promise<void> {
    this.#nextTryMs = Number.POSITIVE_INFINITY;
    const retries = [...this.#byId].map(async ([id, process]) => {
      if (process.isRunning) return;
      const runner = process.runner as RunningServer;
      const seen = known.get(id);
      if (seen !== undefined && seen.ip !== '') runner.place = await this.#placeOf(announcedBy(seen));
      if ((await runner.replies()) && !this.#isClosed && this.#byId.has(id)) await this.#greet(process);
    });
    await Promise.allSettled(retries);
    this.#nextTryMs = realNowMs() + LOOK_MS;
  }
}

function announcedBy({ ip, port, tlsPort, hostname }: ClusterNode): Announced {
  return { host: ip, port: port || tlsPort, hostname };
}
