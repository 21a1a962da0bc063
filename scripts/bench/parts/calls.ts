/** Commands without sockets, awaited one after the other: `cluster.Connector` and ioredis against ioredis-mock, in this process. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { keyForNode, startCluster } from '../../../src/index.js';
import { costOf, median } from '../measure.js';
import type { Row } from '../report.js';
import type { Settings } from '../settings.js';

const CALLS = 5000;

interface Client {
  set(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  disconnect(): void;
}

export async function benchCalls(settings: Settings): Promise<Row[]> {
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-mock-'));
  await using cluster = await startCluster(1, 0);
  const [node] = cluster.nodes;
  if (node === undefined) throw new Error('the cluster has no node');
  const key = keyForNode(node);
  const ours: Client = new Redis(node.port, node.host, { Connector: cluster.Connector });
  try {
    const mock = mockIn(folder);
    const rounds = { ours: [] as number[], mock: [] as number[] };
    for (let round = 0; round < (settings.quick ? 5 : 15); round++) {
      rounds.ours.push(await usEach(ours, key));
      if (mock !== null) rounds.mock.push(await usEach(mock, key));
    }
    mock?.disconnect();
    // The first round only warms up the compiler, and is left out.
    const [value, mocked] = [median(rounds.ours.slice(1)), median(rounds.mock.slice(1))];
    const what = 'SET and GET by ioredis, without sockets';
    if (mock === null) return [{ what, ours: `cpu ${value.toFixed(1)} us`, value }];
    return [
      {
        what,
        ours: `cpu ${value.toFixed(1)} us`,
        real: `ioredis-mock: ${mocked.toFixed(1)} us`,
        ratio: `${(value / mocked).toFixed(2)} of it`,
        value,
      },
    ];
  } finally {
    ours.disconnect();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function usEach(client: Client, key: string): Promise<number> {
  const { cpuMs } = await costOf(async () => {
    for (let call = 0; call < CALLS; call++) {
      await client.set(key, 'value');
      await client.get(key);
    }
  });
  return (cpuMs * 1000) / (2 * CALLS);
}

/**
 * Installs ioredis-mock, which is no dependency of this repository. Without a registry there is nothing to compare
 * with.
 */
function mockIn(folder: string): Client | null {
  try {
    const options = ['--no-audit', '--no-fund', '--silent', '--prefix', folder];
    execFileSync('npm', ['install', ...options, 'ioredis-mock@8', 'ioredis@5'], { stdio: 'ignore' });
    const Mock = createRequire(join(folder, 'package.json'))('ioredis-mock') as new () => Client;
    return new Mock();
  } catch {
    return null;
  }
}
