/** Node processes on virtual time without sockets, and clients whose bytes go straight in and out. */

import { planCluster, renderNodesConfs } from '../../../src/kit/topologies/cluster/formation.js';
import type { ConfigValue } from '../../../src/server/config/config.js';
import { luaEngine } from '../../../src/server/io/lua-interpreter.js';
import type { ModuleName } from '../../../src/server/modules/index.js';
import type { ClientSession } from '../../../src/server/node/clients/client-session.js';
import type { Node, SentinelMode } from '../../../src/server/node/node.js';
import type { NodeEvent, ScriptingHost } from '../../../src/server/node/node-host.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { encodeRequest } from '../../../src/server/resp/request-encoder.js';
import { Random } from '../../../src/server/time/random.js';
import { VirtualClock } from '../../../src/server/time/virtual-clock.js';
import { MemoryStorage } from '../../../src/server/virtual-network/memory-storage.js';
import { Network } from '../../../src/server/virtual-network/network.js';
import { NodeProcess } from '../../../src/server/virtual-network/node-process.js';
import { configFor } from '../../support/release-config.js';

export const START_MS = Date.UTC(2030, 0, 1);

export interface NodeSettings {
  readonly version?: RedisVersion;
  readonly config?: Readonly<Record<string, ConfigValue>>;
  /** Cluster mode; the node serves every slot. */
  readonly cluster?: boolean;
  /** The node is a Sentinel. */
  readonly sentinel?: SentinelMode;
  readonly modules?: readonly ModuleName[];
  /** The files on the node's disk, by name. */
  readonly files?: Readonly<Record<string, string>>;
}

/** The time and the network that the nodes of a test share. */
export class NodeEnvironment {
  readonly clock = new VirtualClock(START_MS);
  readonly network = new Network(this.clock);
  readonly random = new Random(1);
  #lastPort = 6999;
  /** The real time, in ms, that passes each time a script checks the clock. */
  lookMs = 0;
  #realNowMs = 0;
  readonly #waiting: (() => void)[] = [];
  readonly scripting: ScriptingHost = {
    engine: luaEngine,
    realNowMs: () => {
      this.#realNowMs += this.lookMs;
      return this.#realNowMs;
    },
    later: (run) => void this.#waiting.push(run),
  };

  /** Resumes the scripts that have yielded. @returns false if there was none. */
  giveTurn(): boolean {
    const turn = this.#waiting.shift();
    turn?.();
    return turn !== undefined;
  }

  /** Starts a node. */
  start({
    version = '7.2',
    config = {},
    cluster = false,
    files = {},
    sentinel,
    modules = [],
  }: NodeSettings = {}): NodeUnderTest {
    const port = ++this.#lastPort;
    const address = { ip: '127.0.0.1', port, busPort: port + 10_000 };
    const storage = new MemoryStorage();
    for (const [file, text] of Object.entries(files)) storage.write(file, Buffer.from(text, 'latin1'), true);
    if (cluster) {
      const plan = planCluster([address], [{ replicas: 0 }], this.random);
      storage.write('nodes.conf', Buffer.from(renderNodesConfs(plan, { version })[0] ?? ''), false);
    }
    const machine = new NodeUnderTest(
      this,
      storage,
      version,
      address,
      configFor(version, { 'enable-debug-command': 'yes', ...config }),
      cluster,
      sentinel,
      modules,
    );
    machine.process.start();
    // In cluster mode a node begins to serve a while after its start.
    this.pass(cluster ? 3000 : 0);
    return machine;
  }

  /** Virtual time passes, with everything that becomes due. */
  pass(ms: number): void {
    this.clock.advanceTo(this.clock.nowMs() + ms);
  }
}

/** One node with its process, and the logs and events that it has emitted. */
export class NodeUnderTest {
  readonly world: NodeEnvironment;
  readonly port: number;
  readonly storage: MemoryStorage;
  readonly process: NodeProcess;
  readonly logs: string[] = [];
  readonly events: NodeEvent[] = [];
  #clients = 0;

  constructor(
    world: NodeEnvironment,
    storage: MemoryStorage,
    version: RedisVersion,
    address: { readonly ip: string; readonly port: number; readonly busPort: number },
    config: Readonly<Record<string, ConfigValue>>,
    cluster: boolean,
    sentinel?: SentinelMode,
    modules: readonly ModuleName[] = [],
  ) {
    this.world = world;
    this.port = address.port;
    this.storage = storage;
    const { ip, port, busPort } = address;
    this.process = new NodeProcess(
      world.network,
      world.random,
      {
        name: `${ip}:${port}`,
        ip,
        port,
        busPort,
        version,
        storage,
        scripting: world.scripting,
        sentinel,
        modules,
        config: { ...config, port, 'cluster-enabled': cluster },
      },
      {
        onEvent: (_process, event) => void this.events.push(event),
        onLog: (_process, level, text) => void this.logs.push(`${level}: ${text}`),
      },
    );
  }

  get node(): Node {
    return this.process.node;
  }

  connect(): Client {
    return new Client(this, `127.0.0.1:${50_000 + this.#clients++}`);
  }

  /** Sends commands on one connection and returns the replies as one string. Each line is a command, split at spaces. */
  ask(...lines: readonly string[]): string {
    const client = this.connect();
    const answer = client.ask(...lines);
    client.leave();
    return answer;
  }

  /**
   * Records the node's replication stream from now on, as in `0 SET key value`. The database -1 means that no SELECT
   * applies.
   */
  watchStream(): string[] {
    const stream: string[] = [];
    const { replication } = this.node;
    const propagate = replication.propagate.bind(replication);
    replication.propagate = (dbIndex, argv) => {
      stream.push(`${dbIndex} ${argv.join(' ')}`);
      propagate(dbIndex, argv);
    };
    return stream;
  }
}

/** A connection to a node: what it was sent, as text. */
export class Client {
  readonly session: ClientSession;
  readonly writes: string[] = [];
  closed: 'no' | 'end' | 'destroyed' = 'no';
  /** False: what the node writes stays in the socket. */
  reads = true;
  readonly #machine: NodeUnderTest;

  constructor(machine: NodeUnderTest, address: string) {
    this.#machine = machine;
    const pending = (): number => (this.reads ? 0 : this.writes.reduce((sum, { length }) => sum + length, 0));
    this.session = machine.process.acceptClient({
      remoteAddress: address,
      localAddress: machine.process.name,
      get pendingBytes() {
        return pending();
      },
      write: (bytes) => void this.writes.push(Buffer.from(bytes as string, 'latin1').toString('latin1')),
      end: () => {
        this.closed = 'end';
      },
      destroy: () => {
        this.closed = 'destroyed';
      },
    });
  }

  /** All that was written to this client and not taken yet. */
  take(): string {
    return this.writes.splice(0).join('');
  }

  /** Sends bytes in one chunk; what is due at once happens. */
  sendBytes(bytes: string): void {
    this.#machine.process.deliver(() => this.session.receive(Buffer.from(bytes, 'latin1')));
    this.#machine.world.clock.runDue();
  }

  /** Sends commands in one chunk, one a line, arguments split at spaces. */
  send(...lines: readonly string[]): void {
    this.sendBytes(lines.map((line) => encodeRequest(line.split(' '))).join(''));
  }

  /** As send(), and gives what comes back at once. */
  ask(...lines: readonly string[]): string {
    this.send(...lines);
    return this.take();
  }

  /** The connection breaks. */
  leave(): void {
    this.#machine.process.deliver(() => this.session.onConnectionClosed());
  }
}
