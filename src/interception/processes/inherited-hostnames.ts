/** Makes the hostnames of a test file resolve in its descendants, which read each change from the journal. */

import { type Address, needsLookup } from '../../kit/routing-rules/hosts.js';
import { DnsTable } from '../../kit/routing-rules/name-table.js';
import type { RoutingRule } from '../../kit/routing-rules/rule.js';
import { type AddressBook, nodeOfTarget } from '../addresses/address-book.js';
import type { RedirectNodes, SerializedDns, SerializedNameTable } from '../addresses/nodes.js';

/**
 * Adds the test file's hostnames to the inherited nodes.
 * @param present returns the latest hostnames, or null if the test file has published none.
 */
export function withInheritedHostnames(
  nodes: RedirectNodes,
  book: AddressBook,
  present: () => SerializedDns | null,
): RedirectNodes {
  const tables = new WeakMap<SerializedDns, RoutingRule[]>();
  return {
    ...nodes,
    get rules() {
      const names = present();
      if (names === null) return [];
      if (!tables.has(names)) tables.set(names, names.tables.map(tableOf));
      return tables.get(names) as RoutingRule[];
    },
    relocationOf(name) {
      const relocations = present()?.relocations ?? {};
      const { lists } = nodes.describe();
      const known = Object.entries(book.data.places).filter(([key]) => key.startsWith(`${name}:`));
      const ports = known.map(([, target]) => nodeOfTarget(target, lists[target[0]]) as Partial<Address>);
      // If the hostname is not assigned to a node yet, it may end up at any of them. In that case, consider
      // the address changes (reschedule() calls) of all nodes.
      const moves =
        known.length === 0 ? Object.values(relocations) : ports.map(({ port }) => relocations[port ?? 0]);
      return Math.max(0, ...moves.map((move) => move?.published ?? 0));
    },
    tlsAt(host, port) {
      const tls = nodes.tlsAt(host, port);
      return typeof tls === 'object' && present()?.checkedPorts.includes(port)
        ? { ...tls, checksName: true }
        : tls;
    },
    routeOf(address, relocation) {
      const found = nodes.routeOf(address);
      if (found === undefined || 'wait' in found) return found;
      if (typeof found.route !== 'object' || !needsLookup(address.host)) return found;
      const move = present()?.relocations[found.route.address.port];
      return move !== undefined && (relocation ?? move.published) < move.latest
        ? { route: 'swallowed', why: 'this is the address that the node had before reschedule()' }
        : found;
    },
  };
}

function tableOf({ answers, routes }: SerializedNameTable): DnsTable {
  const table = new DnsTable();
  const byIp = new Map(routes.map(([ip, node]) => [ip, node]));
  for (const [ip, node, isCurrent, byPort] of routes)
    table.setRoute(ip, (port) => (isCurrent ? (byPort[port] ?? node) : 'swallowed'));
  for (const [name, answer] of answers) {
    const ips = answer !== 'hangs' && 'address' in answer ? [answer.address, ...(answer.others ?? [])] : [];
    const nodes = ips.flatMap((ip) => byIp.get(ip) ?? []);
    table.setRecord(
      name,
      () => answer,
      () => nodes,
    );
  }
  return table;
}
