/** The append-only file through which the launcher and all processes of a run share their state. */
import { openSync } from 'node:fs';
import { join } from 'node:path';
import { JournalFile } from '../../kit/processes/journal.js';
import type { RunJournalEntry } from './protocol.js';

export class Journal extends JournalFile<RunJournalEntry> {
  readonly path: string;

  constructor(folder: string) {
    const path = join(folder, 'journal');
    super(openSync(path, 'a+', 0o600));
    this.path = path;
  }
}
