/** Starts a reserved server within one synchronous call. It takes the steps of launch(), none of which waits for such a server. */
import { noteCodeUse } from '../../loading/code-cache.js';
import { realNowMs } from '../../runtime/natives.js';
import type { VirtualClock } from '../../server/time/virtual-clock.js';
import { BuiltInBackend } from '../backends/built-in/built-in-backend.js';
import { EventLog } from '../testkit/events/event-log.js';
import { Server } from '../topologies/standalone/server.js';
import { resolveClusterOptions } from './cluster-options.js';
import { foundationOf, keepCompiledCode, observerOf, SERVICES } from './launch.js';
import type { Reservation } from './reservation.js';

/**
 * Starts a server on its reserved port.
 * @param clock the clock of a file in virtual time, which that file keeps driving. Without one, the server's
 * clock follows real time.
 */
export function startReserved({ port, seed, strict, options }: Reservation, clock?: VirtualClock): Server {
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
    observerOf(log, null),
  );
  const server = new Server(foundationOf(resolved, 'standalone', log, backend), SERVICES);
  const { parts } = server;
  parts.topology.formAtOnce((plan) => backend.createNodeAt(port, plan));
  void parts.life.rememberBaseline();
  parts.clients.reset();
  parts.beginRun();
  if (clock === undefined) parts.pump.flowWithRealTime();
  noteCodeUse('server');
  keepCompiledCode(parts);
  return server;
}
