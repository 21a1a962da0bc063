/** The setting that a failed run ends with. first-try.package.test.ts pastes it. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type ClientAttempt, suggestedOptionsFor } from '../../src/run/launcher/advice.js';
import { composeProjectsFrom } from '../../src/run/stand-ins/compose/projects.js';

const visit = (
  topology: ClientAttempt['topology'],
  port: number,
  found: ClientAttempt['found'] = null,
): ClientAttempt => ({
  topology,
  address: { host: 'localhost', port },
  found,
});
const isFree = () => true;

it("the options that run suggests treat the ports after a cluster client's first seed as nodes of that cluster", () => {
  const visits = [
    visit('server', 7002),
    visit('cluster', 7001),
    visit('cluster', 7000),
    visit('server', 6380),
  ];
  expect(suggestedOptionsFor(visits, {}, isFree)).toEqual({
    server: {},
    addresses: ['localhost:6380'],
    cluster: { port: 7000 },
  });
});

it('the options that run suggests use cluster.addresses instead of cluster.port if one of the ports is in use', () => {
  expect(suggestedOptionsFor([visit('cluster', 7000)], {}, (port) => port !== 7001).cluster).toEqual({
    addresses: [7000, 7001, 7002, 7003, 7004, 7005].map((port) => `localhost:${port}`),
  });
});

it('the options that run suggests reassign an address from the server to the cluster, and keep unrelated options', () => {
  const present = { strict: true, addresses: ['127.0.0.1:7000'] };
  expect(suggestedOptionsFor([visit('cluster', 7000, 'server')], present, isFree)).toEqual({
    strict: true,
    cluster: { port: 7000 },
  });
});

it.each([
  ['a cluster and Sentinels', [visit('cluster', 7000), visit('sentinel', 5000)], {}],
  ['a cluster beside present Sentinels', [visit('cluster', 7000)], { sentinel: {} }],
  ['Sentinels beside its listed address', [visit('sentinel', 5000)], { addresses: ['localhost:6380'] }],
])(
  'the options that run suggests still include a standalone server for a standalone client when they add %s',
  (_, unmet, present) => {
    expect(suggestedOptionsFor([visit('server', 6380, 'server'), ...unmet], present, isFree).server).toEqual(
      {},
    );
  },
);

it.each([
  ['$CACHE_REDIS_IMAGE', { CACHE_REDIS_IMAGE: 'redis' }],
  ['redis:$CACHE_TAG', { CACHE_TAG: 'latest' }],
  ['redis', {}],
])(
  'run finds a Compose file to suggest in a subfolder, with the image %s and an override file',
  async (image, variables) => {
    const root = mkdtempSync(join(tmpdir(), 'rtc-advice-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const files = [join('ops', 'compose.yml'), join('ops', 'compose.override.yml')] as const;
    for (const folder of ['.git', 'ops']) mkdirSync(join(root, folder));
    writeFileSync(join(root, files[0]), `services: { cache: { image: '${image}' } }`);
    writeFileSync(join(root, files[1]), "services: { cache: { ports: ['6380:6379'] } }");
    const [found] = await composeProjectsFrom(root);
    expect(found).toMatchObject({ files });
    expect([found?.variables, found?.topologies.get(6380)]).toEqual([variables, 'server']);
  },
);
