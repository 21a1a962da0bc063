/** Bugs of Valkey that our nodes do not share: what triggers them cannot be compared. */
import { allOf, inValkey, since, until } from '../../src/server/releases/since.js';

/** It ends with a segmentation fault when a library that it loads writes to the log, or registers an empty table. */
export const crashesOnLibraryLog = since({ valkey: '9.1.0' });

/** When a script has called a command with keys of two slots, the server refuses the keys of every later script. */
export const hasStickyCrossSlotBug = since({ valkey: '9.0.0' });

/** Valkey 9.0.3 answers HPERSIST on a key of another type with an array that it never completes. */
export const truncatesHpersist = allOf(inValkey, until({ valkey: '9.1.0' }));

/** After a command that blocked, Valkey 9.0.3 can leave the rest of a pipeline unanswered until more input arrives. */
export const stallsPipelines = allOf(since({ valkey: '9.0.0' }), until({ valkey: '9.1.0' }));
