/** The output of ps is written here in the format that the manual page of macOS describes. */
import { expect, it, vi } from 'vitest';
import { PsTable } from '../../src/run/launcher/process-table/ps-table.js';

const own = process.pid;
const known = { accounted: new Set([own + 2]), started: new Set([own + 1]) };
const row = (offset: number, parent: number, group: number, rest: string): string =>
  `  ${own + offset} ${parent} ${group} ${rest}   `;
const ROWS = [
  '    1     0     1 12-03:04:05 Ss   launchd',
  row(0, own + 50, own, '01:00 S+   node'),
  row(1, own, own, '00:59 I+   task runner'),
  row(2, own + 1, own, '00:58 S+   node'),
];

/** Reads the process table twice, since a list of processes counts only when it repeats. */
async function statesIn(rows: readonly string[], environments = ''): Promise<unknown> {
  const table = new PsTable('MARK', async ([option]) =>
    option === '-E' ? environments : [...ROWS, ...rows].join('\n'),
  );
  expect(await table.read(known)).toBe('changing');
  const reading = await table.read(known);
  return typeof reading === 'string'
    ? reading
    : Object.fromEntries(reading.map(({ name, state }) => [name, state]));
}

it('the parser of ps output understands the process states of macOS', async () => {
  const rows = ['U    cc', 'SE+  zsh', 'Ss   bash', 'S    gtimeout', 'Z    git'].map((rest, index) =>
    row(3 + index, own + 1, own, `00:01 ${rest}`),
  );
  expect(await statesIn(rows)).toEqual({
    'task runner': 'asleep',
    cc: 'running',
    zsh: 'running',
    bash: 'passive',
    gtimeout: 'real-time',
    git: 'running',
  });
});

it("the parser of ps output finds the run's orphaned processes by group or environment, but none older than the launcher", async () => {
  const rows = [
    row(3, 1, own, '00:02 S    sleep'),
    row(4, 1, own + 4, '00:02 Ss   daemon'),
    row(5, 1, own + 5, '00:02 R    mdworker'),
    row(6, 1, own, '01:00:00 S    postgres'),
  ];
  const environments = `${own + 4} daemon NODE_OPTIONS=MARK\n${own + 5} mdworker PATH=/bin`;
  expect(await statesIn(rows, environments)).toEqual({
    'task runner': 'asleep',
    sleep: 'asleep',
    daemon: 'asleep',
  });
});

it('the parser of ps output finds an orphaned process so young that Linux reports a negative age', async () => {
  expect(await statesIn([row(3, 1, own, '441077234-00:18:40 R    job')])).toHaveProperty('job', 'running');
});

it.each([
  ['after the launcher', 30_000, 30_010, true],
  ['before the launcher', 30_000, 29_990, false],
  ['after the launcher, when pids have wrapped around', 32_760, 305, true],
  ['before the launcher, when pids have wrapped around', 305, 32_760, false],
])(
  "the parser of ps output uses the pid to tell that an orphaned process of the launcher's age started %s",
  async (_, launcher, orphan, isOurs) => {
    vi.spyOn(process, 'pid', 'get').mockReturnValue(launcher);
    const table = new PsTable('MARK', async () => `${launcher} 9 9 00:00 S node\n${orphan} 1 9 00:00 R job`);
    const none = { accounted: new Set<number>(), started: new Set<number>() };
    await table.read(none);
    expect(await table.read(none)).toMatchObject(isOurs ? [{ name: 'job' }] : []);
  },
);

it('ps is run again when a shell has just gone to sleep, because its new child may be missing from the output', async () => {
  const states = ['R', 'S', 'S'];
  const table = new PsTable('MARK', async () =>
    [...ROWS, row(3, 1, own, `00:00 ${states.shift()} sh`)].join('\n'),
  );
  await table.read(known);
  expect(await table.read(known)).toBe('changing');
  expect(await table.read(known)).toContainEqual(expect.objectContaining({ name: 'sh', state: 'passive' }));
});

it('the process table is reported as unavailable if ps fails', async () => {
  expect(await new PsTable('MARK', async () => '').read(known)).toBe('unavailable');
});
