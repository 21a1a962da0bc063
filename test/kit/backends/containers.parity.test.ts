/** Servers in a container, by the calls of testcontainers: a stand-in takes these, and runs on this machine what would run in the container. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { register } from 'node:module';
import { join } from 'node:path';
import { Cluster as IoRedis, Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { keyForSlot, startCluster, startSentinel, type TestNode } from '../../../src/index.js';
import type { StartedContainer } from '../../../src/kit/backends/container/container-machine.js';
import { needs, program } from '../../support/needs.js';
import { failure } from '../testkit/testkit.js';

const key = keyForSlot(0);

const MOUNT = '/mnt/redis-test-cluster';

interface Mapping {
  readonly container: number;
  readonly host: number;
}

/** Notes what it is told, by the names of testcontainers. */
class GenericContainer {
  static readonly made: GenericContainer[] = [];
  readonly image: string;
  readonly told: Record<string, unknown> = {};
  readonly scripts: string[] = [];
  readonly hostConfig = { PortBindings: {} as Record<string, object[]> };
  isRunning = false;

  constructor(image: string) {
    this.image = image;
    GenericContainer.made.push(this);
  }

  #tell(name: string, value: unknown): this {
    this.told[name] = value;
    return this;
  }

  withEntrypoint(entrypoint: string[]): this {
    return this.#tell('entrypoint', entrypoint);
  }

  withCommand(command: string[]): this {
    return this.#tell('command', command);
  }

  withUser(user: string): this {
    return this.#tell('user', user);
  }

  withExposedPorts(...ports: Mapping[]): this {
    for (const { container, host } of ports)
      this.hostConfig.PortBindings[`${container}/tcp`] = [{ HostPort: String(host) }];
    return this.#tell('ports', ports);
  }

  withBindMounts(mounts: { source: string; target: string }[]): this {
    return this.#tell('mounts', mounts);
  }

  withWaitStrategy(strategy: unknown): this {
    return this.#tell('strategy', strategy);
  }

  get directory(): string {
    const [mount] = this.told['mounts'] as { source: string; target: string }[];
    expect(mount?.target).toBe(MOUNT);
    return mount?.source ?? '';
  }

  start(): Promise<StartedContainer> {
    this.isRunning = true;
    return Promise.resolve({
      exec: ([program = '', ...args]) => {
        this.scripts.push(args.at(-1) ?? '');
        return new Promise((resolve) => {
          execFile(
            program,
            args.map((word) => word.replaceAll(MOUNT, this.directory)),
            (error, stdout, stderr) =>
              resolve({ output: `${stdout}${stderr}`, exitCode: error === null ? 0 : 1 }),
          );
        });
      },
      stop: (options) => {
        this.#tell('stop', options);
        // With a container its processes end.
        for (const folder of readdirSync(this.directory)) {
          const file = join(this.directory, folder, 'server.pid');
          if (!existsSync(file)) continue;
          try {
            process.kill(Number(readFileSync(file, 'utf8')), 'SIGKILL');
          } catch {
            // It had ended.
          }
        }
        this.isRunning = false;
        return Promise.resolve();
      },
    });
  }
}

/** From now on `import('testcontainers')` gives the stand-in. */
function standIn(module = 'export const { GenericContainer, Wait } = globalThis.testcontainers;'): void {
  (globalThis as Record<string, unknown>)['testcontainers'] = {
    GenericContainer,
    Wait: { forLogMessage: (message: string) => ({ message }) },
  };
  const url = `data:text/javascript,${encodeURIComponent(module)}`;
  const hooks = `export const resolve = (name, context, next) =>
    name === 'testcontainers' ? { url: '${url}', shortCircuit: true } : next(name, context);`;
  register(`data:text/javascript,${encodeURIComponent(hooks)}`);
}

it('an image needs the package testcontainers', async () => {
  await expect(startCluster({ engine: { image: 'valkey/valkey:9.1' } })).rejects.toMatchObject(
    failure('START_FAILED', 'npm install --save-dev testcontainers'),
  );
});

it('reports why an installed testcontainers does not load', async () => {
  standIn('throw new Error("needs a newer Node.js")');
  await expect(startCluster({ engine: 'docker:redis:8' })).rejects.toMatchObject(
    failure('START_FAILED', 'failed to load: needs a newer Node.js'),
  );
});

it('an image is started as one container, whose ports are mapped one to one', {
  ...needs(program('redis-server')),
  timeout: 60_000,
}, async () => {
  standIn();
  const cluster = await startCluster({ engine: { image: 'valkey/valkey:9.1' } });
  onTestFinished(() => cluster.stop());
  const [container] = GenericContainer.made as [GenericContainer];
  expect(container.image).toBe('valkey/valkey:9.1');
  expect(container.told).toMatchObject({
    entrypoint: ['sh', '-c'],
    user: `${process.getuid?.()}:${process.getgid?.()}`,
    strategy: { message: 'ready' },
  });
  const ports = container.told['ports'] as Mapping[];
  // Six nodes and four to come; their bus stays inside.
  expect(new Set(ports.map(({ host }) => host)).size).toBe(10);
  expect(ports.every((port) => port.container === port.host)).toBe(true);

  expect(Object.values(container.hostConfig.PortBindings).flat()).toEqual(
    ports.map(({ host }) => ({ HostIp: '127.0.0.1', HostPort: String(host) })),
  );
  // No path of the host may be used inside the container.
  expect(container.scripts.join() + readFileSync(join(container.directory, '1/server.conf'))).not.toContain(
    container.directory,
  );

  const redis = new IoRedis(cluster.seeds);
  redis.on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  expect(await redis.set(key, 1)).toBe('OK');
  const [master] = cluster.masters as [TestNode];
  const announced = (await master.command('CONFIG', 'GET', 'cluster-announce-port')) as string[];
  expect(ports.map(({ host }) => host)).toContain(Number(announced[1]));
  expect(() => cluster.partition([master])).toThrow(expect.objectContaining(failure('UNSUPPORTED')));
  const { promoted } = await cluster.failover(master);
  expect(await promoted.command('INCR', key)).toBe(2);
  await promoted.restart({ data: 'kept', loadingFor: '1s' });
  await cluster.waitFor('ok');
  expect(await redis.get(key)).toBe('2');
  const added = await cluster.addNode();
  expect(added.role).toBe('master');
  await cluster.stop();
  expect(container.told['stop']).toEqual({ timeout: 0 });
  expect(container.isRunning).toBe(false);
  expect(existsSync(container.directory)).toBe(false);
});

it('Sentinels in a container give clients the addresses of the relays', {
  ...needs(program('redis-server')),
  timeout: 60_000,
}, async () => {
  standIn();
  await using group = await startSentinel({ engine: 'docker:redis:8', replicas: 1, sentinels: 2 });
  const [first, second] = group.sentinels;
  expect(() => group.isolate(group.primary)).toThrow(expect.objectContaining(failure('UNSUPPORTED')));
  const ask = async (subcommand: string) => String(await first?.command('SENTINEL', subcommand, 'mymaster'));
  expect(await ask('SENTINELS')).toContain(`port,${second?.port},`);
  expect(await ask('REPLICAS')).toContain(`master-port,${group.primary.port},`);

  const redis = new Redis({ name: group.name, sentinels: group.sentinels, maxRetriesPerRequest: null });
  const listener = new Redis({ ...first?.address, enableReadyCheck: false });
  for (const client of [redis, listener]) {
    client.on('error', () => undefined);
    onTestFinished(() => client.disconnect());
  }
  await listener.subscribe('+switch-master');
  const message = once(listener, 'message');
  const { promoted, demoted } = await group.failover({ oldMaster: 'dead' });
  expect((await message)[1]).toBe(`mymaster 127.0.0.1 ${demoted.port} 127.0.0.1 ${promoted.port}`);
  await redis.set('key', 1);
  expect(promoted.counters.commands('SET')).toBe(1);
  await Promise.all([first?.restart(), promoted.restart()]);
  await group.waitFor('ok');
  expect(await ask('GET-MASTER-ADDR-BY-NAME')).toBe(`127.0.0.1,${promoted.port}`);
});
