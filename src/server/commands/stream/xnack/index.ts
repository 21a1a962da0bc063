/** XNACK: releases pending entries, so that any consumer can claim them at once. https://redis.io/docs/latest/commands/xnack/ */
import { asCString, type ByteString } from '../../../resp/byte-string.js';
import { NOT_AN_INTEGER, noSuchGroup } from '../../../resp/errors/index.js';
import { parseInteger } from '../../../resp/integer.js';
import { ErrorReply, type Reply } from '../../../resp/reply.js';
import { addInt64, INT64_MAX, type Int64 } from '../../../structures/int64.js';
import type { CommandGroupTable } from '../../command.js';
import type { CommandContext } from '../../context.js';
import { oneKey } from '../../key-specs.js';
import { keywordAt } from '../../keywords.js';
import { parseStreamIds } from '../id-arguments.js';
import { countChange, streamForWrite } from '../stream-lookup.js';

/** How each mode changes the delivery count. */
const MODES = new Map<string, (deliveries: Int64) => Int64>([
  ['silent', (deliveries) => (deliveries > 0 ? (addInt64(deliveries, -1) ?? 0) : 0)],
  ['fail', (deliveries) => deliveries],
  ['fatal', () => INT64_MAX],
]);

interface Options {
  ids: readonly ByteString[];
  retryCount: Int64 | null;
  force: boolean;
}

function runXnack(context: CommandContext, argv: readonly ByteString[]): Reply {
  const stream = streamForWrite(context, argv[1]!);
  if (stream instanceof ErrorReply) return stream;
  const group = stream?.groups.get(argv[2]!);
  if (stream === null || group === undefined) return noSuchGroup(argv[1]!, argv[2]!);
  const mode = MODES.get(keywordAt(argv, 3));
  if (mode === undefined) return new ErrorReply('ERR mode must be SILENT, FAIL, or FATAL');
  const options = parseOptions(argv);
  if (options instanceof ErrorReply) return options;
  const ids = parseStreamIds(options.ids);
  if (ids instanceof ErrorReply) return ids;
  const released = ids.filter(
    (id) => group.pending.has(id) || (options.force && stream.entries.get(id) !== undefined),
  );
  for (const id of released)
    group.release(id, options.retryCount ?? mode(group.pending.get(id)?.deliveries ?? 0));
  countChange(context, released.length);
  if (released.length > 0) context.node.blockedOnKeys.signalReady(context.db.index, argv[1]!);
  return released.length;
}

function parseOptions(argv: readonly ByteString[]): Options | ErrorReply {
  const options: Options = { ids: [], retryCount: null, force: false };
  for (let position = 4; position < argv.length; position++) {
    const word = keywordAt(argv, position);
    const hasValue = position + 1 < argv.length;
    if (word === 'force') {
      options.force = true;
    } else if (word === 'ids' && hasValue) {
      const count = Number(parseInteger(argv[++position]!));
      if (count < 1 || count >= 2 ** 31) return new ErrorReply('ERR numids must be a positive integer');
      if (position + count >= argv.length) return new ErrorReply("ERR number of IDs doesn't match numids");
      options.ids = argv.slice(position + 1, position + 1 + count);
      position += count;
    } else if (word === 'retrycount' && hasValue) {
      options.retryCount = parseInteger(argv[++position]!);
      if (options.retryCount === null) return NOT_AN_INTEGER;
      if (options.retryCount < 0) return new ErrorReply('ERR Invalid RETRYCOUNT value, must be >= 0');
    } else {
      return new ErrorReply(`ERR Unrecognized XNACK option '${asCString(argv[position]!)}'`);
    }
  }
  return options.ids.length === 0 ? new ErrorReply('ERR syntax error, expected IDS keyword') : options;
}

export function loadXnack(): CommandGroupTable {
  return [
    {
      name: 'xnack',
      summary: 'Releases pending entries to their consumer group without acknowledging them.',
      since: { redis: '8.8.0' },
      group: 'stream',
      complexity: 'O(N), N being the number of IDs given.',
      arity: -7,
      flags: ['write', 'fast'],
      aclCategories: ['stream'],
      keySpecs: [oneKey(1, 'RW', 'update')],
      run: runXnack,
    },
  ];
}
