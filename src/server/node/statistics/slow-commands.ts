/**
 * Adds commands that reach slowlog-log-slower-than to SLOWLOG, with secrets redacted
 * (slowlogPushCurrentCommand and redactClientCommandArgument).
 */
import { requestLength } from '../../commands/connection/describe-client.js';
import type { NodeContext } from '../../commands/context.js';
import type { KnownCommand } from '../../commands/known-command.js';
import type { SlowLog } from '../../commands/server/slow-log.js';
import type { Session } from '../../commands/session.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { REDACTED, withoutSecrets } from './secrets.js';

/** @param durationUs the duration in virtual time. Only commands that block the node, such as DEBUG SLEEP, take any. */
export function logSlowCommand(
  log: SlowLog,
  node: NodeContext,
  session: Session,
  command: KnownCommand,
  argv: readonly ByteString[],
  durationUs: number,
): void {
  const thresholdUs = node.config.values['slowlog-log-slower-than'];
  if (thresholdUs < 0 || durationUs < thresholdUs || command.flags.has('skip_slowlog')) return;
  if (node.config.values['slowlog-max-len'] === 0 && isOffAtLengthZero(node.version)) return;
  log.add(
    {
      atMs: node.clock.nowMs(),
      value: durationUs,
      argv: loggedArguments(node, command, argv),
      address: session.kind === 'script' ? '' : session.address,
      clientName: session.name,
    },
    node.config.values['slowlog-max-len'],
    node.config.values['slowlog-entry-max-argc'],
    node.config.values['slowlog-entry-max-string-len'],
  );
  const counters = node.stats.commands.get(command.fullName);
  if (counters === undefined || !countsSlowCalls(node.version)) return;
  const { count = 0, sumMs = 0, maxMs = 0 } = counters.slow ?? {};
  const ms = durationUs / 1000;
  counters.slow = { count: count + 1, sumMs: sumMs + ms, maxMs: Math.max(maxMs, ms) };
}

/** With slowlog-max-len 0, nothing is logged. Older releases make an entry and drop it, which uses up an id. */
const isOffAtLengthZero = since({ redis: '7.4.0', valkey: '8.0.0' });
const countsSlowCalls = since({ redis: '8.8.0' });

/** Since Valkey 8.1 there are logs of large requests and replies. */
const logsSizes = since({ valkey: '8.1' });

/** Feeds COMMANDLOG with the bytes of a command's request and reply. */
export function logLargeCommand(
  logs: Readonly<Record<'large-request' | 'large-reply', SlowLog>>,
  node: NodeContext,
  session: Session,
  command: KnownCommand,
  argv: readonly ByteString[],
  replyBytes: number,
): void {
  if (!logsSizes(node.version) || command.flags.has('skip_slowlog')) return;
  const { values } = node.config;
  const requestBytes = requestLength(argv);
  const isLargeRequest = reaches(requestBytes, values['commandlog-request-larger-than']);
  const isLargeReply = reaches(replyBytes, values['commandlog-reply-larger-than']);
  if (!isLargeRequest && !isLargeReply) return;
  const entry = {
    atMs: node.clock.nowMs(),
    argv: loggedArguments(node, command, argv),
    address: session.address,
    clientName: session.name,
  };
  const [mostRequests, mostReplies] = [
    values['commandlog-large-request-max-len'],
    values['commandlog-large-reply-max-len'],
  ];
  if (isLargeRequest && mostRequests !== 0)
    logs['large-request'].add({ ...entry, value: requestBytes }, mostRequests);
  if (isLargeReply && mostReplies !== 0)
    logs['large-reply'].add({ ...entry, value: replyBytes }, mostReplies);
}

/** A negative threshold turns its log off. */
function reaches(value: number, threshold: number): boolean {
  return threshold >= 0 && value >= threshold;
}

/** Redacts credentials with withoutSecrets(), or in CONFIG SET the values of sensitive directives. */
function loggedArguments(
  { config }: NodeContext,
  command: KnownCommand,
  argv: readonly ByteString[],
): readonly ByteString[] {
  if (command.fullName !== 'config|set') return withoutSecrets(command, argv);
  return argv.map((argument, index) =>
    index >= 3 && index % 2 === 1 && config.isSensitive(argv[index - 1]!) ? REDACTED : argument,
  );
}
