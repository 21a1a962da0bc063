import { describe, it } from 'vitest';
import { downloadedServer, needs, redisServer } from '../../support/needs.js';
import { startTestCluster } from '../components/testkit.js';
import { expectCancelledMoveToCloseItsSlots, expectLateWriterToLoseNothing } from './unwatched-moves.js';

for (const [name, real] of Object.entries({
  Redis: redisServer(),
  Valkey: downloadedServer('valkey-server-9.1'),
}))
  describe(`a batch of slots that migrate together on real ${name} servers`, {
    ...needs(real),
    timeout: 120_000,
  }, () => {
    const start = () => startTestCluster({ engine: real.path, masters: 2, replicas: 1 });

    it('leaves no slot half migrated when the move is cancelled', async () => {
      await expectCancelledMoveToCloseItsSlots(await start());
    });

    it('loses no write of a client that starts writing during the move', async () => {
      await expectLateWriterToLoseNothing(await start());
    });
  });
