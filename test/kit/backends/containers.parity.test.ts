/** The errors of the container engine and its ports, with a stub of Testcontainers. container/ has the tests with Docker. */
import { register } from 'node:module';
import { expect, it } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { errorMatching } from '../components/testkit.js';

interface Mapping {
  readonly container: number;
  readonly host: number;
}

/** A container that never starts. Like Testcontainers, it binds its ports to all interfaces. */
class GenericContainer {
  static last: GenericContainer;
  readonly hostConfig = { PortBindings: {} as Record<string, object[]> };
  ports: Mapping[] = [];

  constructor() {
    GenericContainer.last = this;
  }

  withEntrypoint = () => this;
  withCommand = () => this;
  withUser = () => this;
  withBindMounts = () => this;
  withWaitStrategy = () => this;

  withExposedPorts(...ports: Mapping[]): this {
    this.ports = ports;
    for (const { container, host } of ports)
      this.hostConfig.PortBindings[`${container}/tcp`] = [{ HostPort: String(host) }];
    return this;
  }

  start(): Promise<never> {
    return Promise.reject(new Error('no such image'));
  }
}

/** From now on, `import('testcontainers')` returns the module with this source. */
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

it('a Docker image as engine needs the package testcontainers', async () => {
  await expect(startCluster({ engine: { image: 'valkey/valkey:9.1' } })).rejects.toMatchObject(
    errorMatching('START_FAILED', 'npm install --save-dev testcontainers'),
  );
});

it('startCluster() reports why an installed testcontainers does not load', async () => {
  standIn('throw new Error("needs a newer Node.js")');
  await expect(startCluster({ engine: 'docker:redis:8' })).rejects.toMatchObject(
    errorMatching('START_FAILED', 'failed to load: needs a newer Node.js'),
  );
});

it("startCluster() binds a container's ports to 127.0.0.1, and reports why the container does not start", async () => {
  standIn();
  await expect(startCluster({ engine: { image: 'valkey/valkey:9.1' } })).rejects.toMatchObject(
    errorMatching('START_FAILED', 'the container of valkey/valkey:9.1 did not start: no such image'),
  );
  const { ports, hostConfig } = GenericContainer.last;
  // These are the ports of six nodes and of four that can be added. The cluster bus stays inside.
  expect(new Set(ports.map(({ host }) => host)).size).toBe(10);
  expect(Object.values(hostConfig.PortBindings).flat()).toEqual(
    ports.map(({ container }) => ({ HostIp: '127.0.0.1', HostPort: String(container) })),
  );
});
