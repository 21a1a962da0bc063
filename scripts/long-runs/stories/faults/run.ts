/** Runs fault stories, several at once, and counts how they compare. */
import type { RedisVersion } from '../../../../src/index.js';
import { namespaceProblem } from '../../comparison/namespace.js';
import { judgeAll, print, saveLogs, type Verdict } from '../../comparison/verdicts.js';
import { type Difference, differencesOf } from './compare.js';
import type { Job, JobResult, Reference } from './job.js';
import { drawPlan, faultsOf, type Plan, type Topology, titleOf } from './plan.js';
import { Worker } from './worker.js';

interface FaultStoryOptions {
  readonly topologies: readonly Topology[];
  readonly seeds: readonly number[];
  /** The seeds take the releases in turn. */
  readonly servers: ReadonlyMap<RedisVersion, string>;
  readonly references: readonly Reference[];
  readonly parallel: number;
  readonly attempts: number;
  /** A folder for the results and logs of both sides. */
  readonly logs: string | undefined;
}

/** @returns whether no story differs without a known cause. */
export async function runFaultStories(options: FaultStoryOptions): Promise<boolean> {
  const { topologies, seeds, references, parallel } = options;
  const servers = [...options.servers];
  const queue = seeds.flatMap((seed) =>
    topologies.flatMap((topology) => {
      const plan = drawPlan(topology, seed);
      const [version, server] = servers[seed % servers.length] as [RedisVersion, string];
      return references
        .filter((reference) => reference === 'engine' || needsPacketLoss(plan))
        .map((reference) => ({
          group: `${topology} against ${reference}`,
          job: { plan, reference, version, server, seed },
        }));
    }),
  );
  const obstacle = references.includes('packet-loss') ? namespaceProblem() : null;
  const lanes = Array.from({ length: parallel }, () => ({
    engine: new Worker('engine'),
    'packet-loss': new Worker('packet-loss'),
  }));
  const isSame = await judgeAll(queue, parallel, async ({ group, job }, lane) => {
    const name = `${group}, seed ${job.seed} on ${job.version}`;
    if (job.reference === 'engine' || obstacle === null)
      return await judge(job, name, lanes[lane]?.[job.reference] as Worker, options);
    print(`${name}: skipped, it needs unshare, ip and nft, and network namespaces (${obstacle})`);
    return 'skipped';
  });
  for (const worker of lanes.flatMap(Object.values)) worker.stop();
  return isSame;
}

/** Whether the plan drops packets, and has no fault that only a proxy can make. */
function needsPacketLoss(plan: Plan): boolean {
  const kinds = new Set(faultsOf(plan).map(({ kind }) => kind));
  const dropsPackets = kinds.has('partition') || kinds.has('isolate') || kinds.has('blackhole');
  return dropsPackets && !kinds.has('lag') && !kinds.has('pauseReplication');
}

/** A story that differs runs again, also with another seed for the nodes, because either side may lose a race that it usually wins. */
async function judge(
  job: Job,
  name: string,
  worker: Worker,
  { attempts, logs }: FaultStoryOptions,
): Promise<Verdict> {
  for (let attempt = 1; attempt <= attempts; attempt++) {
    const run = { ...job, seed: job.seed + 1000 * (attempt - 1) };
    const result = await worker.run(run);
    const differences: Difference[] =
      typeof result === 'string' ? [{ text: result }] : differencesOf(run, result);
    if (logs !== undefined && typeof result !== 'string')
      saveLogs(logs, `${name} attempt ${attempt}`, filesOf(result));
    const story = `${job.plan.replicas} replica(s): ${job.plan.steps.map(titleOf).join(', ')}`;
    const lines = differences.map(({ text, knownCause }) =>
      knownCause === undefined ? text : `${text} (known: ${knownCause})`,
    );
    print([`${name}, attempt ${attempt}: ${lines.length === 0 ? 'agrees' : story}`, ...lines].join('\n  '));
    if (differences.length === 0) return attempt === 1 ? 'agree' : 'agree on a retry';
    if (differences.every(({ knownCause }) => knownCause !== undefined)) return 'have a known difference';
  }
  return 'differ';
}

function filesOf({ builtIn, real }: JobResult): [string, string][] {
  return Object.entries({ 'built-in': builtIn, real }).flatMap(([side, { result, log }]) => [
    [`${side}.json`, JSON.stringify(result, null, 2)],
    [`${side}.log`, log],
  ]);
}
