import { expect, it } from 'vitest';
import { explore } from '../../src/index.js';

it('the fault cut-reply delivers only the first half of a reply', async () => {
  const received: string[] = [];
  await explore(
    { standalone: true, faults: ['cut-reply'], maxRuns: 2 },
    async ({ server, withFaults, defer }) => {
      await server.primary.command('SET', 'a', '0123456789');
      const socket = server.connect();
      defer(() => socket.destroy());
      socket.write('PING\r\n');
      await new Promise((resolve) => socket.once('data', resolve));
      const reply = new Promise((resolve) => socket.once('data', resolve));
      received.push(String(await withFaults(() => socket.write('GET a\r\n') && reply)));
    },
  );
  expect(received).toEqual(['$10\r\n0123456789\r\n', '$10\r\n012']);
});
