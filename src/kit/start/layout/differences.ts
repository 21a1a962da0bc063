/** The warning that lists how the started cluster differs from the text in `layout`. */

import { abbreviateList } from '../../../base/words.js';
import { NodeFlag } from '../../../server/cluster/membership/node-flags.js';
import type { ClusterNodesLine } from './node-lines.js';

/**
 * @param masterOf has the lines that become nodes, each with the master of its shard.
 * @param keepsNoFailover whether the option `config` forbids failovers, as the flag nofailover does.
 * @returns null if nothing differs.
 */
export function layoutDifferenceWarning(
  lines: readonly ClusterNodesLine[],
  masterOf: ReadonlyMap<ClusterNodesLine, ClusterNodesLine>,
  keepsNoFailover: boolean,
): string | null {
  const started = lines.filter((line) => masterOf.has(line));
  const flagged = (flags: number): ClusterNodesLine[] => started.filter((line) => line.flags & flags);
  const differences = [
    ...ofNodes(
      'Entries in a handshake or without an address are left out',
      lines.filter((line) => !masterOf.has(line)),
    ),
    ...ofNodes(
      'Failed nodes start healthy',
      flagged(NodeFlag.FAIL | NodeFlag.PFAIL | NodeFlag.NOADDR),
      'kill()',
    ),
    ...ofNodes(
      'Replicas with nofailover can be elected',
      keepsNoFailover ? [] : flagged(NodeFlag.NOFAILOVER).filter(({ masterId }) => masterId !== null),
      "command('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes')",
    ),
    ...ofNodes(
      'Replicas of a replica follow the master of their shard',
      started.filter((line) => line.masterId !== null && line.masterId !== masterOf.get(line)?.id),
    ),
    ...ofOpenSlots(started),
  ];
  if (differences.length === 0) return null;
  return [
    'The cluster starts healthy, so it differs from the text in layout:',
    ...differences.map((difference) => `- ${difference}`),
    'To end this warning, correct those lines of the text, or pass layout as an array.',
  ].join('\n');
}

/** @param method a call on a node that brings the state of the text back. */
function ofNodes(fact: string, lines: readonly ClusterNodesLine[], method?: string): string[] {
  if (lines.length === 0) return [];
  const remedy = method && ` For that state, call cluster.node('${lines[0]?.id}').${method} in the test.`;
  return [`${fact}: ${abbreviateList(lines.map(({ id }) => id))}.${remedy ?? ''}`];
}

function ofOpenSlots(started: readonly ClusterNodesLine[]): string[] {
  const open = started.flatMap(({ openSlots }) => openSlots);
  const [first] = open;
  if (first === undefined) return [];
  const slots = [...new Set(open.map(({ slot }) => String(slot)))];
  // A marker that a migration has left behind can name the owner itself, a replica or a forgotten node.
  const canMigrate = started.some(
    ({ id, masterId, slots: own }) =>
      id === first.to &&
      masterId === null &&
      !own.some(([from, to]) => from <= first.slot && first.slot <= to),
  );
  const remedy = ` For that state, call cluster.migrateSlot({ slot: ${first.slot}, to: cluster.node('${first.to}'), pauseAt: 'migrating' }) in the test.`;
  return [`Open slots start closed: ${abbreviateList(slots)}.${canMigrate ? remedy : ''}`];
}
