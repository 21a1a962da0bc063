/** The journal that the launcher and all members of its tree share. */
import { openSync } from 'node:fs';
import { join } from 'node:path';
import { JournalFile } from '../../kit/processes/journal.js';
import type { Entry } from './protocol.js';

export class Journal extends JournalFile<Entry> {
  constructor(folder: string) {
    super(openSync(join(folder, 'journal'), 'a+', 0o600));
  }
}
