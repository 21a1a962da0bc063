/** Commands that wait for a sorted set to have members: BZPOPMIN, BZPOPMAX, BZMPOP. https://redis.io/docs/latest/commands/bzpopmin/ */
import { until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { DoubleReply, ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { keysByCount } from '../key-specs.js';
import { runBlockingMultiPop, runBlockingPop } from '../multi-pop.js';
import { popMembers, type ScoreEnd, zsetMultiPop, zsetPopCommandName } from './pop.js';
import { sortedSetForWrite } from './sorted-set-lookup.js';

function blockingPop(context: CommandContext, argv: readonly ByteString[], end: ScoreEnd): Reply {
  return runBlockingPop(context, argv, 'zset', (key) => {
    const set = sortedSetForWrite(context, key);
    if (set === null || set instanceof ErrorReply) return set;
    const [entry] = popMembers(context, key, set, end, 1);
    context.propagateAs([zsetPopCommandName(end), key]);
    return [key, entry!.member, new DoubleReply(entry!.score)];
  });
}

export const bzpopmin = {
  name: 'bzpopmin',
  summary:
    'Pops the member with the lowest score from the first sorted set that exists, or blocks until there is one.',
  since: '5.0.0',
  group: 'sorted-set',
  complexity: 'O(log(N)), N being the number of members of the sorted set.',
  arity: -3,
  flags: ['write', 'blocking', 'fast'],
  aclCategories: ['sortedset'],
  keySpecs: [
    {
      flags: ['RW', 'access', 'delete'],
      beginSearch: { index: 1 },
      findKeys: { lastKey: -2, step: 1, limit: 0 },
    },
  ],
  history: [['6.0.0', '`timeout` may have a fraction.']],
  variants: [[until('7.2'), { flags: ['write', 'noscript', 'blocking', 'fast'] }]],
  run: (context, argv) => blockingPop(context, argv, 'min'),
} as const satisfies Command;

export const bzpopmax = {
  ...bzpopmin,
  name: 'bzpopmax',
  summary:
    'Pops the member with the greatest score from the first sorted set that exists, or blocks until there is one.',
  run: (context, argv) => blockingPop(context, argv, 'max'),
} as const satisfies Command;

export const bzmpop = {
  name: 'bzmpop',
  summary: 'Pops members from the first of several sorted sets that exists, or blocks until there is one.',
  since: '7.0.0',
  group: 'sorted-set',
  complexity:
    'O(K) + O(M*log(N)), K being the number of keys given, N the number of members of the sorted set and M the number of members taken.',
  arity: -5,
  flags: ['write', 'blocking', 'movablekeys'],
  aclCategories: ['sortedset'],
  keySpecs: [keysByCount(2, 'RW', 'access', 'delete')],
  run: (context, argv) => runBlockingMultiPop(context, argv, zsetMultiPop),
} as const satisfies Command;
