/** Finds the shards in the text of CLUSTER NODES or of a nodes.conf. */

import { throwInvalidArgument } from '../../../base/arguments.js';
import { SLOT_COUNT } from '../../../server/cluster/constants.js';
import { NodeFlag } from '../../../server/cluster/membership/node-flags.js';
import { type BackendOptions, configuredDirective } from '../../backends/backend.js';
import { layoutDifferenceWarning } from './differences.js';
import { type ClusterNodesLine, parseClusterNodesLines } from './node-lines.js';

type Config = BackendOptions['config'];

/**
 * Orders the masters by their first slot, with empty ones last. Replicas keep the order of their lines.
 * @throws RedisTestClusterError INVALID_ARGUMENT, with the line.
 */
export function layoutOfText(call: string, text: string, config: Config) {
  const lines = parseClusterNodesLines(call, text);
  const masterOf = mastersOf(call, lines);
  const members = new Map<ClusterNodesLine, string[]>();
  for (const line of lines) if (masterOf.get(line) === line) members.set(line, [line.id]);
  for (const line of lines) {
    const master = masterOf.get(line);
    if (master === undefined || master === line) continue;
    if (line.slots.length > 0)
      throwInvalidArgument(
        call,
        `${line.place} is a replica, but has slots. Move them to the line of their master.`,
      );
    members.get(master)?.push(line.id);
  }
  const shards = [...members]
    .map(([{ place, slots }, ids]) => {
      const firstSlot = slots.reduce((least, [first]) => Math.min(least, first), SLOT_COUNT);
      return { place, slots, ids, replicas: ids.length - 1, firstSlot };
    })
    .sort((one, other) => one.firstSlot - other.firstSlot);
  return { shards, warning: layoutDifferenceWarning(lines, masterOf, forbidsFailovers(config)) };
}

/** Whether the directives give every replica the flag nofailover. */
function forbidsFailovers(config: Config): boolean {
  const names = ['cluster-replica-no-failover', 'cluster-slave-no-failover'];
  return names.some((name) => /^(yes|true)$/i.test(configuredDirective(config, name)));
}

/** For each line that becomes a node, the master of its shard. A master is its own. */
function mastersOf(
  call: string,
  lines: readonly ClusterNodesLine[],
): ReadonlyMap<ClusterNodesLine, ClusterNodesLine> {
  const byId = new Map<string, ClusterNodesLine>();
  for (const line of lines) {
    if (line.flags & NodeFlag.HANDSHAKE) continue;
    const earlier = byId.get(line.id);
    if (earlier !== undefined)
      throwInvalidArgument(
        call,
        `${line.place} repeats the id ${line.id} from ${earlier.place}. Pass the table of one node only.`,
      );
    byId.set(line.id, line);
  }
  const masterOf = new Map<ClusterNodesLine, ClusterNodesLine>();
  for (const line of byId.values()) {
    // Such a line becomes a node only if the chain of a replica leads through it.
    if (line.flags & NodeFlag.NOADDR && line.slots.length === 0) continue;
    const chain = new Set([line]);
    let top = line;
    while (top.masterId !== null && !masterOf.has(top)) {
      const next = byId.get(top.masterId);
      if (next === undefined)
        throwInvalidArgument(
          call,
          `${top.place} is a replica of an unknown master${top.masterId === '-' ? '' : `, ${top.masterId}`}. Pass the whole table, or remove the line if that master is gone.`,
        );
      if (chain.has(next))
        throwInvalidArgument(
          call,
          `${top.place} closes a cycle of replicas, which has no master. Name a master there, or pass the table of another node.`,
        );
      top = next;
      chain.add(top);
    }
    const master = masterOf.get(top) ?? top;
    for (const member of chain) masterOf.set(member, master);
  }
  return masterOf;
}
