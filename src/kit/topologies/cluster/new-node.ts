/**
 * Prepares a node for addNode(): validates its version and availability zone, finds the Redis function
 * libraries to copy to it, and creates it.
 */

import { assertBackendSupports } from '../../../api/refusals.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { modulesProblem } from '../../../server/modules/index.js';
import { canReadRdbVersion, RDB_VERSION_72, RDB_VERSION_VALKEY } from '../../../server/rdb/rdb-file.js';
import { type RedisVersion, releaseOf } from '../../../server/releases/releases.js';
import { isSince } from '../../../server/releases/since.js';
import type { BackendNode, NewNodeOptions } from '../../backends/backend.js';
import type { Kit } from '../../components/kit.js';
import { runOnNodeForBytes } from '../../components/nodes/admin-commands.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { emptiestZone, supportsZones, zoneDirective } from '../../components/nodes/zones.js';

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
): NewNodeOptions {
  if (master !== null) checkRdbFormat(version, master);
  if (!supportsZones(version)) {
    if (zone !== undefined)
      throwInvalidArgument(
        CALL,
        `zone needs Valkey, such as version: 'valkey-9.1' (this node would be ${version})`,
      );
    return { version };
  }
  const peers =
    master === null ? members.filter(({ role }) => role === 'master') : [master, ...master.replicas];
  return { version, config: zoneDirective(zone ?? emptiestZone(zones, peers, members)) };
}

/**
 * Throws if a new replica cannot read its master's RDB format. Such a replica would retry its full
 * synchronization forever.
 */
function checkRdbFormat(version: RedisVersion, master: TestNode): void {
  const reads = releaseOf(version).rdbVersion;
  const writes = releaseOf(master.version).rdbVersion;
  // A Valkey 9 master sends the RDB format of Redis 7.2 to a replica that cannot read Valkey's own format.
  const sends = writes >= RDB_VERSION_VALKEY && reads < RDB_VERSION_VALKEY ? RDB_VERSION_72 : writes;
  if (
    canReadRdbVersion(sends, reads, master.backendNode.node.config.values['rdb-version-check'] === 'relaxed')
  )
    return;
  throwInvalidArgument(
    CALL,
    `a ${version} node cannot replicate ${master.name} (${master.version}), because it cannot read RDB format version ${sends}. Choose another version, or copy the data with snapshot() and restore().`,
  );
}

/**
 * Returns the function libraries to copy to a new master. redis-cli takes them from the node on its command
 * line. We take them from the first master that has any, because a master may have been added without them.
 * @returns the source code of each library. Unlike FUNCTION DUMP, it also loads on an older release.
 */
export async function librariesToCopy(
  { clockController }: Kit,
  masters: readonly TestNode[],
  version: RedisVersion,
): Promise<Buffer[]> {
  const running = masters.filter(({ state }) => state === 'running');
  if (running.length === 0)
    throwInvalidArgument(
      CALL,
      'functions needs a running master to copy from; restart() or resume() one first',
    );
  for (const master of running.filter((node) => isSince(node.version, '7.0'))) {
    const libraries = (await runOnNodeForBytes(
      master,
      clockController,
      'FUNCTION',
      'LIST',
      'WITHCODE',
    )) as Buffer[][];
    if (libraries.length === 0) continue;
    if (!isSince(version, '7.0'))
      throwInvalidArgument(CALL, `functions needs version '7.0' or later (this node would be ${version})`);
    return libraries.map((fields) => fields.at(-1) as Buffer);
  }
  return [];
}

export async function createBackendNode(
  { backend, members }: Kit,
  plan: NewNodeOptions,
): Promise<BackendNode> {
  const { version = backend.version } = plan;
  if (version !== backend.version)
    assertBackendSupports('addNode() of another release', backend, { needs: ['mixed-releases'] });
  const problem = modulesProblem(backend.modulesFor?.(version) ?? [], version);
  if (problem !== null) throwInvalidArgument(CALL, problem);
  backend.reusePortsExcept?.(members.map(({ backendNode }) => backendNode));
  const [backendNode] = await backend.createNodes(1, () => [plan]);
  return backendNode as BackendNode;
}
