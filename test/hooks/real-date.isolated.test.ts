import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { serverTest, useCluster, useServer } from '../../src/hooks/vitest.js';
import type { Deployment } from '../../src/index.js';
import { realNowMs } from '../../src/runtime/natives.js';

const DAY = 86_400_000;
const dateFunctions = () => [Date, Date.now, Intl.DateTimeFormat.prototype.formatToParts];
const originals = dateFunctions();
const daysAhead = (dateMs: number): number => Math.round((dateMs - realNowMs()) / DAY) + 0;

async function expectOnlyNodesToMove(nodes: Deployment): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'rtc-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await nodes.advance('30d');
  writeFileSync(join(folder, 'log'), '');
  const ofChild = Number(execFileSync(process.execPath, ['-p', 'String(Date.now())']));
  const dates = [nodes.now(), Date.now(), statSync(join(folder, 'log')).mtimeMs, ofChild];
  expect(dates.map(daysAhead)).toEqual([30, 0, 0, 0]);
  expect(dateFunctions()).toEqual(originals);
}

describe('a hook without options', () => {
  const server = useServer();

  it('leaves the date, files and children alone in advance()', () => expectOnlyNodesToMove(server));
});

describe('the hook of a cluster', () => {
  const cluster = useCluster(3, 1);

  it('leaves Date alone in a failover', async () => {
    await cluster.nodeForKey('cart').kill();
    await cluster.waitFor('ok');
    expect(dateFunctions()).toEqual(originals);
  });
});

describe('a fixture without options', () => {
  serverTest()('leaves the date, files and children alone in advance()', ({ server }) =>
    expectOnlyNodesToMove(server),
  );
});
