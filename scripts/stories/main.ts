/**
 * `npm run stories -- [--versions 7.4,8.8] [--seeds 50] [--from 1] [--steps 10] [--parallel 8] [--node-timeout 3000]
 * [--attempts 2] [--logs DIR]`: random stories on built-in nodes and on real servers. Exits with 1 when the two differ.
 * With `--faults [--topologies standalone,cluster,sentinel] [--against engine,packet-loss]`: stories of faults while clients write.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { REDIS_VERSIONS, type RedisVersion } from '../../src/index.js';
import { ServerGuard } from '../../src/kit/backends/process/server-guard.js';
import { serverOfRelease } from '../../test/support/newer-servers.js';
import type { Reference } from './faults/job.js';
import { TOPOLOGIES } from './faults/plan.js';
import { runFaultStories } from './faults/run.js';
import { serveJobs } from './faults/worker.js';
import { type Outcome, runStory } from './story.js';

const SHOWN_DIFFERENCES = 8;
const VERDICTS = ['agree', 'agree on a retry', 'have a known difference', 'differ'] as const;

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

const versions = (values.versions?.split(',') ?? REDIS_VERSIONS) as readonly RedisVersion[];
const servers = new Map(versions.map((version) => [version, pathOf(version)]));
const first = numberOf('from', 1);
const count = numberOf('seeds', 50);
const steps = numberOf('steps', 10);
const nodeTimeoutMs = numberOf('node-timeout', 3000);
const queue = Array.from({ length: count }, (_, at) =>
  versions.map((version) => ({ version, seed: first + at })),
).flat();
const attempts = numberOf('attempts', 2);
const results: { version: RedisVersion; verdict: (typeof VERDICTS)[number] }[] = [];
const workers = Array.from({ length: numberOf('parallel', 8) });

const isSame = await (values.faults === true ? compareFaults() : compareViews());
process.exitCode = isSame ? 0 : 1;

function compareFaults(): Promise<boolean> {
  return runFaultStories({
    topologies: choicesOf('topologies', TOPOLOGIES),
    references: choicesOf('against', ['engine', 'packet-loss'] as const),
    seeds: Array.from({ length: count }, (_, at) => first + at),
    servers,
    parallel: workers.length,
    attempts,
    logs: values.logs,
    print,
  });
}

async function compareViews(): Promise<boolean> {
  const guard = new ServerGuard();
  await Promise.all(workers.map(() => work(guard)));
  await guard.end();
  for (const version of versions) {
    const own = results.filter((result) => result.version === version);
    const counts = VERDICTS.map(
      (verdict) => `${own.filter((result) => result.verdict === verdict).length} ${verdict}`,
    );
    print(`${version}: ${counts.join(', ')}`);
  }
  return !results.some(({ verdict }) => verdict === 'differ');
}

/** A story that differs runs again, because a real cluster may lose a race that it usually wins. Each difference is printed. */
async function work(guard: ServerGuard): Promise<void> {
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const { version, seed } = next;
    const server = servers.get(version) ?? '';
    let attempt = 1;
    let isKnown = true;
    for (; attempt <= attempts; attempt++) {
      const outcome = await runStory({ version, seed, server, guard, steps, nodeTimeoutMs }).catch(
        (error: Error): Outcome => ({ steps: [], differences: [String(error.stack)], logs: new Map() }),
      );
      report(`${version} seed ${seed} attempt ${attempt}`, outcome);
      if (outcome.differences.length === 0) break;
      isKnown &&= outcome.knownCause !== undefined;
    }
    const failure = isKnown ? 'have a known difference' : 'differ';
    results.push({
      version,
      verdict: attempt > attempts ? failure : attempt > 1 ? 'agree on a retry' : 'agree',
    });
  }
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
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
  if (values.logs === undefined) return;
  const folder = join(values.logs, name.replaceAll(' ', '-'));
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'differences.txt'), `${[...steps, ...differences].join('\n')}\n`);
  for (const [file, log] of logs) writeFileSync(join(folder, file), log);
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
