/** What the tests of `run` beside a real Docker engine share. */
import { spawnSync } from 'node:child_process';
import { REDIS_IMAGE, testcontainersFolder } from '../support/docker.js';
import type { Prerequisite } from '../support/needs.js';

/** An image that is not Redis. Docker Hub has this tag, and so does the engine that CI starts for itself. */
export const OTHER_IMAGE = 'busybox:latest';

export function compose(): Prerequisite {
  const isMet = spawnSync('docker', ['compose', 'version']).status === 0;
  return { name: 'docker-compose', isMet, remedy: 'install the Compose plugin of Docker' };
}

/** The variables that tell a program of test/run/programs its images, and where Testcontainers is installed. */
export async function dockerVariables(): Promise<Record<string, string>> {
  return { LIBRARIES: await testcontainersFolder(), IMAGE: REDIS_IMAGE, OTHER_IMAGE };
}
