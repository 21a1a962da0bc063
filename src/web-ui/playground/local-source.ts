/** A cluster in the page itself. */

import { ApiSession } from '../../kit/control/http/api-session.js';
import type { Cluster } from '../../kit/topologies/cluster/cluster.js';
import type { DataSource } from '../source.js';

/** @param isAlive false makes the UI read-only. */
export function localSource(cluster: Cluster, isAlive = true): DataSource {
  const session = new ApiSession(cluster);
  return {
    isAlive,
    hasKeys: true,
    call: async <T>(method: string, params: object = {}, signal?: AbortSignal) =>
      (await session.call(method, params, signal)) as T,
  };
}
