/** The table of what `strict` changes, in the manual. */
import { STRICT_EFFECTS } from '../../../src/base/strict.js';

export const STRICT_PAGE = 'docs/strict.md';
const MARK = '<!-- npm run catalogue:generate writes this table from src/base/strict.ts. -->\n\n';

export function withStrictTable(page: string): string {
  const [before, after] = page.split(MARK);
  if (after === undefined) throw new Error(`${STRICT_PAGE} lacks the line ${MARK}`);
  const rows = STRICT_EFFECTS.map(
    ({ subject, byDefault, withStrict, needsLatest }) =>
      `| ${subject} | ${byDefault} | ${withStrict} | ${needsLatest ? 'No' : 'Yes'} |\n`,
  );
  const table = `| | By default | With \`'latest'\` | Also with \`true\` |\n| --- | --- | --- | --- |\n${rows.join('')}`;
  return before + MARK + table + after.replace(/^(\|.*\n)*/, '');
}
