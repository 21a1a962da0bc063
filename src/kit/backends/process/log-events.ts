/** Events of clusters and Sentinels that are read from the logs of real servers. */
import type { ClusterEvent } from '../../../server/cluster/events.js';
import type { NodeEvent } from '../../../server/node/node-host.js';

const ID = '([0-9a-f]{40})(?: \\([^)]*\\))?';
/** Patterns of log lines, each with the event that it stands for. They match both Redis 7 and Valkey. */
const LINES: readonly (readonly [RegExp, (groups: readonly string[]) => ClusterEvent])[] = [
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

/** Parses a log line without its timestamp. Returns null if the line reports no cluster event. */
export function eventOfLog(text: string): ClusterEvent | null {
  for (const [pattern, eventOf] of LINES) {
    const match = pattern.exec(text);
    if (match !== null) return eventOf(match.slice(1));
  }
  return null;
}

/** Parses an event from a Sentinel's log, such as `+sdown master mymaster 127.0.0.1 7000`. */
export function eventOfSentinelLog(line: string): NodeEvent | null {
  const [, event, text = ''] = /^([+-][a-z-]+) (.*)$/.exec(line) ?? [];
  return event === undefined ? null : { kind: 'sentinel', event, text };
}
