/** Writes the web UI with embedded data as one HTML file. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { packageFile } from '../../loading/package-files.js';

const PLACEHOLDER = '<!--data-->';
/** The id of the script element from which the page reads each kind of data. */
const ELEMENTS = { failure: 'recorded', exploration: 'exploration' };
let written = 0;

/**
 * Writes the HTML file.
 * @returns the path; null if the package was built without its page.
 */
export function writeHtmlFile(
  folder: string,
  kind: keyof typeof ELEMENTS,
  seed: number,
  data: unknown,
): string | null {
  const page = packageFile('dist', 'page', 'index.html');
  if (page === null) return null;
  mkdirSync(folder, { recursive: true });
  // Escape `<`, so that users' text cannot close the script element or open a tag.
  const json = JSON.stringify(data).replaceAll('<', '\\u003c');
  const file = resolve(folder, `${kind}-${process.pid}-${++written}-seed-${seed}.html`);
  writeFileSync(
    file,
    page.replace(
      PLACEHOLDER,
      () => `<script type="application/json" id="${ELEMENTS[kind]}">${json}</script>`,
    ),
  );
  return file;
}
