/** Assigns nodes to availability zones. */
import type { ConfigValue } from '../../../server/config/config.js';
import { since } from '../../../server/releases/since.js';

export const supportsZones = since({ valkey: '8.0' });

export function zoneDirective(zone: string | null): Record<string, ConfigValue> {
  return zone === null ? {} : { 'availability-zone': zone };
}

/** The zone of a node at the start. The replicas of a master, in round 1 and later, are in the zones after its own. */
export function initialZone(
  zones: readonly string[],
  { shard, round }: { readonly shard: number; readonly round: number },
): string | null {
  return zones[(shard + round) % zones.length] ?? null;
}

type Nodes = readonly { readonly zone: string | null }[];

/** The zone with the fewest of a new node's peers, and among those the one with the fewest nodes. */
export function emptiestZone(zones: readonly string[], peers: Nodes, all: Nodes): string | null {
  const count = (nodes: Nodes, zone: string): number => nodes.filter((node) => node.zone === zone).length;
  return (
    zones.toSorted(
      (one, other) => count(peers, one) - count(peers, other) || count(all, one) - count(all, other),
    )[0] ?? null
  );
}
