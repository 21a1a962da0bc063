/** Prints the CPU time of advance() under a hook without options, beside delayed jobs as BullMQ stores them, in ms as JSON. */
import * as hooks from 'node:test';
import { pathToFileURL } from 'node:url';

const LATER_CALLS = 100;
const DAY_MS = 86_400_000;
const ADD_JOBS = `for id = 1, ARGV[1] do
  redis.call('HSET', 'bull:mail:' .. id, 'data', '{}')
  redis.call('ZADD', 'bull:mail:delayed', (ARGV[2] + id) * 4096, id)
end`;

/** @type {typeof import('../../src/hooks/hooks.js')} */
const { useServer } = await import(new URL('hooks.js', pathToFileURL(process.argv[2] ?? '')).href);
const server = useServer(hooks);

/** @param {number} calls */
async function cpuOfEach(calls) {
  const before = process.cpuUsage();
  for (let call = 0; call < calls; call++) await server.advance('1m');
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / calls;
}

hooks.test('advance', async () => {
  await server.command('EVAL', ADD_JOBS, 0, Number(process.argv[3]), Date.now() + DAY_MS);
  console.log(JSON.stringify({ first: await cpuOfEach(1), later: await cpuOfEach(LATER_CALLS) }));
});
