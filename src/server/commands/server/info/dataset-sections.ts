/** INFO replication, cluster and keyspace: the role of the node and what it holds. */

import { describeInfo } from '../../../cluster/describe/describe-info.js';
import type { RedisVersion } from '../../../releases/releases.js';
import { perRelease, since } from '../../../releases/since.js';
import type { CommandContext } from '../../context.js';
import type { InfoLines } from './section.js';

const nameOfFieldTimes = perRelease(
  '',
  [since({ redis: '7.4.0' }), 'subexpiry'],
  [since({ valkey: '9.0.0' }), 'keys_with_volatile_items'],
);

function fieldTimes(version: RedisVersion, hashes: number): string {
  const name = nameOfFieldTimes(version);
  return name === '' ? '' : `,${name}=${hashes}`;
}

export function replicationSection({ node }: CommandContext): InfoLines {
  return node.replication.describeReplication();
}

export function clusterSection({ node }: CommandContext): InfoLines {
  return [['cluster_enabled', node.cluster === null ? 0 : 1]];
}

/** The same fields as CLUSTER INFO. */
export function clusterInfoSection({ node }: CommandContext): InfoLines {
  if (node.cluster === null) return [];
  const lines = describeInfo(node.cluster.state)
    .text.split('\r\n')
    .filter((line) => line !== '');
  return lines.map((line) => line.split(':') as [string, string]);
}

export function keyspaceSection({ node }: CommandContext): InfoLines {
  return node.keyspace.databases
    .filter(({ visibleSize }) => visibleSize > 0)
    .map(
      ({ index, visibleSize, visibleExpiringCount, averageTtlMs, expiringHashCount }) =>
        [
          `db${index}`,
          `keys=${visibleSize},expires=${visibleExpiringCount},avg_ttl=${averageTtlMs}${fieldTimes(node.version, expiringHashCount)}`,
        ] as const,
    );
}
