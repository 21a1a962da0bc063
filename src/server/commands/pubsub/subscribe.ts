/**
 * SUBSCRIBE, PSUBSCRIBE, SSUBSCRIBE and their UNSUBSCRIBE forms. Each channel or pattern gets its own confirmation.
 * https://redis.io/docs/latest/develop/interact/pubsub/
 */
import { since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { notForDenyBlocking } from '../../resp/errors/index.js';
import { PushReply, PushSequence, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { allKeys } from '../key-specs.js';
import type { SubscriptionKind } from '../push-apis.js';
import type { Session } from '../session.js';

export const subscribeCommands = [
  {
    name: 'subscribe',
    summary: 'Subscribes to channels.',
    since: '2.0.0',
    group: 'pubsub',
    complexity: 'O(N) where N is the number of channels to subscribe to.',
    arity: -2,
    flags: ['pubsub', 'noscript', 'loading', 'stale', 'sentinel'],
    variants: [
      [since({ redis: '8.2' }), { flags: ['pubsub', 'noscript', 'loading', 'stale', 'sentinel', 'denyoom'] }],
    ],
    run: (context, argv) => subscribe(context, argv, 'channel'),
  },
  {
    name: 'unsubscribe',
    summary: 'Unsubscribes from some channels, or from all.',
    since: '2.0.0',
    group: 'pubsub',
    complexity: 'O(N) where N is the number of channels to unsubscribe.',
    arity: -1,
    flags: ['pubsub', 'noscript', 'loading', 'stale', 'sentinel'],
    run: (context, argv) => unsubscribe(context, argv, 'channel'),
    variants: [
      [
        until('7.2'),
        { complexity: 'O(N) where N is the number of clients already subscribed to a channel.' },
      ],
    ],
  },
  {
    name: 'psubscribe',
    summary: 'Subscribes to all channels whose names match a pattern.',
    since: '2.0.0',
    group: 'pubsub',
    complexity: 'O(N) where N is the number of patterns to subscribe to.',
    arity: -2,
    flags: ['pubsub', 'noscript', 'loading', 'stale', 'sentinel'],
    run: (context, argv) => subscribe(context, argv, 'pattern'),
    variants: [
      [since({ redis: '8.2' }), { flags: ['pubsub', 'noscript', 'loading', 'stale', 'sentinel', 'denyoom'] }],
      [
        until('7.2'),
        { complexity: 'O(N) where N is the number of patterns the client is already subscribed to.' },
      ],
    ],
  },
  {
    name: 'punsubscribe',
    summary: 'Unsubscribes from the channels of some patterns, or of all.',
    since: '2.0.0',
    group: 'pubsub',
    complexity: 'O(N) where N is the number of patterns to unsubscribe.',
    arity: -1,
    flags: ['pubsub', 'noscript', 'loading', 'stale', 'sentinel'],
    run: (context, argv) => unsubscribe(context, argv, 'pattern'),
    variants: [
      [
        until('7.2'),
        {
          complexity:
            'O(N+M) where N is the number of patterns the client is already subscribed and M is the number of total patterns subscribed in the system (by any client).',
        },
      ],
    ],
  },
  {
    name: 'ssubscribe',
    summary: 'Subscribes to channels of this shard.',
    since: '7.0.0',
    group: 'pubsub',
    complexity: 'O(N) where N is the number of shard channels to subscribe to.',
    arity: -2,
    flags: ['pubsub', 'noscript', 'loading', 'stale'],
    variants: [[since({ redis: '8.2' }), { flags: ['pubsub', 'noscript', 'loading', 'stale', 'denyoom'] }]],
    keySpecs: [allKeys(1, 'not_key')],
    channelPositions: everyArgument,
    run: (context, argv) => subscribe(context, argv, 'shard-channel'),
  },
  {
    name: 'sunsubscribe',
    summary: 'Unsubscribes from some channels of this shard, or from all.',
    since: '7.0.0',
    group: 'pubsub',
    complexity: 'O(N) where N is the number of shard channels to unsubscribe.',
    arity: -1,
    flags: ['pubsub', 'noscript', 'loading', 'stale'],
    keySpecs: [allKeys(1, 'not_key')],
    channelPositions: everyArgument,
    run: (context, argv) => unsubscribe(context, argv, 'shard-channel'),
    variants: [
      [
        until('7.2'),
        { complexity: 'O(N) where N is the number of clients already subscribed to a shard channel.' },
      ],
      // Since Redis 8.6, SUNSUBSCRIBE is not routed by slot.
      [since({ redis: '8.6' }), { channelPositions: () => [] }],
    ],
  },
] as const satisfies readonly Command[];

/** The first element of each confirmation message. */
const CONFIRMATIONS = {
  channel: { subscribed: 'subscribe', unsubscribed: 'unsubscribe' },
  pattern: { subscribed: 'psubscribe', unsubscribed: 'punsubscribe' },
  'shard-channel': { subscribed: 'ssubscribe', unsubscribed: 'sunsubscribe' },
} as const satisfies Record<SubscriptionKind, object>;

function subscribe(
  { node, session, command }: CommandContext,
  argv: readonly ByteString[],
  kind: SubscriptionKind,
): Reply {
  // SSUBSCRIBE is refused in MULTI, where each command must have one reply. SUBSCRIBE and PSUBSCRIBE stay allowed for
  // compatibility.
  if (kind === 'shard-channel' && session.transaction !== null)
    return notForDenyBlocking(command.fullName.toUpperCase());
  return new PushSequence(
    argv.slice(1).map((name) => {
      node.pubSub.subscribe(session, kind, name);
      return confirmation(session, kind, 'subscribed', name);
    }),
  );
}

function unsubscribe(
  { node, session }: CommandContext,
  argv: readonly ByteString[],
  kind: SubscriptionKind,
): Reply {
  const names = argv.length > 1 ? argv.slice(1) : namesOf(session, kind);
  // Unsubscribing without any subscription is confirmed too.
  if (names.length === 0) return new PushSequence([confirmation(session, kind, 'unsubscribed', null)]);
  return new PushSequence(
    names.map((name) => {
      node.pubSub.unsubscribe(session, kind, name);
      return confirmation(session, kind, 'unsubscribed', name);
    }),
  );
}

function namesOf({ subscriptions }: Session, kind: SubscriptionKind): readonly ByteString[] {
  if (!subscriptions) return [];
  const { channels, patterns, shardChannels } = subscriptions;
  return [...(kind === 'channel' ? channels : kind === 'pattern' ? patterns : shardChannels)];
}

/** Builds a confirmation. Its count covers channels and patterns together, or shard channels alone. */
function confirmation(
  { subscriptions }: Session,
  kind: SubscriptionKind,
  what: 'subscribed' | 'unsubscribed',
  name: ByteString | null,
): PushReply {
  let remaining = 0;
  if (subscriptions) {
    const { channels, patterns, shardChannels } = subscriptions;
    remaining = kind === 'shard-channel' ? shardChannels.size : channels.size + patterns.size;
  }
  return new PushReply([CONFIRMATIONS[kind][what], name, remaining]);
}

function everyArgument(argv: readonly ByteString[]): readonly number[] {
  return argv.slice(1).map((_, index) => index + 1);
}
