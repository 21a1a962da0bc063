/** Checks the release and the zone of a new node, and creates it. */

import { assertAble } from '../../../api/refusals.js';
import { invalid } from '../../../base/arguments.js';
import { modulesProblem } from '../../../server/modules/index.js';
import { isReadable, RDB_VERSION_72, RDB_VERSION_VALKEY } from '../../../server/rdb/rdb-file.js';
import { type RedisVersion, releaseOf } from '../../../server/releases/releases.js';
import type { Instance, NodePlan } from '../../backends/backend.js';
import type { Kit } from '../../testkit/kit.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import { emptiestZone, hasZones, zoneDirective } from '../../testkit/nodes/zones.js';

const CALL = 'addNode()';

interface NewNode {
  readonly version: RedisVersion;
  readonly master: TestNode | null;
  readonly zone: string | undefined;
}

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function planNewNode(
  { version, master, zone }: NewNode,
  zones: readonly string[],
  members: readonly TestNode[],
): NodePlan {
  if (master !== null) checkRdbFormat(version, master);
  if (!hasZones(version)) {
    if (zone !== undefined)
      invalid(CALL, `zone needs Valkey, such as version: 'valkey-9.1' (this node would be ${version})`);
    return { version };
  }
  const peers =
    master === null ? members.filter(({ role }) => role === 'master') : [master, ...master.replicas];
  return { version, config: zoneDirective(zone ?? emptiestZone(zones, peers, members)) };
}

/** Such a replica would retry its full synchronization forever. */
function checkRdbFormat(version: RedisVersion, master: TestNode): void {
  const reads = releaseOf(version).rdbVersion;
  const writes = releaseOf(master.version).rdbVersion;
  // Valkey 9 sends the format of 7.2 to replicas of other releases.
  const sends = writes >= RDB_VERSION_VALKEY && reads < RDB_VERSION_VALKEY ? RDB_VERSION_72 : writes;
  if (isReadable(sends, reads, master.instance.node.config.values['rdb-version-check'] === 'relaxed')) return;
  invalid(
    CALL,
    `a ${version} node cannot replicate ${master.name} (${master.version}), because it cannot read RDB format version ${sends}. Choose another version, or copy the data with snapshot() and restore().`,
  );
}

export async function createInstance({ backend, life }: Kit, plan: NodePlan): Promise<Instance> {
  const { version = backend.version } = plan;
  if (version !== backend.version)
    assertAble('addNode() of another release', backend, { needs: ['mixed-releases'] });
  const problem = modulesProblem(backend.modulesFor?.(version) ?? [], version);
  if (problem !== null) invalid(CALL, problem);
  const [instance] = await life.formerPorts.whileClosed(() => backend.createNodes(1, () => [plan]));
  return instance as Instance;
}
