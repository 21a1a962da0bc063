// The thread on whose sockets MIGRATE waits.
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BlockingSockets } from '../../../src/server/io/blocking-sockets.js';

async function connected() {
  const server = createServer((socket) => socket.on('error', () => undefined).resume()).listen(
    0,
    '127.0.0.1',
  );
  await once(server, 'listening');
  const sockets = new BlockingSockets();
  onTestFinished(async () => {
    await sockets.stop();
    server.close();
  });
  const { port, address: host } = server.address() as AddressInfo;
  const connection = sockets.connect({ host, port, localAddress: host, timeoutMs: 10_000, tls: null });
  if (typeof connection === 'string') throw new Error(connection);
  return { sockets, connection };
}

it('a synchronous socket read keeps waiting after a spurious wake-up of Atomics.wait()', async () => {
  const { connection } = await connected();
  const wait = vi.spyOn(Atomics, 'wait').mockReturnValueOnce('ok');
  onTestFinished(() => wait.mockRestore());
  expect(connection.readLine(20)).toBe('timeout');
  expect(connection.write('PING', 10_000)).toBe('written');
});

it("a synchronous socket write reports 'closed' after its worker thread has been terminated", async () => {
  const { sockets, connection } = await connected();
  await sockets.stop();
  expect(connection.write('PING', 10_000)).toBe('closed');
  connection.close();
});
