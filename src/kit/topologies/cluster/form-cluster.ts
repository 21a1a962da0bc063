/** Creates the first nodes of a cluster and waits until they form one. */

import type { BackendOptions } from '../../backends/backend.js';
import { initialZone, zoneDirective } from '../../components/nodes/zones.js';
import { announcedAddressMapper } from './announced-ports.js';
import type { ClusterKit } from './cluster-topology.js';
import { formedViewOf, type InitialShard, nodeOrderOf, nodesConfRenderer, planCluster } from './formation.js';

export interface ClusterSettings {
  readonly shards: readonly InitialShard[];
  readonly zones: readonly string[];
  readonly formed: boolean;
  readonly tls: boolean;
  readonly bus: 'memory' | 'tcp';
  readonly config: BackendOptions['config'];
}

/** @param readyAtMs the virtual time at which built-in nodes are to be ready. */
export async function formCluster(kit: ClusterKit, shape: ClusterSettings, readyAtMs: number): Promise<void> {
  const { backend } = kit;
  const { shards, formed, tls } = shape;
  const zones = nodeOrderOf(shards).map((seat) => initialZone(shape.zones, seat));
  const isBuiltIn = backend.kind === 'built-in';
  // Only a cluster with an in-memory bus can start fully connected. TCP links have to be opened one by one.
  const isPreconfigured = isBuiltIn && formed && shape.bus === 'memory';
  const announced =
    formed && kit.hostnames.addresses.areOwn ? announcedAddressMapper(shape.config, tls) : null;
  const backendNodes = await backend.createNodes(zones.length, (addresses) => {
    const bare = zones.map((zone) => ({ config: zoneDirective(zone) }));
    if (!formed) return bare;
    const plan = planCluster(announced ? addresses.map(announced) : addresses, shards, backend.random);
    const contentOf = nodesConfRenderer(plan, {
      version: backend.version,
      tls,
      heardAtMs: isBuiltIn ? readyAtMs : 0,
    });
    const view = isPreconfigured ? formedViewOf(plan, tls) : null;
    return bare.map((node, index) => ({
      ...node,
      nodesConf: () => contentOf(index),
      preconfigured: view?.seenBy(index),
    }));
  });
  for (const [index, backendNode] of backendNodes.entries()) kit.addNode(backendNode, zones[index] ?? null);
  await kit.topology.start(readyAtMs);
}
