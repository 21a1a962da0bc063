// A node of ours and a real one of Valkey 9 move slots to each other atomically, while a client writes. Takes real seconds.
import { Cluster as Ioredis } from 'ioredis';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { keysForSlot, startCluster } from '../../src/index.js';
import { downloadedServer, needs } from '../support/needs.js';
import { describeParity, type Reply, startRealRedis } from '../support/real-redis.js';
import { startCountingWriter } from './counting-writer.js';

type Command = (...argv: (string | number)[]) => Promise<Reply>;

function eventually(check: () => Promise<void>): Promise<void> {
  return vi.waitFor(check, { timeout: 20_000, interval: 50 });
}

function jobOf(reply: Reply): Record<string, Reply> {
  const fields = (reply as Reply[])[0] as Reply[];
  return Object.fromEntries(
    fields.flatMap((name, index) => (index % 2 === 0 ? [[name as string, fields[index + 1]!]] : [])),
  );
}

describeParity('atomic slot migration between a built-in node and a real server', () => {
  const valkey = downloadedServer('valkey-server-9.1');

  describe('of Valkey 9', needs(valkey), () => {
    it('migrates in both directions without losing a write', { timeout: 120_000 }, async () => {
      const real = await startRealRedis({
        path: valkey.path,
        args: ['--cluster-enabled', 'yes', '--cluster-node-timeout', '2000'],
      });
      onTestFinished(() => real.stop());
      const cluster = await startCluster({
        masters: 1,
        replicas: 0,
        formed: false,
        nodeTimeout: 2000,
        version: 'valkey-9.1',
      });
      onTestFinished(() => cluster.stop());
      const [node] = cluster.nodes;
      const ours: Command = (...argv) => node!.command(...argv) as Promise<Reply>;
      const theirs: Command = (...argv) => real.command(...argv);
      const ids = {
        ours: String(await ours('CLUSTER', 'MYID')),
        theirs: String(await theirs('CLUSTER', 'MYID')),
      };
      await ours('CLUSTER', 'ADDSLOTSRANGE', 0, 8191);
      await theirs('CLUSTER', 'ADDSLOTSRANGE', 8192, 16_383);
      await theirs('CLUSTER', 'SET-CONFIG-EPOCH', 2);
      await ours('CLUSTER', 'SET-CONFIG-EPOCH', 1);
      await ours('CLUSTER', 'MEET', '127.0.0.1', real.port);
      const expectOk = async (): Promise<void> => {
        for (const command of [ours, theirs])
          expect(String(await command('CLUSTER', 'INFO'))).toContain('cluster_state:ok');
      };
      await eventually(expectOk);

      const client = new Ioredis([{ host: '127.0.0.1', port: real.port }]);
      onTestFinished(() => client.disconnect());
      const counters = [0, 1, 9000, 9001].flatMap((slot) => keysForSlot(slot, 3, { prefix: 'counter:' }));
      const { acknowledged, stop } = startCountingWriter(client, counters);

      await eventually(async () => expect(Math.min(...acknowledged.values())).toBeGreaterThan(0));
      for (const [source, target, first, last, targetId] of [
        [ours, theirs, 0, 1, ids.theirs],
        [theirs, ours, 9000, 9001, ids.ours],
        [theirs, ours, 0, 0, ids.ours],
      ] as const) {
        const ranges = ['SLOTSRANGE', first, last, 'NODE', targetId];
        expect(await source('CLUSTER', 'MIGRATESLOTS', ...ranges)).toBe('OK');
        await eventually(async () => {
          for (const [command, operation] of [
            [source, 'EXPORT'],
            [target, 'IMPORT'],
          ] as const) {
            expect(jobOf(await command('CLUSTER', 'GETSLOTMIGRATIONS'))).toMatchObject({
              operation,
              slot_ranges: `${first}-${last}`,
              state: 'success',
              message: '',
            });
          }
        });
        expect(await source('CLUSTER', 'COUNTKEYSINSLOT', first)).toBe(0);
        expect(await target('CLUSTER', 'COUNTKEYSINSLOT', first)).toBe(3);
      }
      await stop();
      expect(Math.min(...acknowledged.values())).toBeGreaterThan(0);
      for (const [key, count] of acknowledged)
        expect([key, await client.get(key)]).toEqual([key, String(count)]);
      await expectOk();
    });
  });
});
