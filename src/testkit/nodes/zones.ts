/** Which node is in which availability zone. */
import type { ConfigValue } from '../../config/config.js';

/**
 * The replicas of a master are in the zones after its own.
 * @param index of the node, in the order of the cluster.
 */
export function zoneDirective(
  { zones, masters }: { readonly zones: readonly string[]; readonly masters: number },
  index: number,
): Record<string, ConfigValue> {
  if (zones.length === 0) return {};
  const place = index < masters ? index : (index % masters) + Math.floor(index / masters);
  return { 'availability-zone': zones[place % zones.length] as string };
}
