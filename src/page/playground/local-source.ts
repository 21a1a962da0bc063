/** A cluster in the page itself. */

import { ApiSession } from '../../control/http/api-session.js';
import type { ApiEvent } from '../../report/api-event.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';
import type { Source } from '../source.js';

/** @param isAlive false: it is looked at, and nobody may disturb it. */
export function localSource(cluster: Cluster, isAlive = true): Source {
  const session = new ApiSession(cluster);
  return {
    isAlive,
    call: async <T>(verb: string, params: object = {}) => (await session.call(verb, params)) as T,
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
