/** `redis-test-cluster start`: a cluster that runs until it is no longer wanted. */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { startCluster } from '../start/start-cluster.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import { Endings } from './ends.js';
import { announceRunning } from './running-clusters.js';
import { parseStartArguments, type StartArguments } from './start-arguments.js';

/** Set for the process that a cluster in the background runs in. */
const IN_BACKGROUND = 'REDIS_TEST_CLUSTER_BACKGROUND';

/** @returns the exit code. */
export async function start(args: readonly string[]): Promise<number> {
  const given = parseStartArguments(args);
  if (given.background && process.env[IN_BACKGROUND] === undefined) return await startInBackground(args);
  const isForProgram = given.json || given.control !== null || given.exec !== null;
  const endings = new Endings(isForProgram && !given.background);
  let cluster: Cluster;
  try {
    cluster = await startCluster(given.cluster);
  } catch (error) {
    endings.forget();
    throw error;
  }
  const stopped = new Promise<void>((resolve) => {
    cluster.parts.life.onStop(() => Promise.resolve(resolve()));
    endings.onEnding(() => resolve());
  });
  const wantsControl = given.control !== null || given.exec !== null || given.background;
  let forget = (): void => undefined;
  try {
    const address = wantsControl ? (await cluster.openControl({ port: given.control ?? 0 })).address : null;
    if (address !== null) forget = announceRunning(address);
    if (given.exec !== null) return await run(given.exec, cluster, address, endings);
    tell(await describe(cluster, address, given));
    await stopped;
    return 0;
  } finally {
    forget();
    endings.forget();
    await cluster.stop();
  }
}

/** What is to be known of a cluster that is ready. */
async function describe(
  cluster: Cluster,
  address: string | null,
  { json, background }: StartArguments,
): Promise<string> {
  if (json) {
    const nodes = cluster.nodes.map((node) => ({ ...node.toJSON(), host: node.host, port: node.port }));
    const control = address === null ? {} : { control: address };
    return `${JSON.stringify({ seeds: cluster.seeds, nodes, ...control })}\n`;
  }
  const [first] = cluster.nodes;
  const lines = [await first?.command('CLUSTER', 'NODES'), `redis-cli -c -p ${first?.port}`];
  if (address !== null) lines.push(address);
  lines.push(background ? 'redis-test-cluster stop ends the cluster.' : 'Ctrl-C ends the cluster.');
  return `${lines.join('\n')}\n`;
}

/** In the background nobody holds the other end of its output for long. */
function tell(text: string): void {
  if (process.send === undefined) {
    process.stdout.write(text);
    return;
  }
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  process.send(text);
}

/** Runs a command of the shell, with the cluster in its environment. @returns its exit code, as a shell has it. */
function run(command: string, cluster: Cluster, address: string | null, endings: Endings): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, {
      shell: true,
      stdio: 'inherit',
      env: {
        ...process.env,
        REDIS_URL: cluster.nodes[0]?.uri,
        REDIS_CLUSTER_NODES: cluster.nodes.map(({ name }) => name).join(','),
        REDIS_TEST_CLUSTER_CONTROL: address ?? '',
      },
    });
    child.once('error', reject);
    child.once('exit', (code, signal) =>
      resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])),
    );
    // A terminal sends Ctrl-C to both; the command decides what it does with it.
    endings.onEnding(({ reason }) => {
      if (reason !== 'SIGINT')
        child.kill(reason === 'parent' || process.platform === 'win32' ? 'SIGTERM' : reason);
    });
  });
}

/** Another process has the cluster; this one ends when that is ready, and says what it tells. */
function startInBackground(args: readonly string[]): Promise<number> {
  return new Promise((resolve, reject) => {
    const [script = ''] = process.argv.slice(1);
    const child = spawn(process.execPath, [...process.execArgv, script, 'start', ...args], {
      detached: true,
      windowsHide: true,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: { ...process.env, [IN_BACKGROUND]: '1' },
    });
    child.stderr?.pipe(process.stderr, { end: false });
    child.once('error', reject);
    child.once('close', (code) => resolve(code ?? 1));
    child.once('message', (text) => {
      process.stdout.write(String(text));
      child.disconnect();
      child.stderr?.destroy();
      child.unref();
      resolve(0);
    });
  });
}
