/** Redis in Docker as users of Testcontainers start it: one container, or six that redis-cli makes a cluster. */
import { createRequire } from 'node:module';
import { setTimeout } from 'node:timers/promises';
import { Redis } from 'ioredis';

interface Started {
  getId(): string;
  getHost(): string;
  getMappedPort(port: number): number;
  getIpAddress(network: string): string;
  exec(command: string[]): Promise<{ readonly output: string; readonly exitCode: number }>;
  stop(): Promise<unknown>;
}

interface Builder {
  withExposedPorts(port: number): this;
  withCommand(command: readonly string[]): this;
  withWaitStrategy(strategy: unknown): this;
  start(): Promise<Started>;
}

/** The parts of Testcontainers that are used here. */
interface Testcontainers {
  readonly GenericContainer: new (image: string) => Builder;
  readonly Wait: { forLogMessage(message: string): unknown };
  getContainerRuntimeClient(): Promise<{
    readonly container: { getById(id: string): { kill(): Promise<unknown> } };
  }>;
}

export interface RedisContainer {
  /** The `ip:port` at which other containers reach the server, and which a cluster node announces. */
  readonly announced: string;
  readonly published: { readonly host: string; readonly port: number };
  readonly client: Redis;
  kill(): Promise<unknown>;
}

const PORT = 6379;
const LIMIT_MS = 60_000;

export class RedisContainers {
  readonly #library: Testcontainers;
  readonly #image: string;
  readonly #started: { readonly container: Started; readonly client: Redis }[] = [];

  /** @param folder the folder whose node_modules has Testcontainers. */
  constructor(folder: string, image: string) {
    this.#library = createRequire(`${folder}/`)('testcontainers') as Testcontainers;
    this.#image = image;
  }

  /** Starts a server, and waits for its log as `@testcontainers/redis` does. */
  async startServer(flags: readonly string[] = []): Promise<RedisContainer> {
    const { GenericContainer, Wait, getContainerRuntimeClient } = this.#library;
    const container = await new GenericContainer(this.#image)
      .withExposedPorts(PORT)
      .withCommand(['redis-server', ...flags])
      .withWaitStrategy(Wait.forLogMessage('Ready to accept connections'))
      .start();
    const published = { host: container.getHost(), port: container.getMappedPort(PORT) };
    const client = new Redis(published).on('error', () => undefined);
    this.#started.push({ container, client });
    const kill = async () => (await getContainerRuntimeClient()).container.getById(container.getId()).kill();
    return { announced: `${container.getIpAddress('bridge')}:${PORT}`, published, client, kill };
  }

  /** Starts three masters and then three replicas, and waits until the cluster is up and the replicas are in sync. */
  async startCluster(): Promise<RedisContainer[]> {
    // By default, a master would wait five seconds for further replicas before it synchronises the first.
    const flags = ['--cluster-enabled', 'yes', '--repl-diskless-sync-delay', '0'];
    const nodes = await Promise.all(Array.from({ length: 6 }, () => this.startServer(flags)));
    const addresses = nodes.map(({ announced }) => announced);
    const create = ['--cluster', 'create', ...addresses, '--cluster-replicas', '1', '--cluster-yes'];
    const created = await this.#started.at(-1)?.container.exec(['redis-cli', ...create]);
    if (created?.exitCode !== 0) throw new Error(`redis-cli did not create the cluster: ${created?.output}`);
    await untilEveryNode(nodes.slice(3), async (client) =>
      (await client.info()).includes('master_link_status:up'),
    );
    await untilEveryNode(nodes, isUp);
    return nodes;
  }

  async stop(): Promise<void> {
    const started = this.#started.splice(0);
    for (const { client } of started) client.disconnect();
    await Promise.all(started.map(({ container }) => container.stop()));
  }
}

export async function isUp(client: Redis): Promise<boolean> {
  return String(await client.cluster('INFO')).includes('cluster_state:ok');
}

export async function untilEveryNode(
  nodes: readonly RedisContainer[],
  holds: (client: Redis) => Promise<boolean>,
): Promise<void> {
  const endMs = performance.now() + LIMIT_MS;
  for (const { client, announced } of nodes)
    while (!(await holds(client))) {
      if (performance.now() > endMs)
        throw new Error(`The node ${announced} has not met the condition ${holds}.`);
      await setTimeout(20);
    }
}
