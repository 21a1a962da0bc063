/**
 * Protects the developer's files from an application's cleanup. Skipped time makes the files from before the
 * run seem old, so a job that deletes by age would delete today's uploads. It may know that age from anywhere.
 */
import type { Stats } from 'node:fs';
import { foldersUpFrom } from '../../base/folders.js';
import { isWrittenInTest, type TestPhase } from '../../runners/test-phase.js';
import type { FileCall } from '../../runtime/internals/file-calls.js';
import { realLstatSync } from '../../runtime/real-files.js';
import { isDisposable } from '../../runtime/temporary-folders.js';
import { warnOnce } from '../../runtime/warn-once.js';

/** A cleanup may take a file for this much older than it is. */
const HARMLESS_LEAD_MS = 3_600_000;

export class EarlierFiles {
  readonly #readRunStartMs: () => number;
  readonly #readPhase: () => TestPhase;
  /** The files and folders from before the run whose times code has read while they were at risk. */
  readonly #read = new Set<string>();
  /** The folders above them. */
  readonly #above = new Set<string>();
  /** The folders that rm() has got. Its later steps do not show who has called it. */
  readonly #removedFolders = new Set<string>();
  /** The paths that rm() has got from a test file. */
  readonly #removedByTest = new Set<string>();

  constructor(readRunStartMs: () => number, readPhase: () => TestPhase) {
    this.#readRunStartMs = readRunStartMs;
    this.#readPhase = readPhase;
  }

  /** Call it before a stat(). That is also the first step of rm(). */
  onStat(path: string, leadMs: number, { kind, callers }: FileCall): void {
    const stats = leadMs > HARMLESS_LEAD_MS && kind !== 'other' ? this.#statIfEarlier(path) : null;
    if (stats === null) return;
    if (kind === 'stat') {
      this.#read.add(path);
      for (const folder of foldersUpFrom(path)) this.#above.add(folder);
    } else if (isWrittenInTest(callers, this.#readPhase())) this.#removedByTest.add(path);
    else if (stats.isDirectory()) this.#removedFolders.add(path);
  }

  /** Whether a deletion has to be left out. If so, it warns. */
  keeps(path: string, leadMs: number, readCall: () => FileCall): boolean {
    const stats = leadMs > HARMLESS_LEAD_MS && !isDisposable(path) ? this.#statIfEarlier(path) : null;
    if (stats === null) return false;
    const phase = this.#readPhase();
    const isWithin = (paths: Set<string>): boolean => foldersUpFrom(path).some((one) => paths.has(one));
    if (isWithin(this.#removedByTest) || isWrittenInTest(readCall().callers, phase)) return false;
    // Hooks and recursive removals clear away what earlier runs have left, unless code has asked for its age.
    const isTidying = phase.isInHook || stats.isDirectory() || isWithin(this.#removedFolders);
    if (isTidying && !this.#above.has(path) && !isWithin(this.#read)) return false;
    warnOnce(
      `${path} was not deleted, because it is from before this run and skipped time has made it seem old. Point the application at a temporary folder, or delete the file in the test file itself.`,
      'earlier file',
    );
    return true;
  }

  #statIfEarlier(path: string): Stats | null {
    try {
      const stats = realLstatSync(path);
      // A file system that has no birth time reports 0.
      return (stats.birthtimeMs || stats.ctimeMs) < this.#readRunStartMs() ? stats : null;
    } catch {
      // The call reports that error itself.
      return null;
    }
  }
}
