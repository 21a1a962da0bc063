/** What real servers tell of their cluster in their logs alone. */
import type { ClusterEvent } from '../../cluster/events.js';

type Words = readonly string[];

const ID = '([0-9a-f]{40})(?: \\([^)]*\\))?';
/** In the words of Redis 7 and of Valkey. */
const LINES: readonly (readonly [RegExp, (words: Words) => ClusterEvent])[] = [
  [
    new RegExp(`^Marking node ${ID} as failing \\(quorum reached\\)`),
    ([node = '']) => ({ kind: 'fail', node, by: 'quorum', from: '' }),
  ],
  [
    new RegExp(`^FAIL message received from ${ID} about ${ID}`),
    ([from = '', node = '']) => ({ kind: 'fail', node, by: 'message', from }),
  ],
  [
    /^Start of election delayed for (\d+) milliseconds \(rank #(\d+), offset (\d+)/,
    ([delayMs, rank, offset]) => ({
      kind: 'election-scheduled',
      delayMs: Number(delayMs),
      rank: Number(rank),
      offset: Number(offset),
    }),
  ],
  [
    new RegExp(`^Failover auth granted to ${ID} for epoch (\\d+)`),
    ([to = '', epoch]) => ({ kind: 'vote-granted', to, epoch: Number(epoch) }),
  ],
];

/** @param text of a line, without its time. @returns null when it is about nothing of that kind. */
export function eventOfLog(text: string): ClusterEvent | null {
  for (const [pattern, eventOf] of LINES) {
    const match = pattern.exec(text);
    if (match !== null) return eventOf(match.slice(1));
  }
  return null;
}
