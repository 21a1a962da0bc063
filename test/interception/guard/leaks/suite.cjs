// @ts-nocheck: it runs in a project that has the installed package.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { descendants, scatter, writeAll } = require(`${__dirname}/writers.cjs`).writersOf(
  Number(process.env.SEED) + __filename.length,
);

const runner = 'it' in globalThis ? globalThis : require('node:test');
const { it, afterAll = runner.after } = runner;
const answering = Number(process.env.ANSWERING);

scatter(0);
afterAll(() => scatter(1));

it('is answered at each address, also while the nodes were starting', async () => {
  scatter(0);
  assert.deepEqual([await globalThis.earlyWrites, await writeAll()], [answering, answering]);
});

it('is answered in a child or a thread', async () => {
  const starts = descendants(1);
  const [code] = await once(starts[(Number(process.env.SEED) + __filename.length) % starts.length](), 'exit');
  assert.equal(code, 100 + answering);
});
