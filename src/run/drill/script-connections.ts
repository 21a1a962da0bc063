/** Keeps a script's own connections to Redis out of the drill, and moves them to each new primary. */

import { isUp, servingMasters } from '../../drills/outages.js';
import { sessionFilters } from '../../kit/components/clients/connections.js';
import type { Kit } from '../../kit/components/kit.js';
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { Session } from '../../server/commands/session.js';
import type { Journal } from '../member/journal.js';

/** @returns what ends it. */
export function hideScriptConnections(journal: Journal): () => void {
  const open = new Set<string>();
  const known = new WeakSet<Session>();
  journal.onEntry(
    (entry) => entry.kind === 'script-connection' && open[entry.isOpen ? 'add' : 'delete'](entry.key),
  );
  const portOf = (address: string): string => address.slice(address.lastIndexOf(':') + 1);
  const isOfScript = (session: Session): boolean => {
    if (known.has(session)) return true;
    journal.catchUp();
    if (open.has(`${portOf(session.address)}>${portOf(session.localAddress)}`)) known.add(session);
    return known.has(session);
  };
  sessionFilters.add(isOfScript);
  return () => sessionFilters.delete(isOfScript);
}

/**
 * @param disconnect closes the script's connections to these ports, or with null all of them. Its clients then reconnect.
 * @returns a function that looks for a change at once.
 */
export function followPrimaries(kit: Kit, disconnect: (ports: number[] | null) => void): () => void {
  const current = (): TestNode[] => {
    const { endpoint } = kit.topology;
    return endpoint === null ? servingMasters(kit) : [endpoint.primary];
  };
  let primaries = current();
  const follow = (): void => {
    if (kit.isStopped) return;
    const before = primaries;
    primaries = current();
    const former = before.filter((node) => !primaries.includes(node));
    // A running node of a cluster redirects its clients itself.
    const lost = former.filter((node) => !isUp(node)).map(({ port }) => port);
    if (former.length > 0 && kit.topology.endpoint !== null) disconnect(null);
    else if (lost.length > 0) disconnect(lost);
  };
  kit.log.onEvent(() => queueMicrotask(follow));
  return follow;
}
