/**
 * `npm run stories -- [--versions 7.4,8.8] [--seeds 50] [--from 1] [--steps 10] [--parallel 8] [--node-timeout 3000]
 * [--attempts 2] [--logs DIR]`: random stories on built-in nodes and on real servers. Exits with 1 when the two differ.
 * With `--faults [--topologies standalone,cluster,sentinel] [--against engine,packet-loss]`: stories of faults while clients write.
 */
import { parseArgs } from 'node:util';
import { REDIS_VERSIONS, type RedisVersion } from '../../../src/index.js';
import { ServerReaper } from '../../../src/kit/backends/process/server-reaper.js';
import { serverOfRelease } from '../../../test/support/newer-servers.js';
import { judgeAll, print, saveLogs, type Verdict } from '../comparison/verdicts.js';
import type { Reference } from './faults/job.js';
import { TOPOLOGIES } from './faults/plan.js';
import { runFaultStories } from './faults/run.js';
import { serveJobs } from './faults/worker.js';
import { type Outcome, runStory } from './story.js';

const SHOWN_DIFFERENCES = 8;

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    versions: text,
    seeds: text,
    from: text,
    steps: text,
    parallel: text,
    attempts: text,
    'node-timeout': text,
    logs: text,
    faults: { type: 'boolean' },
    topologies: text,
    against: text,
    worker: text,
  },
});

if (values.worker !== undefined) await serveJobs(values.worker as Reference);

/** Debian and conda-forge have no server of the last three, and the cluster bus of our 6.2 is that of 7.0. */
const COMPARED = REDIS_VERSIONS.filter((version) => !['6.2', '8.2', '8.4', 'valkey-7.2'].includes(version));
const versions = (values.versions?.split(',') ?? COMPARED) as readonly RedisVersion[];
const servers = new Map(versions.map((version) => [version, pathOf(version)]));
const first = numberOf('from', 1);
const seeds = Array.from({ length: numberOf('seeds', 50) }, (_, at) => first + at);
const steps = numberOf('steps', 10);
const nodeTimeoutMs = numberOf('node-timeout', 3000);
const attempts = numberOf('attempts', 2);
const parallel = numberOf('parallel', 8);

const isSame = await (values.faults === true ? compareFaults() : compareViews());
process.exitCode = isSame ? 0 : 1;

function compareFaults(): Promise<boolean> {
  return runFaultStories({
    topologies: choicesOf('topologies', TOPOLOGIES),
    references: choicesOf('against', ['engine', 'packet-loss'] as const),
    seeds,
    servers,
    parallel,
    attempts,
    logs: values.logs,
  });
}

async function compareViews(): Promise<boolean> {
  const guard = new ServerReaper();
  const stories = seeds.flatMap((seed) => versions.map((group) => ({ group, seed })));
  const isSame = await judgeAll(stories, parallel, ({ group, seed }) => judge(group, seed, guard));
  await guard.end();
  return isSame;
}

/** A story that differs runs again, because a real cluster may lose a race that it usually wins. Each difference is printed. */
async function judge(version: RedisVersion, seed: number, guard: ServerReaper): Promise<Verdict> {
  const server = servers.get(version) ?? '';
  let isKnown = true;
  for (let attempt = 1; attempt <= attempts; attempt++) {
    const outcome = await runStory({ version, seed, server, guard, steps, nodeTimeoutMs }).catch(
      (error: Error): Outcome => ({ steps: [], differences: [String(error.stack)], logs: new Map() }),
    );
    report(`${version} seed ${seed} attempt ${attempt}`, outcome);
    if (outcome.differences.length === 0) return attempt === 1 ? 'agree' : 'agree on a retry';
    isKnown &&= outcome.knownCause !== undefined;
  }
  return isKnown ? 'have a known difference' : 'differ';
}

function report(name: string, { steps, differences, knownCause, logs }: Outcome): void {
  if (differences.length === 0) {
    print(`${name}: agrees`);
    return;
  }
  const lines = [
    `${name}: ${differences.length} differences${knownCause === undefined ? '' : `, known: ${knownCause}`}`,
    ...steps.map((step, index) => `${index}. ${step}`),
    ...differences.slice(0, SHOWN_DIFFERENCES),
  ];
  print(lines.join('\n  '));
  if (values.logs !== undefined)
    saveLogs(values.logs, name, [['differences.txt', `${[...steps, ...differences].join('\n')}\n`], ...logs]);
}

function pathOf(version: RedisVersion): string {
  if (!REDIS_VERSIONS.includes(version)) exit(`--versions takes ${REDIS_VERSIONS.join(',')}, not ${version}`);
  const { isMet, path, name, remedy } = serverOfRelease(version);
  return isMet ? path : exit(`${name} is missing: ${remedy}`);
}

function numberOf(flag: keyof typeof values, fallback: number): number {
  const number = Number(values[flag] ?? fallback);
  return Number.isInteger(number) && number > 0 ? number : exit(`--${flag} takes a positive integer`);
}

function choicesOf<Choice extends string>(
  flag: 'topologies' | 'against',
  all: readonly Choice[],
): readonly Choice[] {
  const given = (values[flag]?.split(',') ?? all) as readonly Choice[];
  return given.every((one) => all.includes(one)) ? given : exit(`--${flag} takes ${all.join(',')}`);
}

function exit(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}
