// @ts-nocheck: it runs in a project that has the installed package.
/** The entry's server has TLS, and a replica at reader.test. */
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { it } = require('node:test');
const { Worker } = require('node:worker_threads');
const { currentDeployment } = require('redis-test-cluster');

function startDialer() {
  const worker = new Worker(`${__dirname}/dialer.cjs`);
  const dial = async (host) => {
    worker.ref();
    worker.postMessage({ host, isSecure: true });
    const [outcome] = await once(worker, 'message');
    // Otherwise time would pass at real speed.
    worker.unref();
    return outcome;
  };
  return { worker, dial };
}

it('leads a worker thread to the present replica after a failover', async () => {
  const { worker, dial } = startDialer();
  const outcomes = [await dial('reader.test')];
  await currentDeployment('server').failover();
  outcomes.push(await dial('reader.test'), await dial('cache.test'));
  await worker.terminate();
  assert.deepEqual(outcomes, ['slave', 'slave', 'master']);
});

it('lets a worker thread check the names that the test has chosen for a certificate', async () => {
  const server = currentDeployment('server');
  const { worker, dial } = startDialer();
  const outcomes = [await dial('cache.test')];
  server.setCertificateNames(server.primary, ['other.test']);
  outcomes.push(await dial('cache.test'), await dial('other.test'));
  await worker.terminate();
  assert.deepEqual(outcomes, ['master', 'ERR_TLS_CERT_ALTNAME_INVALID', 'master']);
});
