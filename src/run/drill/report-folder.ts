/** The folder of `--report`. It may have the user's own files too, which are never replaced. */

import { lstatSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CommandLineError } from '../../cli/command-line-error.js';

const RESULT = 'drill.json';
/** Matches the name of an outage's file, and captures it without the extension. */
const OUTAGE_FILE = /^([\w.-]+)\.(?:html|log)$/;
/** Captures the outage's title from the data of a timeline. */
const TIMELINE_TITLE =
  /<script type="application\/json" id="recorded">\{"failure":"([^"]+?): (?:recovered|[A-Z][A-Z ]+)(?:"|\\n)/;
/** No file of a report is larger, so the user's larger logs need not be read. */
const MOST_BYTES = 2 ** 26;

/**
 * Removes the files of an earlier report, so that none claims a success that this run has not had.
 * @throws CommandLineError
 */
export function removeEarlierReport(folder: string): void {
  inFolder(() => {
    if (lstatSync(folder, { throwIfNoEntry: false }) === undefined) return;
    const result = resultIn(folder);
    rmSync(join(folder, RESULT), { force: true });
    // A report of 0.16.0 has no version, and its logs have no last line of ours.
    const mayBeUnsigned = result?.['version'] === undefined;
    const timelines = new Set<string>();
    for (const name of readdirSync(folder).sort()) {
      const stem = OUTAGE_FILE.exec(name)?.[1];
      if (stem === undefined) continue;
      const text = textOf(join(folder, name));
      const isTimeline = name.endsWith('.html') && isTimelineOf(stem, text);
      if (isTimeline) timelines.add(stem);
      if (isTimeline || text.endsWith(lastLineOf(name)) || (mayBeUnsigned && timelines.has(stem)))
        rmSync(join(folder, name));
    }
  });
}

/** @throws CommandLineError */
export function writeResult(folder: string, json: string): void {
  inFolder(() => {
    mkdirSync(folder, { recursive: true });
    resultIn(folder);
    // A full disk must not leave half a result, which the next run would take for the user's file.
    const draft = join(folder, `${RESULT}.${process.pid}.tmp`);
    writeNewFile(draft, json);
    renameSync(draft, join(folder, RESULT));
  });
}

/**
 * Writes the files of one start. If their names are taken, they get a number.
 * @returns their paths.
 * @throws CommandLineError
 */
export function writeStartFiles(
  folder: string,
  title: string,
  output: string,
  timeline: string | null,
): string[] {
  return inFolder(() => {
    // The application's build may have removed the folder.
    mkdirSync(folder, { recursive: true });
    const taken = new Set(readdirSync(folder).map((name) => OUTAGE_FILE.exec(name.toLowerCase())?.[1]));
    let stem = stemOf(title);
    for (let number = 2; taken.has(stem.toLowerCase()); number++) stem = `${stemOf(title)}-${number}`;
    const files = {
      ...(timeline !== null && { [`${stem}.html`]: timeline }),
      [`${stem}.log`]: output + lastLineOf(`${stem}.log`),
    };
    for (const [name, text] of Object.entries(files)) writeNewFile(join(folder, name), text);
    return Object.keys(files).map((name) => join(folder, name));
  });
}

function stemOf(title: string): string {
  return title.replace(/[^\w.-]+/g, '-');
}

/** Marks a log as ours. A log that has been renamed, or that a program has appended to, is the user's. */
function lastLineOf(name: string): string {
  return `\n(redis-test-cluster drill has written ${name}, and removes it at its next run.)\n`;
}

function isTimelineOf(stem: string, text: string): boolean {
  const title = TIMELINE_TITLE.exec(text)?.[1];
  return title !== undefined && [stem, stem.replace(/-\d+$/, '')].includes(stemOf(title));
}

/** The result of a drill; null if there is no such file. */
function resultIn(folder: string): Record<string, unknown> | null {
  const path = join(folder, RESULT);
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return null;
  try {
    const result = JSON.parse(textOf(path));
    if (typeof result.passed === 'boolean' && 'seed' in result && Array.isArray(result.outages))
      return result;
  } catch {
    // It is no JSON object.
  }
  throw new CommandLineError(
    `--report would replace ${path}, which no drill has written. Move that file, or choose another folder.`,
  );
}

/** Empty for anything that cannot be a file of a report, such as a link. */
function textOf(path: string): string {
  try {
    const stats = lstatSync(path);
    return stats.isFile() && stats.size <= MOST_BYTES ? readFileSync(path, 'utf8') : '';
  } catch {
    return '';
  }
}

function writeNewFile(path: string, text: string): void {
  try {
    writeFileSync(path, text, { flag: 'wx' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === 'write') rmSync(path, { force: true });
    throw error;
  }
}

function inFolder<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (cause) {
    if (cause instanceof CommandLineError) throw cause;
    const problem = `--report needs a folder that can be written to: ${(cause as Error).message}`;
    throw new CommandLineError(problem, { cause });
  }
}
