/** Runs tests that were written for real servers on the container engine. */
import { register } from 'node:module';
import { pathToFileURL } from 'node:url';
import { beforeAll, beforeEach, describe, type TestOptions } from 'vitest';
import { docker, REDIS_IMAGE, testcontainersFolder } from '../../../support/docker.js';
import { needs } from '../../../support/needs.js';
import { recordCalledMethods } from './called-methods.js';

export const engine = `docker:${REDIS_IMAGE}`;

interface Options extends Pick<TestOptions, 'concurrent'> {
  /** The beginnings of the titles of tests to leave out. */
  readonly without?: readonly string[];
}

const moduleOf = (source: string): string => `data:text/javascript,${encodeURIComponent(source)}`;

/** Module hooks with which `import('testcontainers')` finds the package outside of our node_modules. */
async function hooks(): Promise<string> {
  const parentURL = JSON.stringify(pathToFileURL(`${await testcontainersFolder()}/`));
  return moduleOf(`export const resolve = (name, context, next) =>
    next(name, name === 'testcontainers' ? { ...context, parentURL: ${parentURL} } : context);`);
}

/** The variables that make a child process start its servers in a container. */
export async function envForContainer(): Promise<Record<string, string>> {
  const source = `import { register } from 'node:module'; register(${JSON.stringify(await hooks())});`;
  return { REDIS_TEST_CLUSTER_ENGINE: engine, NODE_OPTIONS: `--import=${moduleOf(source)}` };
}

export function describeInContainer(
  what: string,
  { without = [], ...options }: Options,
  define: () => unknown,
): void {
  describe(`${what} in a container`, { ...needs(docker()), ...options }, async () => {
    // The first call on a machine installs the package.
    beforeAll(async () => register(await hooks()), 600_000);
    beforeEach(({ task, skip }) => skip(without.some((title) => task.name.startsWith(title))));
    recordCalledMethods();
    await define();
  });
}
