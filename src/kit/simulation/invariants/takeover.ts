/**
 * Checks the deadline of invariant L4: a master that dies in a healthy cluster is replaced in time. The
 * others suspect it after one and a half node timeouts (half of one until the next ping), and the reports of
 * a majority take at most another half. Then comes the delay of the election: half a second, up to another
 * half at random, and a second for each rank.
 */

import type { TestNode } from '../../components/nodes/test-node.js';
import { type MonitoredCluster, quorumOf, requireClusterState } from './invariant.js';

const ELECTION_DELAY_MS = 1000;
const RANK_DELAY_MS = 1000;
/**
 * The tolerance for two rounds of vote messages, a few cron intervals, and gossip's rounding to whole
 * seconds.
 */
const SLACK_MS = 1000;
/** How many elections a failover may need. Two replicas may ask at the same moment and split the votes. */
const MAX_ELECTIONS = 3;

/**
 * The masters that can be killed and replaced: they have replicas, and the other masters still form a
 * majority.
 */
export function replaceableMasters({ cluster }: MonitoredCluster): TestNode[] {
  const masters = cluster.masters.filter((node) => requireClusterState(node).myself.slots.count > 0);
  if (masters.length - 1 < quorumOf(masters.length)) return [];
  return masters.filter((node) => node.replicas.length > 0);
}

/** Kills a master and checks that a replica replaces it in time. */
export async function checkTakeover(
  { cluster, nodeTimeoutMs, nowMs, report }: MonitoredCluster,
  master: TestNode,
  runUntil: (condition: () => boolean, limitMs: number) => Promise<boolean>,
): Promise<void> {
  const names = master.replicas.map(({ name }) => name);
  const electionMs = ELECTION_DELAY_MS + (names.length - 1) * RANK_DELAY_MS + SLACK_MS;
  // The time limit for a failover with `count` elections. One without a winner is repeated after four node
  // timeouts.
  const boundFor = (count: number): number =>
    2 * nodeTimeoutMs + electionMs + Math.max(0, count - 1) * (4 * nodeTimeoutMs + electionMs);
  const startMs = nowMs();
  let elections = 0;
  let promotedAtMs: number | undefined;
  const stopListening = cluster.kit.log.onEvent(({ event, atMs }) => {
    if (event.kind === 'election-started') elections++;
    if (event.kind === 'promoted' && event.formerMaster === master.id) promotedAtMs ??= atMs;
  });
  await master.kill();
  const isReplaced = await runUntil(() => promotedAtMs !== undefined, boundFor(MAX_ELECTIONS));
  stopListening();
  const tookMs = (promotedAtMs ?? nowMs()) - startMs;
  if (!isReplaced || tookMs > boundFor(elections))
    report(
      'L4',
      `${isReplaced ? 'one' : 'none'} of ${names.join(', ')} replaced ${master.name} within ${tookMs} ms, ${boundFor(elections)} are allowed`,
    );
}
