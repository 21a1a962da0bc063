/** The temporary file with the journal of a test file and its descendants. It also carries their warnings to the test file. */
import { constants, existsSync, fstatSync, openSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { withRealFiles } from '../../runtime/real-files.js';
import { createTemporaryFolder } from '../../runtime/temporary-folders.js';
import { warningListeners, warnOnce } from '../../runtime/warn-once.js';
import { JournalFile } from './journal.js';
import type { SharedJournalEntry } from './journal-protocol.js';

type Entry =
  | SharedJournalEntry
  | { readonly kind: 'warning'; readonly message: string; readonly topic: string; readonly stderr: string };

export class TestFileJournal extends JournalFile<Entry> {
  readonly path: string;

  private constructor(path: string, flags: string | number) {
    super(openSync(path, flags, 0o600));
    this.path = path;
  }

  /**
   * Creates the journal of a test file.
   * @returns null if no temporary folder is writable. Child processes then get no updates after their start.
   */
  static create(): TestFileJournal | null {
    const journal = orNull(() => new TestFileJournal(join(createTemporaryFolder(), 'journal'), 'a+'));
    journal?.onEntry((entry) => {
      // Print a child's warning here too, unless the child writes to the same stderr as this process. The
      // test may capture the child's stderr and never show it.
      if (entry.kind === 'warning' && entry.stderr !== identityOfStderr())
        warnOnce(`In a child process: ${entry.message}`, entry.topic);
    });
    return journal;
  }

  /** Opens the journal of a test file from a descendant. Returns null if the file's tests have ended. */
  static open(path: string): TestFileJournal | null {
    const journal = orNull(() => new TestFileJournal(path, constants.O_RDWR | constants.O_APPEND));
    if (journal !== null) warningListeners.add(journal.#forward);
    return journal;
  }

  readonly #forward = (message: string, topic: string): void =>
    this.append({ kind: 'warning', message, topic, stderr: identityOfStderr() });

  /** Stops passing the warnings of this thread on. */
  keepWarnings(): void {
    warningListeners.delete(this.#forward);
  }

  get isRemoved(): boolean {
    return !existsSync(this.path);
  }

  remove(): void {
    this.close();
    // The removal can fail on Windows, while a running child process has the file open.
    orNull(() => rmSync(dirname(this.path), { recursive: true, force: true }));
  }
}

function identityOfStderr(): string {
  const stats = orNull(() => fstatSync(2));
  return stats === null ? '' : `${stats.dev}:${stats.ino}`;
}

function orNull<Result>(useFiles: () => Result): Result | null {
  try {
    return withRealFiles(useFiles);
  } catch {
    return null;
  }
}
