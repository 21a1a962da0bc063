/** A cluster in the page itself. */

import { ApiSession } from '../../kit/control/http/api-session.js';
import type { ApiEvent } from '../../kit/report/api-event.js';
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
    listen(onEvents) {
      let waiting: ApiEvent[] = [];
      session.listen(0, (event) => {
        if (waiting.length === 0) {
          setTimeout(() => {
            onEvents(waiting);
            waiting = [];
          }, 30);
        }
        waiting.push(event);
      });
    },
  };
}
