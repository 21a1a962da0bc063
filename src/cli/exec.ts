/** Runs the command of `--exec` with the cluster in its environment. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { TOPOLOGIES } from '../api/topologies.js';
import { seedsOf } from '../kit/control/control-methods.js';
import type { ClusterOptions } from '../kit/start/cluster-options.js';
import type { Deployment } from '../kit/topologies/deployment.js';
import { createWritableFolder } from '../runtime/temporary-folders.js';
import type { ExitWatcher } from './exit-watcher.js';
import { forwardSignals } from './signals.js';

/** The address of the present primary, or of a cluster's first node. */
export function dataAddressOf(cluster: Deployment): { readonly host: string; readonly port: number } {
  const { endpoint } = cluster.kit.topology;
  return endpoint === null ? seedsOf(cluster)[0]! : { host: endpoint.primary.host, port: endpoint.port };
}

/** @param config the directives that the cluster was started with. */
export function execEnvironmentOf(
  cluster: Deployment,
  control: string,
  config: ClusterOptions['config'] = {},
  { host, port } = dataAddressOf(cluster),
): NodeJS.ProcessEnv {
  return {
    ...cluster.kit.topology.variables,
    REDIS_URL: `${cluster.tls === null ? 'redis' : 'rediss'}://${loginOf(config)}${host.includes(':') ? `[${host}]` : host}:${port}`,
    // Applications choose a cluster client when it is set.
    REDIS_CLUSTER_NODES: TOPOLOGIES[cluster.kit.topology.kind].hasClusterMode
      ? cluster.nodes.map(({ name }) => name).join(',')
      : undefined,
    REDIS_TEST_CLUSTER_CONTROL: control,
  };
}

/** @returns the path of a temporary file with the CA certificate; undefined without TLS. */
export function writeCaFile({ tls }: Deployment, defer: (cleanup: () => void) => void): string | undefined {
  if (tls === null) return undefined;
  const folder = createWritableFolder(tmpdir(), 'redis-test-cluster-ca-');
  defer(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, 'ca.pem');
  writeFileSync(file, tls.ca);
  return file;
}

/** `user:password@` of the default user or, if that is disabled, of the first enabled user with a plain-text password. */
function loginOf(config: NonNullable<ClusterOptions['config']>): string {
  const users = [config['user'] ?? []].flat().map((line) => String(line).trim().split(/\s+/));
  const { requirepass = '' } = config;
  const fallback = users.find(([name]) => name === 'default') ?? ['default', 'on', `>${requirepass}`];
  for (const [name = '', ...rules] of fallback.includes('on') ? [fallback] : users) {
    const password = rules.find((rule) => rule.startsWith('>'))?.slice(1);
    if (rules.includes('on') && password)
      return `${encodeURIComponent(name)}:${encodeURIComponent(password)}@`;
  }
  return '';
}

/** @returns the exit code, as a shell reports it. */
export async function execWithEnvironment(
  command: string,
  environment: NodeJS.ProcessEnv,
  exitWatcher: ExitWatcher,
): Promise<number> {
  const child = spawn(command, { shell: true, stdio: 'inherit', env: { ...process.env, ...environment } });
  return await exitCodeOf(child, exitWatcher);
}

/** Passes signals on to the child and its descendants until it exits. @returns the exit code, as a shell reports it. */
export async function exitCodeOf(child: ChildProcess, exitWatcher: ExitWatcher): Promise<number> {
  const stop = forwardSignals(child, exitWatcher);
  const [code, signal] = (await once(child, 'exit').finally(stop)) as [number | null, NodeJS.Signals];
  return code ?? 128 + constants.signals[signal];
}
