// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const { Server } = require('redis-test-cluster');
const { useServer } = require('redis-test-cluster/hooks');
const { describe, hooks, it, resetModules } = require('./runner.cjs');

describe('a server whose module registry is reset', () => {
  const server = useServer({ replicas: 1 }, hooks);
  const run = (...args) => {
    resetModules();
    return server.primary.command(...args);
  };

  it('runs its first script while fs.readFileSync() is stubbed', async () => {
    const { readFileSync } = fs;
    fs.readFileSync = () => '{"port":6379}';
    try {
      assert.equal(await server.primary.command('EVAL', 'return 1', 0), 1);
    } finally {
      fs.readFileSync = readFileSync;
    }
  });

  it('runs commands whose code loads on first use', async () => {
    assert.equal(
      await run('EVAL', "return redis.call('SET', KEYS[1], 'me', 'NX', 'PX', 9000)", 1, 'lock'),
      'OK',
    );
    await run('RPUSH', 'list', 'b', 'a');
    assert.deepEqual(await run('SORT', 'list', 'ALPHA'), ['a', 'b']);
  });

  it('replicates a stream through a full synchronization', async () => {
    await run('XADD', 'stream', '*', 'field', 'value');
    const [replica] = server.replicas;
    await replica.kill();
    resetModules();
    await replica.restart();
    await server.waitFor('in-sync');
    assert.equal(await replica.command('XLEN', 'stream'), 1);
  });

  it('is the same package when it is required again', () => {
    resetModules();
    assert.equal(require('redis-test-cluster').Server, Server);
  });
});
