/** Why the Sentinels have not replaced a primary that is dead or cut off, for timeouts and the web UI. */
import { abbreviateList, countWithNoun } from '../../../base/words.js';
import type { SentinelView } from '../../backends/backend.js';
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { replicaPriorityOf } from '../replication.js';
import type { MemberList } from './member-list.js';

interface Group {
  readonly primary: TestNode;
  readonly dataNodes: readonly TestNode[];
  readonly sentinels: readonly TestNode[];
  readonly memberList: Pick<MemberList, 'announcementProblem'>;
  viewOf(sentinel: TestNode): SentinelView | undefined;
  reaches(sentinel: TestNode, node: TestNode): boolean;
}

/** @returns the reason if wrong announced addresses hide all of these replicas from the Sentinels; else null. */
export function whyReplicasAreUnknown(group: Group, replicas: readonly TestNode[]): string | null {
  const problems = replicas.map((node) =>
    group.sentinels.some((one) => group.reaches(one, node))
      ? null
      : group.memberList.announcementProblem(node),
  );
  return problems.includes(null) ? null : (problems[0] ?? null);
}

/**
 * Explains why the Sentinels have not replaced the primary.
 * @param which 'lasting' leaves out the obstacles that end by themselves.
 * @returns null if every running Sentinel reaches the primary, or if nothing is in the way.
 */
export function failoverObstacle(
  { links }: Kit,
  topology: Group,
  which: 'any' | 'lasting' = 'any',
): string | null {
  const { primary, sentinels, dataNodes } = topology;
  const reaches = (one: TestNode, other: TestNode): boolean =>
    other.state === 'running' && (one === other || !links.separates('replication', one, other));
  const running = sentinels.filter(({ state }) => state === 'running');
  const missing = running.filter((sentinel) => !reaches(sentinel, primary));
  const views = missing.flatMap((sentinel) => topology.viewOf(sentinel) ?? []);
  if (views.length === 0) return null;
  const quorum = Math.min(...views.map((view) => view.quorum));
  const majority = (sentinels.length >> 1) + 1;
  if (primary.state === 'running' && missing.length < quorum)
    return `a partition separates ${abbreviateList(missing.map(({ name }) => name))} from the primary`;
  if (running.length < quorum) return 'too few Sentinels run for the quorum';
  if (running.length < majority)
    return `a leader needs the votes of ${majority} Sentinels, a majority of all`;
  const needed = Math.max(quorum, majority);
  const leaders = missing.filter((one) => running.filter((other) => reaches(one, other)).length >= needed);
  if (leaders.length === 0) return `a partition keeps every Sentinel from the ${needed} votes that it needs`;
  const replicas = dataNodes.filter((node) => node !== primary && node.state === 'running');
  const eligible = replicas.filter((node) => replicaPriorityOf(node) > 0);
  if (replicas.length === 0) return 'no replica is running';
  if (eligible.length === 0) return 'every running replica has replica-priority 0';
  if (!leaders.some((leader) => eligible.some((node) => reaches(leader, node))))
    return 'a partition separates the Sentinels from the replicas';
  const misannounced = sentinels.flatMap((one) => topology.memberList.announcementProblem(one) ?? []);
  const hidden = needed > 1 && misannounced.length === sentinels.length ? misannounced[0] : undefined;
  const unknown = hidden ?? whyReplicasAreUnknown(topology, eligible);
  if (unknown !== null || which === 'lasting') return unknown;
  const tilted = views.filter(({ isTilted }) => isTilted).length;
  if (views.length - tilted < quorum)
    return `TILT mode, after a pause or a clock jump, holds back ${countWithNoun(tilted, 'Sentinel')}`;
  const { port } = primary.backendNode.addressForNodes;
  const waiting = views.filter((view) => view.peerAt(port)?.isDown === false);
  if (views.length - waiting.length >= quorum) return null;
  return `down-after-milliseconds (${Math.min(...waiting.map(({ downAfterMs }) => downAfterMs))}) has not passed yet`;
}

/** Advice if the Sentinels are waiting for their failover timeout, and a wait of `limitMs` was too short for that. */
export function failoverTimeoutAdvice(
  kit: Kit,
  group: Group,
  configuredMs: number,
  limitMs: number,
): string | undefined {
  const { primary, sentinels, dataNodes } = group;
  if (failoverObstacle(kit, group, 'lasting') !== null) return undefined;
  const views = sentinels.flatMap((sentinel) => group.viewOf(sentinel) ?? []);
  const timeoutMs = Math.max(0, ...views.map((view) => view.failoverTimeoutMs ?? configuredMs));
  const advice = (times: number, action: string): string | undefined =>
    limitMs > times * timeoutMs
      ? undefined
      : `The Sentinels ${action} only after ${times === 2 ? 'twice ' : ''}their failoverTimeout (${timeoutMs} ms), which this wait does not cover. Pass a longer timeout, or start with a shorter failoverTimeout.`;
  if (views.some(({ isFailingOver }) => isFailingOver)) return advice(1, 'end a failover that is stuck');
  const hasNoCandidate =
    primary.state !== 'running' &&
    dataNodes.every(
      (node) => node === primary || !sentinels.some((sentinel) => group.reaches(sentinel, node)),
    );
  if (hasNoCandidate) return 'No Sentinel has contact with a replica that it could promote.';
  if (views.some(({ postponesFailover }) => postponesFailover)) return advice(2, 'repeat a failover');
  const followsWrongMaster = (node: TestNode): boolean =>
    node !== primary &&
    node.state === 'running' &&
    node.role === 'replica' &&
    node.master !== primary &&
    sentinels.some((sentinel) => group.reaches(sentinel, node));
  return dataNodes.some(followsWrongMaster)
    ? advice(1, 'correct a replica that follows another node')
    : undefined;
}
