/** What a whole command costs, with all of its processes. */
import { spawnSync } from 'node:child_process';
import { type Cost, medianCost } from './measure.js';

/** The shell's `times` has the CPU time of every descendant that was waited for. */
export function commandCost(cwd: string, words: readonly string[], env: NodeJS.ProcessEnv = {}): Cost {
  const began = performance.now();
  const { status, stdout, stderr } = spawnSync('sh', ['-c', '"$@" >&2 && times', 'sh', ...words], {
    cwd,
    env: { ...process.env, ...env },
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`${words.join(' ')} failed:\n${stderr}`);
  const seconds = [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, rest]) => sum + 60 * Number(minutes) + Number(rest),
    0,
  );
  return { wallMs: performance.now() - began, cpuMs: 1000 * seconds };
}

/** The median cost of each case. They take turns, so that other load on the machine affects them alike. */
export function inTurns<Name extends string>(
  rounds: number,
  cases: Record<Name, () => Cost>,
): Record<Name, Cost> {
  const samples = Object.entries<() => Cost>(cases).map(([name, run]) => ({
    name,
    run,
    costs: [] as Cost[],
  }));
  for (let round = 0; round < rounds; round++) for (const { run, costs } of samples) costs.push(run());
  return Object.fromEntries(samples.map(({ name, costs }) => [name, medianCost(costs)])) as Record<
    Name,
    Cost
  >;
}
