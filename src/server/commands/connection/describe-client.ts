/** One line of CLIENT LIST, which is also how the log names a client (catClientInfoString of networking.c). */

import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { asCString, type ByteString } from '../../resp/byte-string.js';
import { bulksOf } from '../../resp/long-bytes.js';
import { argumentBytes, clientMemoryOf, outputBytesOf } from '../client-memory.js';
import type { Session } from '../session.js';
import { lacksSubcommandEntries } from '../table-before-70.js';
import { isSubscriber } from './client-type.js';

const POINTER_BYTES = 8;

/** The bytes that the allocator adds to the query buffer, which `qbuf-free` includes. */
const QUERY_ROUNDING = 18;

/** The first descriptor a client gets in a server that has just started. */
const FIRST_CLIENT_FD = 8;

type Field = [name: string, value: string | number];

const hasFieldsOf70 = since('7.0');
const reportsLibrary = since('7.2');
const reportsMore = since({ redis: '7.4', valkey: '8.0' });
const reportsCapabilities = since({ valkey: '8.1' });
const reportsThread = since({ redis: '8.0' });
/** Valkey 8.1 and later keep the transaction state after MULTI or WATCH, so `multi` shows 0, not -1. */
const keepsState = since({ valkey: '8.1' });
/** Since Redis 8.6, `multi-mem` counts only the argument lengths of queued commands. */
const countsLengths = since({ redis: '8.6' });
const reportsPipelines = since({ redis: '8.8.0' });
const reportsTraffic = since({ redis: '8.2', valkey: '8.0' });

const only = (isTold: boolean, field: Field): Field[] => (isTold ? [field] : []);

/** @param argv the client's running command; empty if there is none. */
export function describeClient(
  session: Session,
  version: RedisVersion,
  nowMs: number,
  argv: readonly ByteString[] = [],
): string {
  const isRunning = argv.length > 0;
  const argvBytes = argumentBytes(argv);
  const isShared = session.sharesInput === true;
  const queryBytes = isShared ? 0 : isRunning ? requestLength(argv) : session.queryBytes;
  const output = outputBytesOf(session);
  const { pendingBytes, queryRoom, replyRoom, tracking, transaction, subscriptions } = session;
  const queuedBytes = queuedBytesOf(session, version);
  const isOfQueue = session.lastCommand === 'exec' && isRunning && countsLengths(version);
  const runningBytes = isRunning ? argvBytes - POINTER_BYTES * argv.length : session.argumentBytes;
  const fields: Field[] = [
    ['id', session.id],
    ['addr', session.address],
    ['laddr', session.localAddress],
    ['fd', FIRST_CLIENT_FD + session.id - 1],
    ['name', asCString(session.name)],
    ['age', seconds(nowMs, session.createdAtMs)],
    ['idle', seconds(nowMs, session.lastInteractionMs)],
    ['flags', clientFlagsOf(session)],
    ...only(reportsCapabilities(version), ['capa', capabilitiesOf(session)]),
    ['db', session.dbIndex],
    ['sub', subscriptions?.channels.size ?? 0],
    ['psub', subscriptions?.patterns.size ?? 0],
    ...only(hasFieldsOf70(version), ['ssub', subscriptions?.shardChannels.size ?? 0]),
    [
      'multi',
      transaction?.queue.length ?? (keepsState(version) && session.hasUsedTransactions === true ? 0 : -1),
    ],
    ...only(reportsMore(version), ['watch', session.watchedKeys.size]),
    ['qbuf', queryBytes],
    ['qbuf-free', isShared || queryRoom === 0 ? 0 : Math.max(0, queryRoom + QUERY_ROUNDING - queryBytes)],
    ['argv-mem', isOfQueue ? queuedBytes : runningBytes],
    ...only(hasFieldsOf70(version), ['multi-mem', queuedBytes]),
    ...only(hasFieldsOf70(version), ['rbs', replyRoom]),
    ...only(hasFieldsOf70(version), ['rbp', session.replyPeak]),
    ['obl', session.isReplica ? 0 : Math.min(pendingBytes, replyRoom)],
    ['oll', output.pieces],
    ['omem', output.bytes],
    ...only(reportsPipelines(version), ['omem-shared', 0]),
    ...only(reportsPipelines(version), ['omem-unshared', 0]),
    ['tot-mem', clientMemoryOf(session, version) + argvBytes],
    ['events', pendingBytes > 0 ? 'rw' : 'r'],
    ['cmd', lacksSubcommandEntries(version) ? session.lastCommand.replace(/\|.*/, '') : session.lastCommand],
    ['user', session.user?.name ?? '(superuser)'],
    ['redir', tracking?.redirectTo ?? -1],
    ...only(hasFieldsOf70(version), ['resp', session.protocol]),
  ];
  if (reportsLibrary(version))
    fields.push(['lib-name', asCString(session.libName)], ['lib-ver', asCString(session.libVersion)]);
  if (reportsThread(version)) fields.push(['io-thread', 0]);
  if (reportsTraffic(version)) {
    fields.push(
      ['tot-net-in', session.bytesIn],
      ['tot-net-out', session.bytesOut],
      ['tot-cmds', session.commandCount ?? 0],
    );
  }
  if (reportsPipelines(version)) {
    const { reads = 0, requests = 0 } = session;
    fields.push(
      ['read-events', reads],
      ['avg-pipeline-len-sum', requests],
      ['avg-pipeline-len-cnt', Math.min(reads, requests)],
    );
  }
  return fields.map(([name, value]) => `${name}=${value}`).join(' ');
}

function queuedBytesOf({ transaction }: Session, version: RedisVersion): number {
  if (transaction === null) return 0;
  if (!countsLengths(version)) return transaction.bytes;
  return transaction.queue.reduce((sum, { argv }) => sum - POINTER_BYTES * argv.length, transaction.bytes);
}

/** The capabilities from CLIENT CAPA. */
export function capabilitiesOf({ followsRedirects }: Session): string {
  return followsRedirects === true ? 'r' : '';
}

export function clientFlagsOf(session: Session): string {
  const { tracking } = session;
  let flags = '';
  if (session.isReplica || session.isMonitor) flags += session.isMonitor ? 'O' : 'S';
  if (session.kind === 'master-link') flags += 'M';
  if (isSubscriber(session)) flags += 'P';
  if (session.transaction !== null) flags += 'x';
  if (session.blocked !== null) flags += 'b';
  if (tracking) flags += 't';
  if (tracking?.redirectionBroken) flags += 'R';
  if (tracking?.broadcast) flags += 'B';
  if (session.watchedKeyChanged) flags += 'd';
  if (session.closeAfterReply) flags += 'c';
  if (session.address.startsWith('/')) flags += 'U';
  if (session.readonlyMode) flags += 'r';
  if (session.noEvict) flags += 'e';
  if (session.noTouch) flags += 'T';
  if (session.isImportSource) flags += 'I';
  flags += session.migration?.clientFlag ?? '';
  return flags === '' ? 'N' : flags;
}

/** Like Redis, truncates both times to seconds before subtracting. */
function seconds(nowMs: number, sinceMs: number): number {
  return Math.floor(nowMs / 1000) - Math.floor(sinceMs / 1000);
}

/** The length of a request in RESP. */
export function requestLength(argv: readonly ByteString[]): number {
  return requestLengthOfBulks(bulksOf(argv));
}

/** Like requestLength(), for arguments of which only the lengths need to be known. */
export function requestLengthOfBulks(bulks: readonly { readonly length: number }[]): number {
  let sum = headerLength(bulks.length);
  for (const { length } of bulks) sum += headerLength(length) + length + 2;
  return sum;
}

/** The length of a RESP header: type byte, digits and CRLF. */
function headerLength(count: number): number {
  let length = 4;
  for (let limit = 10; count >= limit; limit *= 10) length++;
  return length;
}
