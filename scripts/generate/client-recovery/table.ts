/** The table "What each client recovers from" in docs/clients.md. */
import { readFileSync } from 'node:fs';
import type { DrillName } from '../../../src/index.js';
import { CLIENTS_PAGE, type ClientSetup, type Topology } from './clients.js';
import { DRILLS, type Outcome, outcomeInVirtualTime } from './outcome.js';

const MARK = '<!-- npm run clients:generate writes this table from the code above. -->\n\n';
const SEED = 1;

export const COLUMNS: readonly ClientSetup[] = [
  { library: 'ioredis', options: 'defaults' },
  { library: 'ioredis', options: 'recommended' },
  { library: 'node-redis', options: 'defaults' },
  { library: 'node-redis', options: 'recommended' },
];

export const ROWS = (Object.keys(DRILLS) as Topology[]).flatMap((topology) =>
  DRILLS[topology].map((name) => ({ topology, name })),
);

/** Runs every drill with every client, and returns the page with their outcomes. */
export async function withRecoveryTable(page: string): Promise<string> {
  const [before, after] = page.split(MARK);
  if (after === undefined) throw new Error(`${CLIENTS_PAGE} lacks the line ${MARK}`);
  const headings = [
    'Deployment',
    'Drill',
    ...COLUMNS.map(({ library, options }) => `${library}, ${options}`),
  ];
  const lines = [headings, headings.map(() => '---')];
  for (const { topology, name } of ROWS) {
    const cells = [topology, `\`${name}\``];
    for (const setup of COLUMNS) {
      const outcome = await outcomeInVirtualTime(topology, name, setup, SEED);
      cells.push(outcome === 'never' ? '**never**' : outcome);
    }
    lines.push(cells);
  }
  const table = lines.map((cells) => `| ${cells.join(' | ')} |\n`).join('');
  return before + MARK + table + after.replace(/^(\|.*\n)*/, '');
}

/** The cell that the page has now. */
export function printedOutcome(topology: Topology, name: DrillName, setup: ClientSetup): Outcome | undefined {
  const start = `| ${topology} | \`${name}\` |`;
  const lines = readFileSync(CLIENTS_PAGE, 'utf8').split('\n');
  const cells = lines
    .find((line) => line.startsWith(start))
    ?.slice(start.length)
    .split('|');
  return cells?.[COLUMNS.indexOf(setup)]?.replaceAll('*', '').trim() as Outcome | undefined;
}
