/**
 * Protects the developer's files from an application's cleanup. Skipped time makes the files from before the
 * run seem old, so a job that deletes by age would delete today's uploads.
 */
import { dirname } from 'node:path';
import type { FileStamps } from '../../runtime/internals/file-calls.js';
import { realLstatSync } from '../../runtime/real-files.js';
import { warnOnce } from '../../runtime/warn-once.js';

/** A cleanup may take a file for this much older than it is. */
const HARMLESS_LEAD_MS = 3_600_000;

export class EarlierFiles {
  readonly #readRunStartMs: () => number;
  readonly #readLeadMs: () => number;
  /** The files and folders from before the run whose times code has read while they were at risk. */
  readonly #read = new Set<string>();
  /** The folders above them. */
  readonly #above = new Set<string>();

  constructor(readRunStartMs: () => number, readLeadMs: () => number) {
    this.#readRunStartMs = readRunStartMs;
    this.#readLeadMs = readLeadMs;
  }

  get isAtRisk(): boolean {
    return this.#readLeadMs() > HARMLESS_LEAD_MS;
  }

  /** @param stamps the times that the disk has. */
  onTimeRead(path: string, { birthtime, ctime }: FileStamps): void {
    if (!this.#isEarlier(birthtime, ctime)) return;
    this.#read.add(path);
    for (const folder of foldersAbove(path)) this.#above.add(folder);
  }

  /** Whether a deletion has to be left out. If so, it warns. */
  keeps(path: string): boolean {
    if (this.#read.size === 0 || !this.isAtRisk) return false;
    const isJudged =
      this.#above.has(path) || [path, ...foldersAbove(path)].some((one) => this.#read.has(one));
    if (!isJudged || !this.#existsSinceEarlier(path)) return false;
    warnOnce(
      `${path} was not deleted, because it is from before this run and skipped time has made it seem old. Point the application's cleanup at a temporary folder, or create the file in the test.`,
      'earlier file',
    );
    return true;
  }

  #existsSinceEarlier(path: string): boolean {
    try {
      const { birthtimeMs, ctimeMs } = realLstatSync(path);
      return this.#isEarlier(birthtimeMs, ctimeMs);
    } catch {
      // The deletion reports that error itself.
      return false;
    }
  }

  /** A file system that has no birth time reports 0. */
  #isEarlier(birthMs: number, changedMs: number): boolean {
    return (birthMs || changedMs) < this.#readRunStartMs();
  }
}

function foldersAbove(path: string): string[] {
  const folder = dirname(path);
  return folder === path ? [] : [folder, ...foldersAbove(folder)];
}
