/**
 * The table of the notes on a failed test. Each row makes a mistake, checks the note, and passes with each
 * remedy. Its near misses fail without a note. The rows that need a new process are in notes.package.test.ts.
 */
import { beforeEach, vi } from 'vitest';
import { describeNotes } from './note-table.js';
import {
  BATCHES,
  LIKELY_CAUSES,
  LOST_DATA,
  LOST_DATA_OF_BLOCK,
  REDIRECTS,
  RESTARTS,
} from './notes-on-nodes.js';
import { OTHER_PROGRAMS } from './notes-on-programs.js';
import { VIRTUAL_TIME } from './notes-on-time.js';

// The mistakes also cause warnings, which have tests of their own.
beforeEach(() => void vi.spyOn(process, 'emitWarning').mockReturnValue());

describeNotes([
  ...LIKELY_CAUSES,
  ...BATCHES,
  ...RESTARTS,
  LOST_DATA,
  LOST_DATA_OF_BLOCK,
  ...REDIRECTS,
  ...VIRTUAL_TIME,
  ...OTHER_PROGRAMS,
]);
