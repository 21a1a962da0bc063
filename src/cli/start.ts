/** `redis-test-cluster start`: runs clusters and servers until they are stopped. */

import { spawn } from 'node:child_process';
import type { TopologyKind } from '../api/capabilities.js';
import { hazardTable } from '../api/hazard-report.js';
import { TOPOLOGIES } from '../api/topologies.js';
import type { ClusterHazard } from '../api/types/hazards.js';
import { configWithPassword } from '../base/password-option.js';
import { runOnNode } from '../kit/components/nodes/admin-commands.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import { seedsOf } from '../kit/control/control-methods.js';
import type { ClusterOptions } from '../kit/start/cluster-options.js';
import type { SentinelOptions } from '../kit/start/launch-sentinel.js';
import { startCluster } from '../kit/start/start-cluster.js';
import { startSentinel } from '../kit/start/start-sentinel.js';
import { startServer } from '../kit/start/start-server.js';
import type { Deployment } from '../kit/topologies/deployment.js';
import { type warmUpForSuite, warmUpFully } from '../server/io/warm-up.js';
import { NodeProcess } from '../server/virtual-network/node-process.js';
import { dataAddressOf, execEnvironmentOf, execWithEnvironment, writeCaFile } from './exec.js';
import { ExitWatcher } from './exit-watcher.js';
import { registerRunningCluster } from './running-clusters.js';
import { parseDeployments, type StartArguments } from './start-arguments.js';
import { mergeServerVariables, type ServerVariables } from './variables.js';

/** Set for the process that a cluster in the background runs in. */
const IN_BACKGROUND = 'REDIS_TEST_CLUSTER_BACKGROUND';

/** The exit code when the command of --exec succeeded but --hazards found something. */
export const HAZARDS_EXIT_CODE = 3;

interface Kind {
  start(options: ClusterOptions): Promise<Deployment>;
  /** For the line that says how to stop it. */
  readonly noun: string;
}

const KINDS: Readonly<Record<TopologyKind, Kind>> = {
  cluster: { start: (options) => startCluster(options), noun: 'cluster' },
  standalone: { start: startServer, noun: 'server' },
  // It checks its options, and refuses those of a cluster.
  sentinel: { start: (options) => startSentinel(options as SentinelOptions), noun: 'servers' },
};

/** A running server or cluster. */
interface Started {
  readonly cluster: Deployment;
  readonly given: StartArguments;
  readonly control: string | undefined;
}

interface Served extends Started {
  readonly caFile: string | undefined;
}

/** @returns the exit code. */
export async function start(args: readonly string[]): Promise<number> {
  const all = parseDeployments(args);
  const [{ background, json, exec: command }] = all;
  if (background && process.env[IN_BACKGROUND] === undefined) return await startInBackground(args);
  const isForProgram = json || command !== null || all.some(({ control }) => control !== null);
  const exitWatcher = new ExitWatcher(isForProgram && !background);
  const cleanups = [() => exitWatcher.forget()];
  const defer = (cleanup: () => void): void => void cleanups.push(cleanup);
  const clusters: Deployment[] = [];
  try {
    const started: Started[] = [];
    for (const given of all) {
      const cluster = await KINDS[given.topology].start(given.cluster);
      clusters.push(cluster);
      warmUp(cluster, warmUpFully);
      const wantsControl = given.control !== null || command !== null || background;
      const control = wantsControl
        ? (await cluster.openControl({ port: given.control ?? 0 })).address
        : undefined;
      started.push({ cluster, given, control });
    }
    return await serve(started, all[0], exitWatcher, defer);
  } finally {
    for (const cleanup of cleanups) cleanup();
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
}

/** Real servers have nothing to load. */
export function warmUp(cluster: Deployment, load: typeof warmUpForSuite): void {
  const nodes = cluster.nodes
    .flatMap(({ backendNode }) =>
      backendNode instanceof NodeProcess && backendNode.isRunning ? backendNode.node : [],
    )
    .filter(({ isReplica }) => !isReplica);
  if (nodes[0] !== undefined) load(nodes[0].version, nodes);
}

async function serve(
  started: readonly Started[],
  { exec: command, background }: StartArguments,
  exitWatcher: ExitWatcher,
  defer: (cleanup: () => void) => void,
): Promise<number> {
  // They were started together, so stopping one stops all.
  const stopped = new Promise<void>((resolve) => {
    for (const { cluster } of started) cluster.kit.lifecycle.onStop(() => Promise.resolve(resolve()));
    exitWatcher.onEnding(() => resolve());
  });
  const servers = started.map((one, index) => {
    if (one.control !== undefined) defer(registerRunningCluster(one.control, index));
    return { ...one, caFile: writeCaFile(one.cluster, defer) };
  });
  const reportAll = (): boolean =>
    servers.map(({ cluster, given }) => reportHazards(cluster, given)).includes(true);
  if (command !== null) {
    const code = await execWithEnvironment(
      command,
      mergeServerVariables(servers.map(announced)),
      exitWatcher,
    );
    return reportAll() && code === 0 ? HAZARDS_EXIT_CODE : code;
  }
  // The caller of --background was interrupted, so it would never learn of this cluster.
  if (background && process.connected === false) return 1;
  print(await describeAll(servers));
  await stopped;
  reportAll();
  return 0;
}

function announced({ cluster, given, control = '', caFile = '' }: Served): ServerVariables {
  const standard = execEnvironmentOf(cluster, control, configWithPassword(given.cluster));
  const { host, port } = dataAddressOf(cluster);
  const nodes = cluster.nodes.map(({ name }) => name).join(',');
  const sentinels = standard['REDIS_SENTINELS'] ?? '';
  return {
    standard: { ...standard, ...(caFile && { REDIS_CA_FILE: caFile }) },
    own: given.env,
    placeholders: {
      url: standard['REDIS_URL'] ?? '',
      host,
      port: String(port),
      nodes,
      sentinels,
      control,
      caFile,
    },
  };
}

/** @returns whether there were any, other than advice. */
export function reportHazards(
  cluster: Deployment,
  given: Pick<StartArguments, 'cluster' | 'isUnaccepted'>,
  ofStandIns: readonly ClusterHazard[] = [],
): boolean {
  if (given.cluster.hazards !== true) return false;
  const hazards = [...cluster.kit.clients.hazards().sinceStart, ...ofStandIns].filter(given.isUnaccepted);
  process.stderr.write(`${hazards.length > 0 ? hazardTable(hazards) : 'No cluster hazards to report.'}\n`);
  return hazards.some(({ advice }) => advice !== true);
}

async function describeAll(servers: readonly Served[]): Promise<string> {
  const { json, background, topology } = servers[0]!.given;
  const text = (await Promise.all(servers.map(describe))).join(json ? '' : '\n');
  if (json) return text;
  const what = servers.length > 1 ? 'servers' : KINDS[topology].noun;
  // Scripts wait for this line.
  return `${text}${background ? 'redis-test-cluster stop' : 'Ctrl-C'} stops the ${what}.\n`;
}

async function describe({ cluster, given: { json, topology }, control, caFile }: Served): Promise<string> {
  const { hasClusterMode } = TOPOLOGIES[topology];
  const seeds = seedsOf(cluster);
  const nodes = cluster.nodes.map((node) => ({ ...node.toJSON(), ...node.address }));
  if (json) return `${JSON.stringify({ seeds, nodes, control, caFile })}\n`;
  const { host, port } = dataAddressOf(cluster);
  const flags = [
    hasClusterMode && '-c',
    host !== '127.0.0.1' && `-h ${host}`,
    `-p ${port}`,
    caFile && `--tls --cacert ${caFile}`,
  ];
  const lines = [
    hasClusterMode ? await nodeLinesOf(cluster) : String(cluster),
    `redis-cli ${flags.filter(Boolean).join(' ')}`,
    control,
  ];
  return `${lines.filter(Boolean).join('\n')}\n`;
}

/** In the background it goes to the parent, which then closes this process's output. */
function print(text: string): void {
  if (process.send === undefined) {
    process.stdout.write(text);
    return;
  }
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  process.send(text);
}

/** Runs the cluster in a child process, prints its description, and exits once it is ready. */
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

/** The reply of CLUSTER NODES, in the order of the nodes. */
async function nodeLinesOf({ nodes, kit }: Deployment): Promise<string> {
  const reply = await runOnNode(nodes[0] as TestNode, kit.clockController, 'CLUSTER', 'NODES');
  const lines = String(reply).split(/(?<=\n)/);
  return nodes.flatMap(({ id }) => lines.filter((line) => line.startsWith(id))).join('');
}
