// @ts-nocheck: it runs in a project that has the installed package.
const { exec } = require('node:child_process');
const { appendFileSync } = require('node:fs');
const { promisify } = require('node:util');
const { Redis } = require('ioredis');

/**
 * Call this only in the test file, which has REDIS_URL. Its children get the port as a plain number, which nothing
 * rewrites.
 */
exports.port = () => Number(new URL(process.env.REDIS_URL).port);
exports.connect = (port = exports.port()) =>
  new Redis(port, '127.0.0.1', { retryStrategy: null }).on('error', () => undefined);
exports.shell = async (script) => (await promisify(exec)(script)).stdout.trim();

exports.ask = (port, ...command) => {
  const redis = exports.connect(port);
  return redis
    .call(...command)
    .catch(() => 'refused')
    .finally(() => redis.disconnect());
};

/** Runs each scenario as a test, and records what it has seen. */
exports.record = (scenarios) => {
  for (const [name, run] of Object.entries(scenarios))
    require('node:test')(name, async () =>
      appendFileSync('results', `${JSON.stringify([name, await run()])}\n`),
    );
};
