/** Creates the first nodes of a cluster and waits until they form one. */
import type { Kit } from '../../testkit/kit.js';
import { initialZone, zoneDirective } from '../../testkit/nodes/zones.js';
import { FORMATION_LIMIT_MS } from '../../testkit/topology.js';
import { restUntil, startTogether } from './born-formed.js';
import { nodesConfOf, planCluster, viewOf } from './formation.js';
import { announceReplicas, awaitListing } from './formation-wait.js';
import { everyReplicaIsListed } from './readiness.js';

export interface ClusterShape {
  readonly masters: number;
  readonly replicas: number;
  readonly zones: readonly string[];
  readonly formed: boolean;
  readonly tls: boolean;
  readonly bus: 'memory' | 'tcp';
}

/** @param startTimeMs when built-in nodes are to be ready; it moves with the wall clock unless the test fixed it. */
export async function formCluster(kit: Kit, shape: ClusterShape, startTimeMs: () => number): Promise<void> {
  const { backend, pump, time, members } = kit;
  const { masters, replicas, formed, tls } = shape;
  const isBuiltIn = backend.kind === 'built-in';
  // Links over sockets have to be opened one by one.
  const isBornFormed = isBuiltIn && formed && shape.bus === 'memory';
  const instances = await backend.createNodes(masters * (1 + replicas), (addresses) => {
    const bare = addresses.map((_, index) => ({ config: zoneDirective(initialZone(shape, index)) }));
    if (!formed) return bare;
    const plan = planCluster(addresses, masters, backend.random);
    const contentOf = nodesConfOf(plan, {
      version: backend.version,
      tls,
      heardAtMs: isBuiltIn ? startTimeMs() : 0,
    });
    const view = isBornFormed ? viewOf(plan, tls) : null;
    return bare.map((node, index) => ({
      ...node,
      nodesConf: () => contentOf(index),
      born: view?.seenBy(index),
    }));
  });
  for (const [index, instance] of instances.entries()) kit.addNode(instance, initialZone(shape, index));
  const processes = instances.flatMap(({ builtIn }) => builtIn ?? []);
  if (isBornFormed) startTogether(pump, processes, startTimeMs());
  else kit.startNodes();
  if (!isBuiltIn) await time.settle();
  if (!formed) return;
  if (isBuiltIn && !everyReplicaIsListed(members)) await announceReplicas(pump, members);
  await time.waitFor('ok', { timeout: FORMATION_LIMIT_MS });
  if (isBuiltIn) await awaitListing(pump, members, startTimeMs() - pump.clock.nowMs());
  if (isBornFormed) restUntil(pump, processes, startTimeMs());
}
