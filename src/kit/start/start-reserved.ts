/** Starts a reserved server within one synchronous call. It takes the steps of launch(), none of which waits for such a server. */
import { recordCacheMilestone } from '../../loading/code-cache.js';
import { realNowMs } from '../../runtime/natives.js';
import type { VirtualClock } from '../../server/time/virtual-clock.js';
import { BuiltInBackend } from '../backends/built-in/built-in-backend.js';
import { EventLog } from '../components/events/event-log.js';
import { Server } from '../topologies/standalone/server.js';
import { resolveClusterOptions } from './cluster-options.js';
import { DEPLOYMENT_SERVICES, nodeObserverOf, saveCodeCacheAfterUse, startContextOf } from './launch.js';
import type { ServerReservation } from './reservation.js';

/**
 * Starts a server on its reserved port.
 * @param clock the clock of a file in virtual time, which that file keeps driving. Without one, the server's
 * clock follows real time.
 */
export function startReservedServer(
  { port, seed, strict, options }: ServerReservation,
  clock?: VirtualClock,
): Server {
  // The server must be built in, even if a test has set REDIS_TEST_CLUSTER_ENGINE since the port was
  // reserved.
  const given = { ...options, masters: 1, replicas: 0 };
  const resolved = { ...resolveClusterOptions({ ...given, strict, engine: 'built-in' }, () => seed), given };
  const log = new EventLog();
  const backend = new BuiltInBackend(
    {
      ...resolved,
      topology: 'standalone',
      hasSockets: true,
      time: clock ?? realNowMs(),
    },
    nodeObserverOf(log, null),
  );
  const server = new Server(startContextOf(resolved, 'standalone', log, backend), DEPLOYMENT_SERVICES);
  const { kit } = server;
  kit.topology.formAtOnce((plan) => backend.createNodeAt(port, plan));
  void kit.lifecycle.rememberBaseline();
  kit.clients.reset();
  kit.beginRun();
  if (clock === undefined) kit.clockController.flowWithRealTime();
  recordCacheMilestone('server');
  saveCodeCacheAfterUse(kit);
  return server;
}
