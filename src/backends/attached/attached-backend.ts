/** The nodes of a cluster that runs elsewhere: discovered and proxied, never started or stopped. */

import { realNowMs } from '../../io/natives.js';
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
import { identityFor, tlsFor } from '../tls.js';
import type { AttachSettings } from './first-contact.js';
import { type ListedNode, type Listing, nodesConfOfNew } from './first-contact.js';
import { refusalOf } from './permissions.js';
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
  readonly #time = new ServerTime(this.#processes);
  #stopLooking: (() => void) | null = null;
  /** Who has which node id. */
  readonly #byId = new Map<string, ServerProcess>();
  /** When those that do not answer are tried again. */
  #nextTryMs = 0;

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
    await Promise.all([...this.#processes].map((process) => this.#greet(process)));
    this.#time.afterLook = () => this.#follow(listener);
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
    const restore = async (): Promise<void> => {
      await host.untilReady();
      for (const node of host.nodes) {
        if (node.instance.state !== 'running' || node.role !== 'master') continue;
        for (const command of [['FLUSHALL'], ['FUNCTION', 'FLUSH'], ['SCRIPT', 'FLUSH']])
          await node.command(...command);
      }
    };
    return Promise.resolve({ restore });
  }

  async close(): Promise<void> {
    this.#stopLooking?.();
    for (const process of this.#processes) process.kill();
    this.pump.stop();
    await Promise.all(this.#ports.map((ports) => ports.giveBack()));
  }

  #log({ name }: ServerProcess, level: LogLevel, text: string): void {
    this.#observer.onLog({ atMs: Math.floor(realNowMs()), node: name, level, text });
  }

  async #createProcess(node: ListedNode): Promise<ServerProcess> {
    const { host, login, tls, allowed, translate } = this.#options;
    const { version, nodeTimeoutMs } = this.#listing;
    const ports = await NodePorts.open(this.pump, this.#connector, host, null, this.#tls);
    this.#ports.push(ports);
    const place: Place = { ...translate(node), tls };
    const process: ServerProcess = new ServerProcess(
      this.network,
      this.random,
      {
        runner: new RunningServer(place, () => Buffer.from(node.nodesConf, 'latin1')),
        version,
        ports,
        disk: new MemoryStorage(),
        topology: 'cluster',
        onStopped: () => this.#log(process, 'notice', 'is gone'),
        pump: this.pump,
        config: { 'cluster-node-timeout': nodeTimeoutMs },
        login: () => login,
        peerSource: null,
        nameOfInnerPort: () => 'outside',
        placeOf: (id) => {
          const found = this.#byId.get(id);
          return found === undefined ? null : { host, port: found.ports.port };
        },
        refusalOf: (argv) => refusalOf(argv, allowed),
      },
      this.#observer,
    );
    this.#byId.set(node.id, process);
    this.#processes.add(process);
    return process;
  }

  /** Whoever does not answer counts as stopped, until he does. */
  async #greet(process: ServerProcess): Promise<void> {
    await process.ports.reopen();
    this.pump.input(() => process.start());
    try {
      await process.settled();
    } catch (error) {
      this.#log(process, 'warning', (error as Error).message);
      this.pump.input(() => process.kill());
    }
  }

  /** Nodes that came are in the cluster from now on, those that were forgotten are not. */
  async #follow(listener: MemberListener): Promise<void> {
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
    if (realNowMs() < this.#nextTryMs) return;
    this.#nextTryMs = realNowMs() + LOOK_MS;
    const absent = [...this.#processes].filter((process) => !process.isRunning);
    await Promise.all(
      absent.map(async (process) => (await process.answers()) && (await this.#greet(process))),
    );
  }
}
