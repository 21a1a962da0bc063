import { describe, it } from 'vitest';
import { needs, redisServer, server } from '../../support/needs.js';
import { startFor } from '../testkit/testkit.js';
import { expectCancelledMoveToCloseItsSlots, expectLateWriterToLoseNothing } from './unwatched-moves.js';

for (const [name, real] of Object.entries({ Redis: redisServer(), Valkey: server('valkey-server-9.1') }))
  describe(`a large group of slots on real ${name} servers`, { ...needs(real), timeout: 120_000 }, () => {
    const start = () => startFor({ engine: real.path, masters: 2, replicas: 1 });

    it('is closed when its call is cancelled', async () => {
      await expectCancelledMoveToCloseItsSlots(await start());
    });

    it('loses no write of a client that begins in its middle', async () => {
      await expectLateWriterToLoseNothing(await start());
    });
  });
