/** The scripts that docs/drill-scripts.md prints. */
import { readFileSync } from 'node:fs';

export function printedScript(heading: string): string {
  const [, section = ''] = readFileSync('docs/drill-scripts.md', 'utf8').split(`\n## ${heading}\n`);
  const code = /^```js\n(.*?)^```/ms.exec(section)?.[1];
  if (code === undefined) throw new Error(`The manual has no script under the heading ${heading}.`);
  return code;
}
