/** explore() and `run --explore` read stack traces, in which the path of a project can have brackets. */
import { describe, expect, it } from 'vitest';
import { Project } from './project.js';

const project = new Project();

// The stored entries depend on the text of these lines.
const files = {
  'shop.cjs': `const { Redis } = require('ioredis');
const redis = (exports.redis = new Redis().on('error', () => {}));
exports.charge = (ids) => Promise.all(ids.map(
  (id) => redis.incr('count:' + id)));
exports.view = (ids) => Promise.all(ids.map(async (id) => { await null; return redis.incr('seen:' + id); }));
`,
  'shop.test.cjs': `const assert = require('node:assert');
const { redis, charge, view } = require('./shop.cjs');
(async () => {
  assert.deepEqual(await charge([1]), [1]);
  assert.deepEqual(await view([1]), [1]);
})().finally(() => redis.disconnect());
`,
  'explore.cjs': `const assert = require('node:assert');
const { Redis } = require('ioredis');
const accept = JSON.parse(process.argv[2]);
require('redis-test-cluster').explore({ standalone: true, faults: ['lost-reply'], accept }, async ({ server, withFaults, defer }) => {
  const redis = new Redis(server.url).on('error', () => {});
  defer(() => redis.disconnect());
  await withFaults(() => redis.incr('charged'));
  assert.equal(await redis.get('charged'), '1');
});
`,
};

describe.each(['shop (1)', '100% #1 (läden) [a]'])('in the folder %s', { timeout: 180_000 }, (folder) => {
  it('explore() prints the same accept entry as in a plain folder, and accepts the entry that release 0.10 printed', async () => {
    const explore = (folder: string, accept: object[] = []) =>
      project.start([process.execPath, 'explore.cjs', JSON.stringify(accept)], { files, folder }).outcome;
    const entryIn = async (folder: string) =>
      /Accept: .*/.exec((await explore(folder)).stderr)?.[0] ?? folder;
    expect(await entryIn(folder)).toBe(await entryIn('shop'));
    const stored = {
      cause: 'ran-twice',
      command: 'INCR',
      key: 'charged',
      failure: 'vmk7tv',
      faults: ['lost-reply'],
    };
    expect((await explore(folder, [stored])).code).toBe(0);
    expect((await explore('shop', [stored])).code).toBe(1);
  });

  it('run --explore finds the writes of unnamed functions, and accepts the entry that release 0.10 printed', async () => {
    const accept = [
      { cause: 'ran-twice', command: 'INCR', key: 'count:*', file: 'shop.cjs', place: 'rtutv4' },
    ];
    const { code, stdout } = await project.start([process.execPath, 'shop.test.cjs'], {
      flags: ['--explore'],
      options: { explore: { accept } },
      files,
      folder,
    }).outcome;
    expect(stdout).toMatch(/found 1 problem.*Sent at: shop\.cjs:5\n.*Accepted:\n {2}shop\.cjs:4: INCR/s);
    expect(code).toBe(3);
  });
});
