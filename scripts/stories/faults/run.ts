/** Runs fault stories, several at once, and counts how they compare. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RedisVersion } from '../../../src/index.js';
import { type Difference, differencesOf } from './compare.js';
import type { Job, JobResult, Reference } from './job.js';
import { namespaceProblem } from './namespace.js';
import { drawPlan, faultsOf, type Plan, type Topology, titleOf } from './plan.js';
import { Worker } from './worker.js';

const VERDICTS = ['agree', 'agree on a retry', 'have a known difference', 'differ', 'skipped'] as const;
type Verdict = (typeof VERDICTS)[number];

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
  print(line: string): void;
}

/** @returns whether no story differs without a known cause. */
export async function runFaultStories(options: FaultStoryOptions): Promise<boolean> {
  const { topologies, seeds, references, print } = options;
  const servers = [...options.servers];
  const queue = seeds.flatMap((seed) =>
    topologies.flatMap((topology) => {
      const plan = drawPlan(topology, seed);
      const [version, server] = servers[seed % servers.length] as [RedisVersion, string];
      return references
        .filter((reference) => reference === 'engine' || needsPacketLoss(plan))
        .map((reference): Job => ({ plan, reference, version, server, seed }));
    }),
  );
  const obstacle = references.includes('packet-loss') ? namespaceProblem() : null;
  const verdicts = new Map<string, Verdict[]>();
  const work = async (): Promise<void> => {
    const workers = { engine: new Worker('engine'), 'packet-loss': new Worker('packet-loss') };
    for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
      const group = `${job.plan.topology} against ${job.reference}`;
      const name = `${group}, seed ${job.seed} on ${job.version}`;
      const isSkipped = job.reference === 'packet-loss' && obstacle !== null;
      if (isSkipped)
        print(`${name}: skipped, it needs unshare, ip and nft, and network namespaces (${obstacle})`);
      const verdict = isSkipped ? 'skipped' : await judge(job, name, workers[job.reference], options);
      verdicts.set(group, [...(verdicts.get(group) ?? []), verdict]);
    }
    for (const worker of Object.values(workers)) worker.stop();
  };
  await Promise.all(Array.from({ length: options.parallel }, work));
  for (const [group, all] of [...verdicts].sort())
    print(
      `${group}: ${VERDICTS.map((verdict) => `${all.filter((one) => one === verdict).length} ${verdict}`).join(', ')}`,
    );
  return ![...verdicts.values()].flat().includes('differ');
}

/** It drops packets, and has no fault that only a proxy can make. */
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
  { attempts, logs, print }: FaultStoryOptions,
): Promise<Verdict> {
  for (let attempt = 1; attempt <= attempts; attempt++) {
    const run = { ...job, seed: job.seed + 1000 * (attempt - 1) };
    const result = await worker.run(run);
    const differences: Difference[] =
      typeof result === 'string' ? [{ text: result }] : differencesOf(run, result);
    if (logs !== undefined && typeof result !== 'string')
      save(join(logs, `${name} attempt ${attempt}`.replace(/,? /g, '-')), result);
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

function save(folder: string, { builtIn, real }: JobResult): void {
  mkdirSync(folder, { recursive: true });
  for (const [side, { result, log }] of Object.entries({ 'built-in': builtIn, real })) {
    writeFileSync(join(folder, `${side}.json`), JSON.stringify(result, null, 2));
    writeFileSync(join(folder, `${side}.log`), log);
  }
}
