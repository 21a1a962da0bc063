/** The count of FT.AGGREGATE, and what happens to cursors over time. */
import { expect, it } from 'vitest';
import { startServer, type TestNode } from '../../../../src/index.js';
import { OPTIONS, run } from './support.js';

type Page = [rows: [number, ...string[][]], id: number];

async function start() {
  const server = await startServer(OPTIONS);
  await run(server.primary, 'FT.CREATE shop SCHEMA n NUMERIC SORTABLE');
  for (const n of [1, 2, 3, 4]) await run(server.primary, `HSET k${n} n ${n}`);
  return server;
}

const open = (node: TestNode, options: string) =>
  run(node, `FT.AGGREGATE shop * LOAD 1 @__key WITHCURSOR ${options}`) as Promise<Page>;

it.each([
  ['APPLY @n*2 AS twice', 1],
  ['LIMIT 2 2', 3],
  ['LOAD 1 @__key LIMIT 0 2', 4],
  ['LOAD 1 @__key LIMIT 1 2', 3],
  ['WITHCOUNT FILTER @n>1 LIMIT 0 1', 3],
  ['SORTBY 1 @n MAX 1', 4],
  ['LIMIT 0 0', 4],
])('the reply of FT.AGGREGATE with %s begins with the count %i', async (steps, count) => {
  await using server = await start();
  expect(((await run(server.primary, `FT.AGGREGATE shop * ${steps}`)) as unknown[])[0]).toBe(count);
});

it('skips a document that is deleted between two pages, and ends after a short page', async () => {
  await using server = await start();
  const [first, id] = await open(server.primary, 'COUNT 2');
  expect(first).toEqual([2, ['__key', 'k1'], ['__key', 'k2']]);
  await run(server.primary, 'DEL k3');
  expect(await run(server.primary, `FT.CURSOR READ shop ${id}`)).toEqual([[1, ['__key', 'k4']], 0]);
  await expect(run(server.primary, `FT.CURSOR READ shop ${id}`)).rejects.toThrow('Cursor not found');
});

it('deletes a cursor after MAXIDLE since its last read', async () => {
  await using server = await start();
  const [, id] = await open(server.primary, 'COUNT 1 MAXIDLE 1000');
  for (const ms of [900, 900]) {
    await server.advance(ms);
    await run(server.primary, `FT.CURSOR READ shop ${id}`);
  }
  await server.advance(1000);
  await expect(run(server.primary, `FT.CURSOR READ shop ${id}`)).rejects.toThrow('Cursor not found');
});

it('keeps at most 128 cursors for an index, and drops them with the index', async () => {
  await using server = await start();
  const { primary } = server;
  const pages = await Promise.all(Array.from({ length: 128 }, () => open(primary, 'COUNT 1')));
  await expect(open(primary, 'COUNT 1')).rejects.toThrow('INDEX_CURSOR_LIMIT of 128');
  expect(await run(primary, 'FT.INFO shop')).toContainEqual(expect.arrayContaining(['index_total', 128]));
  await run(primary, `FT.CURSOR DEL shop ${pages[0]![1]}`);
  const [, id] = await open(primary, 'COUNT 1');
  await run(primary, 'FT.DROPINDEX shop');
  await run(primary, 'FT.CREATE shop SCHEMA n NUMERIC');
  await expect(run(primary, `FT.CURSOR READ shop ${id}`)).rejects.toThrow('Cursor not found');
});
