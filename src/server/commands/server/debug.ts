/**
 * DEBUG, which needs enable-debug-command. Its subcommands are not in the command table.
 * https://redis.io/docs/latest/commands/debug/
 */

import { ownValue } from '../../../base/own-values.js';
import type { RedisVersion } from '../../releases/releases.js';
import { type ReleasePredicate, since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { unknownSubcommandOrArity } from '../../resp/errors/index.js';
import type { Command, CommandHandler } from '../command.js';
import { rewriteConfigWithDefaults } from './config.js';
import { configureReplyBuffers, describeClientEviction } from './debug/buffers.js';
import { clusterSwitchHandler, debugSlotMigration } from './debug/cluster-switches.js';
import { crash } from './debug/crash.js';
import { debugDigest, debugDigestValue, debugSdsLen, describeObject, populate } from './debug/data.js';
import { help } from './debug/help.js';
import {
  allowAllCommandsInScripts,
  changeReplicationId,
  debugError,
  debugLog,
  debugReplicate,
  dropPackets,
  killClusterLink,
  pauseCron,
  replyOkWithoutEffect,
  restart,
  setActiveExpire,
  setPackedThreshold,
  skipChecksums,
  sleep,
  testGlob,
} from './debug/process.js';
import { protocolValue } from './debug/protocol-values.js';
import { loadAof, reload } from './debug/reload.js';
import {
  describeDatabaseTables,
  describeListpack,
  describeQuicklist,
  describeTableOfKey,
  structSizes,
} from './debug/tables.js';

const countsAsBefore72 = until('7.2');

interface DebugSubcommand {
  /** The releases that have the subcommand; all if absent. */
  readonly holds?: ReleasePredicate;
  /** The allowed argument counts, including DEBUG and the subcommand; null for any. */
  readonly counts: readonly number[] | null;
  readonly counts70?: readonly number[];
  readonly atLeast?: number;
  readonly run: CommandHandler;
}

const ANY: null = null;

const SUBCOMMANDS: Readonly<Partial<Record<string, DebugSubcommand>>> = {
  help: { counts: [2], run: help },
  segfault: { counts: ANY, run: crash },
  panic: { counts: ANY, run: crash },
  oom: { counts: ANY, run: crash },
  assert: { counts: ANY, run: crash },
  restart: { counts: ANY, run: restart },
  'crash-and-recover': { counts: ANY, run: restart },
  reload: { counts: ANY, run: reload },
  loadaof: { counts: ANY, run: loadAof },
  log: { counts: [3], run: debugLog },
  leak: { counts: [3], run: replyOkWithoutEffect },
  error: { counts: [3], run: debugError },
  object: { counts: [3], run: describeObject },
  sdslen: { counts: [3], run: debugSdsLen },
  populate: { counts: [3, 4, 5], run: populate },
  digest: { counts: [2], run: debugDigest },
  'digest-value': { counts: ANY, run: debugDigestValue },
  protocol: { counts: [3], run: protocolValue },
  sleep: { counts: [3], run: sleep },
  'set-active-expire': { counts: [3], run: setActiveExpire },
  'quicklist-packed-threshold': { counts: [3], run: setPackedThreshold },
  'set-skip-checksum-validation': { counts: [3], run: skipChecksums },
  'set-disable-deny-scripts': { counts: [3], run: allowAllCommandsInScripts },
  replicate: { counts: ANY, atLeast: 3, run: debugReplicate },
  structsize: { counts: [2], run: structSizes },
  htstats: { counts: ANY, atLeast: 3, counts70: [3], run: describeDatabaseTables },
  'htstats-key': { counts: ANY, atLeast: 3, counts70: [3], run: describeTableOfKey },
  listpack: { counts: [3], run: describeListpack },
  quicklist: { counts: [3, 4], run: describeQuicklist },
  'stringmatch-test': { counts: [2], run: testGlob },
  'config-rewrite-force-all': { counts: [2], run: rewriteConfigWithDefaults },
  'client-eviction': { counts: [2], run: describeClientEviction },
  replybuffer: { counts: [4], run: configureReplyBuffers },
  'aof-flush-sleep': { counts: [3], run: replyOkWithoutEffect },
  'change-repl-id': { counts: [2], run: changeReplicationId },
  'pause-cron': { counts: [3], run: pauseCron },
  'drop-cluster-packet-filter': { counts: [3], run: dropPackets },
  'close-cluster-link-on-packet-drop': {
    counts: [3],
    holds: since({ valkey: '8.0.0' }),
    run: clusterSwitchHandler('closesLinkOnDrop'),
  },
  'disable-cluster-random-ping': {
    counts: [3],
    holds: since({ valkey: '8.1.0' }),
    run: clusterSwitchHandler('skipsRandomPings'),
  },
  'disable-cluster-reconnection': {
    counts: [3],
    holds: since({ valkey: '9.0.0' }),
    run: clusterSwitchHandler('skipsReconnects'),
  },
  slotmigration: { counts: [4], holds: since({ valkey: '9.0.0' }), run: debugSlotMigration },
  clusterlink: { counts: [5], run: killClusterLink },
  'dict-resizing': {
    counts: [3],
    holds: since({ redis: '7.4.0', valkey: '8.0.0' }),
    run: replyOkWithoutEffect,
  },
  'client-enforce-reply-list': { counts: [3], holds: since({ valkey: '8.1.0' }), run: replyOkWithoutEffect },
  'hashtable-can-abort-shrink': { counts: [3], holds: since({ valkey: '9.1.0' }), run: replyOkWithoutEffect },
  'reply-copy-avoidance': { counts: [3], holds: since({ redis: '8.6.0' }), run: replyOkWithoutEffect },
};

export const debug = {
  name: 'debug',
  summary: 'A container for commands that look into the server or break it on purpose.',
  since: '1.0.0',
  group: 'server',
  complexity: 'Depends on subcommand.',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale', 'protected'],
  isSystemCommand: true,
  run(context, argv) {
    const found = find(argv, context.node.version);
    return found === null ? unknownSubcommandOrArity(argv[0]!, argv[1]!) : found.run(context, argv);
  },
} as const satisfies Command;

function find(argv: readonly ByteString[], version: RedisVersion): DebugSubcommand | null {
  const name = toLowerAscii(asCString(argv[1]!));
  const found = ownValue(SUBCOMMANDS, name);
  if (found === undefined || argv.length < (found.atLeast ?? 0)) return null;
  if (found.holds?.(version) === false) return null;
  const counts = countsAsBefore72(version) ? (found.counts70 ?? found.counts) : found.counts;
  if (counts?.includes(argv.length) === false) return null;
  const needsKill = name === 'clusterlink' && toLowerAscii(asCString(argv[2]!)) !== 'kill';
  return needsKill ? null : found;
}
