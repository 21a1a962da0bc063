/** attachCluster(): the handle on a cluster that somebody else runs. */

import { AttachedLife } from '../backends/attached/attached-life.js';
import {
  firstContact,
  type ListedNode,
  type Listing,
  nodesConfOfNew,
} from '../backends/attached/first-contact.js';
import { assertAllowed, refusalOf } from '../backends/attached/permissions.js';
import { RunningServer } from '../backends/attached/running-server.js';
import type { ProcessWithPorts } from '../backends/built-in/process-with-ports.js';
import type { Place } from '../backends/process/place.js';
import { ServerProcess } from '../backends/process/server-process.js';
import { ServerTime } from '../backends/process/server-time.js';
import { whileAwake } from '../backends/process/while-awake.js';
import { realNowMs } from '../io/natives.js';
import { NodePorts } from '../io/node-ports.js';
import { TcpConnector } from '../io/outside-connector.js';
import { RealTimePump } from '../io/real-time-pump.js';
import { MemoryStorage } from '../network/memory-storage.js';
import { Network } from '../network/network.js';
import { EventLog } from '../testkit/events/event-log.js';
import { assertSocketsCanWork } from '../testkit/time/fake-timers.js';
import { Random } from '../time/random.js';
import { VirtualClock } from '../time/virtual-clock.js';
import { Cluster } from '../topologies/cluster/cluster.js';
import {
  type AttachOptions,
  type ClusterSeed,
  type ResolvedAttachOptions,
  resolveAttachOptions,
} from './attach-options.js';
import { identityFor, tlsFor } from './tls.js';

/**
 * The handle of any cluster on one that runs already: in Docker, in Kubernetes, in a cloud. Clients that are given its `seeds` go
 * through this process, so that `inject()`, `counters` and `whenCommand()` work; whoever knows the real addresses goes on as before.
 *
 * It reads and writes keys, and leaves the cluster as it is otherwise, unless `allow` says what may happen to it. `stop()` ends the
 * handle and not the cluster. New nodes are found by themselves.
 *
 * @param seeds some of its nodes: `'host:port'`, `'rediss://user:password@host:port'`, `{ host, port }`.
 * @throws RedisTestClusterError INVALID_ARGUMENT; START_FAILED when no seed answers as a node of a cluster. Calls that are not
 *   allowed are refused with NOT_ALLOWED, what nobody can do from here with UNSUPPORTED.
 * @example
 * await using cluster = await attachCluster('redis.staging:6379', { password, allow: ['failover'] });
 * const redis = new Redis.Cluster(cluster.seeds, { redisOptions: { password } });
 * await cluster.failover(cluster.nodeForKey('cart'));
 */
export async function attachCluster(
  seeds: ClusterSeed | readonly ClusterSeed[],
  options: AttachOptions = {},
): Promise<Cluster> {
  assertSocketsCanWork('attachCluster()');
  const resolved = resolveAttachOptions(seeds, options);
  return await whileAwake(async () => {
    const contact = await firstContact(resolved);
    return await new Attachment(resolved, contact).begin();
  });
}

/** Real time between two looks at a cluster that nobody waits for. */
const LOOK_MS = 1000;

class Attachment {
  readonly #options: ResolvedAttachOptions;
  readonly #listing: Listing;
  readonly #pump = new RealTimePump(new VirtualClock(Math.floor(realNowMs())), 'manual');
  readonly #network = new Network(this.#pump.clock);
  readonly #random = new Random(0);
  readonly #log = new EventLog();
  readonly #connector: TcpConnector;
  readonly #tls: ReturnType<typeof tlsFor>;
  readonly #identity: ReturnType<typeof identityFor>;
  readonly #ports: NodePorts[] = [];
  readonly #processes = new Set<ServerProcess>();
  readonly #portsOf = new Map<ServerProcess, NodePorts>();
  /** Who has which node id. */
  readonly #byId = new Map<string, ServerProcess>();
  /** When those that do not answer are tried again. */
  #nextTryMs = 0;

  constructor(options: ResolvedAttachOptions, listing: Listing) {
    this.#options = options;
    this.#listing = listing;
    const { version } = listing;
    this.#identity = identityFor({ tls: options.tls !== null, host: options.host });
    this.#tls = tlsFor({ config: {}, version }, this.#identity);
    this.#connector = new TcpConnector(this.#pump, version, false, this.#tls);
    this.#pump.flowWithRealTime();
  }

  async begin(): Promise<Cluster> {
    const time = new ServerTime(this.#pump, this.#processes);
    const { allowed } = this.#options;
    try {
      const processes: ProcessWithPorts[] = [];
      for (const node of this.#listing.nodes) processes.push(await this.#createProcess(node));
      const cluster = new Cluster({
        seed: 0,
        pump: this.#pump,
        network: this.#network,
        connector: this.#connector,
        log: this.#log,
        ports: this.#ports,
        identity: this.#identity,
        processes,
        addProcess: () => Promise.reject(new Error('nodes of this cluster are started elsewhere')),
        servers: {
          time,
          createLife: (owner) => new AttachedLife(owner),
          assertPossible: (call) => assertAllowed(call, allowed),
        },
      });
      await Promise.all(processes.map(({ process }) => this.#greet(process as ServerProcess)));
      time.beforeAging = () => assertAllowed('advance() of keys', allowed);
      time.afterLook = () => this.#follow(cluster);
      await time.settle();
      const stopLooking = time.lookEvery(LOOK_MS);
      cluster.parts.life.onStop(() => Promise.resolve(stopLooking()));
      cluster.parts.clients.reset();
      cluster.parts.events.beginTimeline();
      return cluster;
    } catch (error) {
      this.#pump.stop();
      await Promise.all(this.#ports.map((ports) => ports.giveBack()));
      throw error;
    }
  }

  async #createProcess(node: ListedNode): Promise<ProcessWithPorts> {
    const { host, login, tls, allowed, translate, onLog } = this.#options;
    const { version, nodeTimeoutMs } = this.#listing;
    const ports = await NodePorts.open(this.#pump, this.#connector, host, null, this.#tls);
    this.#ports.push(ports);
    const place: Place = { ...translate(node), tls };
    const nowMs = (): number => Math.floor(realNowMs());
    const process = new ServerProcess(
      this.#network,
      this.#random,
      {
        runner: new RunningServer(place, () => Buffer.from(node.nodesConf, 'latin1')),
        version,
        host,
        port: ports.port,
        busPort: ports.busPort,
        storage: new MemoryStorage(),
        pump: this.#pump,
        config: { 'cluster-node-timeout': nodeTimeoutMs },
        login: () => login,
        peerSource: null,
        nameOfInnerPort: () => 'outside',
        placeOf: (id) => {
          const found = this.#byId.get(id);
          return found === undefined ? null : { host, port: found.options.port };
        },
        refusalOf: (argv) => refusalOf(argv, allowed),
      },
      {
        onEvent: ({ name }, event) => this.#log.record({ atMs: nowMs(), node: name, event }),
        onLog: ({ name }, level, text) => onLog?.({ atMs: nowMs(), node: name, level, text }),
        onStateChanged: ({ isRunning, name }) => {
          onLog?.({ atMs: nowMs(), node: name, level: 'notice', text: isRunning ? 'answers' : 'is gone' });
          if (!isRunning) ports.close().catch(() => undefined);
        },
      },
    );
    this.#byId.set(node.id, process);
    this.#processes.add(process);
    this.#portsOf.set(process, ports);
    ports.attach(process);
    return { process, ports };
  }

  /** Whoever does not answer counts as stopped, until he does. */
  async #greet(process: ServerProcess): Promise<void> {
    await this.#portsOf.get(process)?.reopen();
    this.#pump.input(() => process.start());
    try {
      await process.settled();
    } catch (error) {
      this.#options.onLog?.({
        atMs: Math.floor(realNowMs()),
        node: process.name,
        level: 'warning',
        text: (error as Error).message,
      });
      this.#pump.input(() => process.kill());
    }
  }

  /** Nodes that came are in the cluster from now on, those that were forgotten are not. */
  async #follow(cluster: Cluster): Promise<void> {
    const { members } = cluster.parts;
    const views = [...this.#processes].filter(({ isRunning, state }) => isRunning && state === 'running');
    const known = new Map(
      views.flatMap(
        ({ node }) => node.cluster?.state.nodes.list.map((seen) => [seen.id, seen] as const) ?? [],
      ),
    );
    for (const [id, seen] of known) {
      const { ip, port, tlsPort } = seen;
      if (this.#byId.has(id) || ip === '') continue;
      const announced = { host: ip, port: (this.#options.tls === null ? port : tlsPort) || port };
      const added = await this.#createProcess({ id, nodesConf: nodesConfOfNew(seen), ...announced });
      await this.#greet(added.process as ServerProcess);
      members.adopt(added);
    }
    for (const [id, process] of this.#byId) {
      if (views.length === 0 || known.has(id)) continue;
      this.#byId.delete(id);
      this.#processes.delete(process);
      this.#portsOf.delete(process);
      this.#pump.input(() => process.kill());
      members.drop(process);
    }
    if (realNowMs() < this.#nextTryMs) return;
    this.#nextTryMs = realNowMs() + LOOK_MS;
    const absent = [...this.#processes].filter((process) => !process.isRunning);
    await Promise.all(
      absent.map(async (process) => (await process.answers()) && (await this.#greet(process))),
    );
  }
}
