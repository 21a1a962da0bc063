/** One node of ours outside of cluster mode, on a real port and in real time, as a peer for real servers. */

import type { ConfigValue } from '../../src/server/config/config.js';
import { ClientListener } from '../../src/server/io/client-listener.js';
import { ClockController } from '../../src/server/io/clock-controller.js';
import { scriptingHostOf } from '../../src/server/io/lua-interpreter.js';
import { TcpConnector } from '../../src/server/io/outside-connector.js';
import type { Node } from '../../src/server/node/node.js';
import type { RedisVersion } from '../../src/server/releases/releases.js';
import { Random } from '../../src/server/time/random.js';
import { VirtualClock } from '../../src/server/time/virtual-clock.js';
import { MemoryStorage } from '../../src/server/virtual-network/memory-storage.js';
import { Network } from '../../src/server/virtual-network/network.js';
import { NodeProcess } from '../../src/server/virtual-network/node-process.js';
import { RealConnection } from '../support/real-redis.js';

const HOST = '127.0.0.1';
/** Above the ports of the nodes and servers of other test files, below those of outgoing connections. */
const FIRST_PORT = 30_000;
const PORT_CHOICES = 2700;

export interface StandaloneNode {
  readonly port: number;
  readonly node: Node;
  readonly logs: string[];
  connect(): Promise<RealConnection>;
  [Symbol.asyncDispose](): Promise<void>;
}

export async function startStandaloneNode(
  version: RedisVersion,
  config: Readonly<Record<string, ConfigValue>> = {},
  storage = new MemoryStorage(),
): Promise<StandaloneNode> {
  const clockController = new ClockController(new VirtualClock(Date.now()), 'flowing');
  const network = new Network(clockController.clock);
  network.strict = true;
  const listener = new ClientListener(clockController);
  const port = await listenSomewhere(listener);
  const logs: string[] = [];
  const process = new NodeProcess(
    network,
    new Random(port),
    {
      name: 'standalone',
      ip: HOST,
      port,
      busPort: port + 10_000,
      version,
      config: { port, 'cluster-enabled': 'no', ...config },
      storage,
      scripting: scriptingHostOf(clockController),
    },
    { onEvent: () => {}, onLog: (_process, level, text) => void logs.push(`${level}: ${text}`) },
  );
  const connector = new TcpConnector(clockController, version, false);
  process.outside = connector;
  connector.attach(HOST, port + 10_000, process);
  listener.process = process;
  clockController.input(() => process.start());
  const connections: RealConnection[] = [];
  return {
    port,
    logs,
    get node() {
      return process.node;
    },
    async connect() {
      const connection = await RealConnection.open(port);
      connections.push(connection);
      return connection;
    },
    async [Symbol.asyncDispose]() {
      for (const connection of connections) connection.close();
      process.kill();
      await connector.closeStreams();
      await listener.close();
      clockController.stop();
    },
  };
}

async function listenSomewhere(listener: ClientListener): Promise<number> {
  for (;;) {
    const port = FIRST_PORT + Math.floor(Math.random() * PORT_CHOICES);
    try {
      await listener.listen(HOST, port);
      return port;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    }
  }
}
