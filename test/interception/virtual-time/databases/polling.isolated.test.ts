// A process reports each cause once, so this test cannot share one with other files.
import { expect, it, onTestFinished, vi } from 'vitest';
import { applicationOf } from '../../../../src/interception/virtual-time/scope.js';
import { SLOW } from '../../../support/slow.js';
import { client, server } from '../helpers.js';
import { openDatabaseSession, pausingDatabase, sendRequest } from './fake-database.js';
import { postgresMessages } from './messages.js';

it('a failed call warns of a loop that queries a database until a key expires', SLOW, async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  const [port, redis] = [await pausingDatabase(), await server()];
  const { held } = applicationOf(redis.kit).slowClock.warnings;
  const failing = redis.inVirtualTime(
    async () => {
      const [app, socket] = [client(redis), await openDatabaseSession(port)];
      await app.set('lock', 1, 'EX', 20);
      while (held.size === 0 && (await app.exists('lock')))
        await sendRequest(socket, postgresMessages('Q', 'SELECT 1'));
      throw new Error('gave up');
    },
    { outsidePeers: 'databases' },
  );
  await expect(failing).rejects.toThrow('gave up');
  expect(String(warn.mock.calls[0])).toContain('If the loop waits for a key to expire');
});
