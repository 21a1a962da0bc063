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
  const add = (
    type: 'large-request' | 'large-reply',
    value: number,
    threshold: number,
    most: number,
  ): void => {
    if (threshold < 0 || value < threshold || most === 0) return;
    const entry = {
      atMs: node.clock.nowMs(),
      value,
      argv: loggedArguments(node, command, argv),
      address: session.address,
      clientName: session.name,
    };
    logs[type].add(entry, most);
  };
  const largest = values['commandlog-request-larger-than'];
  add('large-request', requestLength(argv), largest, values['commandlog-large-request-max-len']);
  const largestReply = values['commandlog-reply-larger-than'];
  add('large-reply', replyBytes, largestReply, values['commandlog-large-reply-max-len']);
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
