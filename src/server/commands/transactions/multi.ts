/** MULTI, EXEC and DISCARD (multi.c). Dispatch queues what comes between them. https://redis.io/docs/latest/commands/multi/ https://redis.io/docs/latest/commands/exec/ */

import type { RedisVersion } from '../../releases/releases.js';
import { inValkey, since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  DISCARD_WITHOUT_MULTI,
  EXEC_ABORT,
  EXEC_WITHOUT_MULTI,
  NESTED_MULTI,
  noPermissionAtExec,
} from '../../resp/errors/index.js';
import { NO_REPLY, NULL_ARRAY, OK, RawReply, type Reply } from '../../resp/reply.js';
import { encodeReply } from '../../resp/reply-encoder.js';
import { denialOf } from '../acl/permission.js';
import { logDenial } from '../acl/refusals.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import type { QueuedCommand } from '../session.js';

/** Since Redis 8.4, EXEC does not check the key permissions of queued commands again. */
const looksAtKeysOnce = since({ redis: '8.4.0' });

export const multi = {
  name: 'multi',
  summary: 'Begins a transaction: the commands that follow are queued.',
  since: '1.2.0',
  group: 'transactions',
  complexity: 'O(1)',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  variants: [[inValkey, { flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy', 'no_multi'] }]],
  aclCategories: ['transaction'],
  run({ session }) {
    if (session.transaction !== null) return NESTED_MULTI;
    session.transaction = { queue: [], aborted: false, bytes: 0 };
    session.hasUsedTransactions = true;
    return OK;
  },
} as const satisfies Command;

export const exec = {
  name: 'exec',
  summary: 'Runs the queued commands of a transaction.',
  since: '1.2.0',
  group: 'transactions',
  complexity: 'Depends on commands in the transaction',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'skip_slowlog'],
  aclCategories: ['transaction'],
  run: runQueue,
} as const satisfies Command;

export const discard = {
  name: 'discard',
  summary: 'Drops a transaction with all that was queued.',
  since: '2.0.0',
  group: 'transactions',
  complexity: 'O(N), when N is the number of queued commands',
  arity: 1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  aclCategories: ['transaction'],
  run(context) {
    if (context.session.transaction === null) return DISCARD_WITHOUT_MULTI;
    discardTransaction(context);
    return OK;
  },
} as const satisfies Command;

/** Ends the transaction, if there is one, and forgets the watched keys. */
export function discardTransaction({ node, session }: CommandContext): void {
  session.transaction = null;
  session.watchedKeyChanged = false;
  node.keyspace.unwatchAll(session);
}

function runQueue(context: CommandContext, argv: readonly ByteString[]): Reply {
  const { node, session } = context;
  const { transaction } = session;
  if (transaction === null) return EXEC_WITHOUT_MULTI;
  const isAborted = transaction.aborted;
  const hasChanged = session.watchedKeyChanged || node.keyspace.hasExpiredWatchedKey(session);
  if (isAborted || hasChanged) {
    discardTransaction(context);
    return isAborted ? EXEC_ABORT : NULL_ARRAY;
  }
  // The transaction's own changes must not trigger its WATCH.
  node.keyspace.unwatchAll(session);
  // The session stays in MULTI while the queue runs, so blocking commands know not to block.
  return runFrom(context, argv, transaction.queue, []);
}

/** Runs the rest of the queue, after the commands whose replies are in `before`. */
function runFrom(
  context: CommandContext,
  argv: readonly ByteString[],
  queue: readonly QueuedCommand[],
  before: readonly Reply[],
): Reply {
  const { node, session } = context;
  let replies = [...before];
  while (replies.length < queue.length) {
    const { protocol, blocked } = session;
    const reply = runQueued(context, queue[replies.length] as QueuedCommand, argv);
    // A slow script has yielded. The rest of the queue runs when it finishes.
    if (reply === NO_REPLY && session.blocked?.kind === 'script' && session.blocked !== blocked) {
      session.blocked.proceed = (late) => runFrom(context, argv, queue, [...replies, late]);
      return NO_REPLY;
    }
    // HELLO changed the protocol, so the earlier replies are encoded in the old one.
    if (session.protocol !== protocol)
      replies = replies.map((earlier) => written(earlier, protocol, node.version));
    replies.push(reply);
  }
  discardTransaction(context);
  return replies;
}

/** Runs a queued command after checking its ACL permissions again, as they may have changed since it was queued. */
function runQueued(context: CommandContext, queued: QueuedCommand, sent: readonly ByteString[]): Reply {
  const { node, session } = context;
  const { command, argv } = queued;
  const denial = denialOf(session, command, argv, node.keyspace.databases.length);
  if (denial === null || (denial.reason === 'key' && looksAtKeysOnce(node.version)))
    return context.call(queued);
  logDenial(node, session, command, argv, { ...denial, context: 'multi', sent });
  return context.countError(noPermissionAtExec(denial.reason));
}

function written(reply: Reply, protocol: 2 | 3, version: RedisVersion): Reply {
  return new RawReply(encodeReply(reply, protocol, version));
}
