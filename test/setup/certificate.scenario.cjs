// @ts-nocheck: it runs in a project that has the installed package.
/** The entry's server has TLS. */
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { it } = require('node:test');
const { Worker } = require('node:worker_threads');
const { currentDeployment } = require('redis-test-cluster');

it('lets a worker thread check the names that the test has chosen for a certificate', async () => {
  const server = currentDeployment('server');
  const worker = new Worker(`${__dirname}/dialer.cjs`);
  const dial = async (host) => {
    worker.postMessage({ host, isSecure: true });
    return (await once(worker, 'message'))[0];
  };
  const outcomes = [await dial('cache.test')];
  server.setCertificateNames(server.primary, ['other.test']);
  outcomes.push(await dial('cache.test'), await dial('other.test'));
  await worker.terminate();
  assert.deepEqual(outcomes, ['master', 'ERR_TLS_CERT_ALTNAME_INVALID', 'master']);
});
