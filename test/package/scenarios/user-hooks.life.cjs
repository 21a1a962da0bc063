// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
/** The user's hooks on both sides of ours. Runners differ in how they report a failed hook, so each prints its reply. */
const assert = require('node:assert/strict');
const { useServer } = require('redis-test-cluster/hooks');
const { after, ask, before, describe, hooks, it } = require('./runner.cjs');

function useServerBetweenHooks(place) {
  const ping = (name) => async () => {
    // biome-ignore lint/suspicious/noConsole: see above.
    console.log(`${name} of the ${place}: ${(await ask(server, 'PING')).trim()}`);
  };
  after(ping('earlier after-hook'));
  const server = useServer({ betweenTests: 'nothing' }, hooks);
  before(ping('before-hook'));
  after(ping('later after-hook'));
  return server;
}

const ofFile = useServerBetweenHooks('file');
let address;

describe('a suite with hooks of its own', () => {
  const server = useServerBetweenHooks('suite');
  let decremented;

  hooks.beforeEach(() => {
    decremented = server.whenCommand('DECR');
  });
  hooks.afterEach(async () => {
    await ask(server, 'DECR count');
    await decremented;
  });

  it('keeps a wait of beforeEach for afterEach', async () => {
    address = { host: server.host, port: server.port };
    assert.equal(await ask(ofFile, 'PING'), '+PONG\r\n');
  });
});

describe('the next suite', () => {
  it('finds the server of the previous one stopped', async () => {
    await assert.rejects(ask(address, 'PING'), { code: 'ECONNREFUSED' });
  });
});
