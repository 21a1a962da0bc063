/** The options, the recipe and the table of docs/clients.md, run as the page prints them. */
import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { CLIENTS_PAGE, connectAsPrinted } from '../../scripts/generate/client-recovery/clients.js';
import { outcomeInVirtualTime } from '../../scripts/generate/client-recovery/outcome.js';
import {
  COLUMNS,
  printedOutcome,
  ROWS,
  withRecoveryTable,
} from '../../scripts/generate/client-recovery/table.js';
import { keyForNode, startCluster, startServer, type TestNode } from '../../src/index.js';
import { SEED } from '../support/seed.js';

it('the table of what each client recovers from is up to date (npm run clients:generate)', {
  timeout: 600_000,
}, async () => {
  const page = readFileSync(CLIENTS_PAGE, 'utf8');
  expect(page).toBe(await withRecoveryTable(page));
});

describe.each(COLUMNS.filter(({ options }) => options === 'recommended'))(
  '$library as recommended',
  (setup) => {
    it.each(ROWS)('recovers from $name on a $topology with another seed', async ({ topology, name }) => {
      const outcome = await outcomeInVirtualTime(topology, name, setup, SEED + 1);
      expect(outcome).not.toBe('never');
      expect(outcome).toBe(printedOutcome(topology, name, setup));
    });

    it.each(ROWS)('recovers from $name on a $topology at 20 calls a second', async ({ topology, name }) => {
      const traffic = { keys: [...'abcdefg'], every: 50 };
      const outcome = await outcomeInVirtualTime(topology, name, setup, SEED + 2, traffic);
      expect(outcome).toBe(printedOutcome(topology, name, setup));
    });
  },
);

describe('the recipe that replaces a stuck node-redis client', () => {
  const setup = { library: 'node-redis', options: 'recommended' } as const;
  const connectionsTo = async (node: TestNode) =>
    Number(/total_connections_received:(\d+)/.exec(String(await node.command('INFO', 'stats')))?.[1]);

  it('keeps its client after an ordinary error reply, and while it is idle', async () => {
    const server = await startServer();
    onTestFinished(() => server.stop());
    await server.inVirtualTime(async () => {
      await server.primary.command('SET', 'name', 'ada');
      const counter = await connectAsPrinted(server, 'Server', setup);
      await counter.incr('visits');
      const connections = await connectionsTo(server.primary);
      expect(connections).toBeGreaterThan(0);

      await expect(counter.incr('name')).rejects.toThrow('not an integer');
      await server.advance('1m');
      expect(await counter.incr('visits')).toBe(2);
      expect(await connectionsTo(server.primary)).toBe(connections);
      counter.close();
    });
  });

  it('serves the other shards while a master is frozen', async () => {
    const cluster = await startCluster(3, 1, { nodeTimeout: 600_000 });
    onTestFinished(() => cluster.stop());
    await cluster.inVirtualTime(async () => {
      const [frozen, running] = cluster.masters as [TestNode, TestNode];
      // A new client that asks the frozen node for the slot map times out as well.
      const rootNodes = [{ url: running.url }];
      const counter = await connectAsPrinted({ rootNodes }, 'Cluster', setup);
      await counter.incr(keyForNode(frozen));

      frozen.pause();
      await expect(counter.incr(keyForNode(frozen))).rejects.toThrow('did not reply in time');
      expect(await counter.incr(keyForNode(running))).toBe(1);
      counter.close();
    });
  });
});
