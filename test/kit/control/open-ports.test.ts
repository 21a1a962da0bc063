/** A caller in another process can connect as soon as it has a reply, even if the nodes' process gets no further CPU time. */
import { expect, it } from 'vitest';
import { startServer } from '../../../src/index.js';
import { ApiSession } from '../../../src/kit/control/http/api-session.js';
import { isPortInUse } from '../../../src/runtime/internals/sockets.js';

it.each([
  ['refuseConnections', 'heal'],
  ['kill', 'restart'],
  ['kill', 'failover'],
  ['kill', 'reset'],
] as const)('after %s, the primary listens when the call of %s has returned', async (outage, ending) => {
  await using server = await startServer({ replicas: 1 });
  const session = new ApiSession(server);
  const node = server.primary.name;
  const listening = () => [server.port, server.primary.port].map((port) => isPortInUse(server.host, port));
  await session.call(outage, { node });
  expect(listening()).toEqual([false, false]);
  await session.call(ending, { heal: {}, restart: { node }, failover: { mode: 'force' }, reset: {} }[ending]);
  expect(listening()).toEqual([true, true]);
});
