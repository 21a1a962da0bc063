// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
const assert = require('node:assert/strict');
const { useServer, useSharedServer } = require('redis-test-cluster/hooks');
const { after, ask, before, describe, hooks, it } = require('./runner.cjs');

describe('the hooks of a suite', () => {
  const server = useServer({ betweenTests: 'rollback' }, hooks);
  const isServing = async () => assert.equal(await ask(server, 'EXISTS visits'), ':1\r\n');
  before(() => ask(server, 'SET visits 10'));
  after(isServing);

  for (const [name, addHook] of Object.entries({ 'no hook': () => undefined, before, after }))
    describe(`with ${name}`, () => {
      addHook(isServing);
      it('find the server running after a test killed it, and each test gets the data of the first before hook', async () => {
        assert.equal(await ask(server, 'INCR visits'), ':11\r\n');
        server.inject({ error: 'LOADING' });
        await server.primary.kill();
      });
    });
});

describe('an after hook with useSharedServer()', () => {
  const shared = useSharedServer(hooks);
  after(async () => assert.equal(await ask(shared, 'PING'), '+PONG\r\n'));
  it('finds the server running although the last test killed it', () => shared.primary.kill());
});
