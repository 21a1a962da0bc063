/** A thread can hold two versions of this package, such as that of `run` and that of the tests. They share state by these names. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startServer } from '../../../src/index.js';
import { currentAddressMapper } from '../../../src/kit/guard/guard.js';
import { Redirector } from '../../../src/kit/guard/redirector.js';
import { joinRouter } from '../../../src/kit/routing/router.js';

it('lets a router participant of version 0.13 make a connection in memory', async () => {
  await using server = await startServer();
  const connectInMemory = vi.fn((_socket: Socket, connectReally: () => void) => connectReally());
  const participant = { rulesFor: () => [], carrierFor: () => connectInMemory };
  onTestFinished(joinRouter(participant));

  const socket = connect(server.port, server.host);
  await once(socket, 'connect');
  socket.destroy();
  expect(connectInMemory).toHaveBeenCalledOnce();
});

it('uses the redirects that a launcher of version 0.13 has left in the thread', async () => {
  const state = Reflect.get(Reflect, Symbol.for('redis-test-cluster.guard'));
  const redirector = new Redirector(process);
  // An open one would wait for its nodes.
  redirector.close();
  const readRedirects = vi.fn(() => redirector);
  state.membership = Object.defineProperty({}, 'boundary', { get: readRedirects });
  onTestFinished(() => {
    state.membership = null;
  });

  await currentAddressMapper();
  expect(readRedirects).toHaveBeenCalled();
});
