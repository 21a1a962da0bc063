// Directives of RDB files, the append only file, and where files are.
import { inValkey, since } from '../../releases/since.js';
import { directiveTable, withReleaseVariants } from '../directive.js';
import { directory, savePoints } from '../list-directives.js';
import { INT_MAX, INT_MIN, integerDirective, LONG_MAX, memoryDirective } from '../number-directives.js';
import { enumDirective, stringDirective, yesNo } from '../scalar-directives.js';
import { validateAofDirectory, validateAofFile, validateDbFile } from '../validators.js';

const MB = 1024 * 1024;

const SAVE_POINTS = [
  { seconds: 3600, changes: 1 },
  { seconds: 300, changes: 100 },
  { seconds: 60, changes: 10000 },
];

export const PERSISTENCE_DIRECTIVES = directiveTable({
  dir: directory('/data', { protected: true, denyLoading: true, volatile: true }),
  save: withReleaseVariants(savePoints(SAVE_POINTS), [inValkey, savePoints(SAVE_POINTS, true)]),
  dbfilename: stringDirective('dump.rdb', { protected: true, emptyIsValue: true, validate: validateDbFile }),
  rdbchecksum: yesNo(true, { immutable: true }),
  rdbcompression: yesNo(true),
  'rdb-del-sync-files': yesNo(false),
  'rdb-save-incremental-fsync': yesNo(true),
  'rdb-key-save-delay': integerDirective(0, INT_MIN, INT_MAX, { hidden: since('7.0') }),
  'key-load-delay': integerDirective(0, INT_MIN, INT_MAX, { hidden: since('7.0') }),
  'loading-process-events-interval-bytes': withReleaseVariants(
    integerDirective(2 * MB, 1024, INT_MAX, { hidden: true }),
    [since({ redis: '8.0' }), integerDirective(MB / 2, 1024, INT_MAX, { hidden: true })],
  ),
  'stop-writes-on-bgsave-error': yesNo(true),

  appendonly: yesNo(false, { denyLoading: true }),
  appendfilename: stringDirective('appendonly.aof', {
    immutable: true,
    emptyIsValue: true,
    validate: validateAofFile,
  }),
  appenddirname: stringDirective('appendonlydir', {
    immutable: true,
    emptyIsValue: true,
    validate: validateAofDirectory,
    since: '7.0',
  }),
  appendfsync: enumDirective(['everysec', 'always', 'no'], 'everysec'),
  'no-appendfsync-on-rewrite': yesNo(false),
  'auto-aof-rewrite-percentage': integerDirective(100, 0, INT_MAX),
  'auto-aof-rewrite-min-size': memoryDirective(64 * MB, 0, LONG_MAX),
  'aof-load-truncated': yesNo(true),
  'aof-load-corrupt-tail-max-size': integerDirective(0, 0, LONG_MAX, { since: { redis: '8.4' } }),
  'rdb-version-check': enumDirective(['strict', 'relaxed'], 'strict', { since: { valkey: '8.1' } }),
  'aof-use-rdb-preamble': yesNo(true),
  'aof-timestamp-enabled': yesNo(false, { since: '7.0' }),
  'aof-rewrite-incremental-fsync': yesNo(true),
  'aof-disable-auto-gc': yesNo(false, { hidden: since('7.2'), since: '7.0' }),
});
