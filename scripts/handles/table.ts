/** The table of docs/real-servers.md: which verb of the handle works on which nodes. */
import type { RedisTestClusterError } from '../../src/index.js';

export const PAGE = 'docs/real-servers.md';
export const COLUMNS = ['In process', 'Shared', 'Engine', 'Attached'] as const;

export interface Row {
  readonly name: string;
  readonly cells: readonly string[];
}

const BEGIN =
  '<!-- Verbs: made by `node scripts/build/run.js scripts/handles/main.ts` from a run of each on each. -->';
/** Its lines are too long to be filled up. */
const AS_IT_IS = '<!-- biome-ignore format: as it is made -->';
const END = '<!-- End of the verbs. -->';

/** @param error with which a verb ended; null: it did what it says. @returns null for an error that refuses nothing. */
export function cellOf(error: unknown): string | null {
  if (error === null) return 'yes';
  const { code, message } = error as RedisTestClusterError;
  const [, permissions] = /allow: \[(.*)\]/.exec(message) ?? [];
  if (code === 'NOT_ALLOWED' && permissions !== undefined) return `allow ${permissions.replaceAll("'", '`')}`;
  if (code === 'UNSUPPORTED') return 'no';
  return null;
}

/** Verbs with the same answers share a line. */
export function withTable(page: string, rows: readonly Row[]): string {
  const groups = new Map<string, { names: string[]; cells: readonly string[] }>();
  for (const { name, cells } of rows) {
    const group = groups.get(cells.join('|')) ?? { names: [], cells };
    groups.set(cells.join('|'), group);
    group.names.push(`\`${name.replace('()', '()`')}`);
  }
  const lines = [...groups.values()].map(({ names, cells }) => [names.join(', '), ...cells]);
  const table = [['Verb', ...COLUMNS], ['----', ...COLUMNS.map(() => '---')], ...lines]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
  const [before = ''] = page.split(BEGIN);
  const [, after = ''] = page.split(END);
  return `${before}${BEGIN}\n\n${AS_IT_IS}\n${table}\n\n${END}${after}`;
}

export function rowsOf(page: string): readonly Row[] {
  const [, table = ''] = page.split(BEGIN);
  return (table.split(END)[0] ?? '')
    .split('\n')
    .filter((line) => line.startsWith('| `'))
    .flatMap((line) => {
      const [names = '', ...cells] = line.slice(2, -2).split(' | ');
      return names.split(', ').map((name) => ({ name: name.replaceAll('`', ''), cells }));
    });
}
