/** What the recorded replies of FT.HYBRID do not cover. */
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Server, startServer } from '../../../../src/index.js';
import { OPTIONS, run } from './support.js';

const QUERY = 'FT.HYBRID shop SEARCH red VSIM @v $q';
const PARAMS = 'PARAMS 2 q bbbb';

let server: Server;

beforeAll(async () => {
  server = await startServer(OPTIONS);
  await run(
    server.primary,
    'FT.CREATE shop SCHEMA t TEXT g TAG v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
  );
  await run(server.primary, 'HSET a t red g x v aaaa');
  await run(server.primary, 'HSET b t blue g y v bbbb');
});
afterAll(() => server.stop());

const rowsOf = async (options: string): Promise<unknown> =>
  ((await run(server.primary, `${QUERY} ${options} ${PARAMS}`)) as unknown[])[3];

it('sums the reciprocal ranks of the text search and the vector search', async () => {
  expect(await rowsOf('COMBINE RRF 2 CONSTANT 0')).toEqual([
    ['__key', 'a', '__score', '1.5'],
    ['__key', 'b', '__score', '1'],
  ]);
});

// This case comes from a test of Redisson.
it('does not return a SORTBY field that was not loaded', async () => {
  expect(await rowsOf('COMBINE RRF 2 CONSTANT 0 SORTBY 2 @g DESC LIMIT 0 1')).toEqual([
    ['__key', 'b', '__score', '1'],
  ]);
});

it('restricts the vector search with FILTER', async () => {
  expect(await rowsOf('FILTER @g:{x} LOAD 1 @__key')).toEqual([['__key', 'a']]);
});

it('accepts a leading subquery count of 2, and rejects 3', async () => {
  const counted = (count: number): Promise<unknown> =>
    run(server.primary, `${QUERY.replace('SEARCH', `${count} SEARCH`)} ${PARAMS}`);
  expect(await counted(2)).toEqual(await run(server.primary, `${QUERY} ${PARAMS}`));
  await expect(counted(3)).rejects.toThrow('FT.HYBRID currently supports only two subqueries');
});

it('reports a positive execution time', async () => {
  const reply = (await run(server.primary, `${QUERY} ${PARAMS}`)) as unknown[];
  expect(Number(reply[reply.indexOf('execution_time') + 1])).toBeGreaterThan(0);
});

it('accepts an alias without @ in LOAD ... AS', async () => {
  expect(await rowsOf('LOAD 4 @t AS text @g LIMIT 0 1')).toEqual([['text', 'red', 'g', 'x']]);
});

it.each([
  ['COMBINE RRF 4 WINDOW 20 CONSTANT 60 YIELD_SCORE_AS s', 'YIELD_SCORE_AS: Unknown argument'],
  ['COMBINE LINEAR 4 ALPHA 1 BETA 1 YIELD_SCORE_AS s', 'YIELD_SCORE_AS: Unknown argument'],
  ['KNN 4 K 2 YIELD_SCORE_AS s', 'Unknown argument `YIELD_SCORE_AS` in KNN'],
  ['RANGE 4 RADIUS 2 YIELD_SCORE_AS s', 'Unknown argument `YIELD_SCORE_AS` in RANGE'],
  ['LOAD 1 t', 'Missing @ prefix for field name `t`'],
  ['LOAD 4 @t AS text g', 'Missing @ prefix for field name `g`'],
])('rejects %s', async (options, message) => {
  await expect(rowsOf(options)).rejects.toThrow(message);
});

it.each([
  ['FILTER @g:{x} POLICY BATCHES', 'POLICY'],
  ['FILTER @g:{x} BATCH_SIZE 5', 'BATCH_SIZE'],
  ['FILTER 1 @g:{x}', 'FILTER with a count'],
  ['FILTER @g:{x} FILTER red', 'FILTER repeated or out of order'],
  ['YIELD_SCORE_AS s FILTER @g:{x}', 'FILTER repeated or out of order'],
  ['KNN 2 K 1 RANGE 2 RADIUS 1', 'RANGE repeated or out of order'],
  ['KNN 2 K 1 SHARD_K_RATIO 0.5', 'SHARD_K_RATIO'],
  ['EXPLAINSCORE', 'EXPLAINSCORE'],
  ['COMBINE RRF 2 CONSTANT -1', 'A negative or infinite CONSTANT'],
  ['COMBINE LINEAR 4 ALPHA inf BETA 1', 'A negative or infinite ALPHA'],
  ['LIMIT 0 1 COMBINE RRF 2 WINDOW 1', 'directly after the VSIM clause'],
  ['SORTBY 1 @g MAX 1', 'SORTBY with MAX'],
  ['LOAD 0', 'LOAD without fields'],
  ['LOAD * LOAD 1 @t', 'LOAD * with another LOAD'],
  ['APPLY 1 AS one LOAD 1 @t', 'LOAD after GROUPBY, APPLY or FILTER'],
])('refuses %s with an error that names it as unsupported', async (options, name) => {
  await expect(rowsOf(options)).rejects.toThrow(`${name} in FT.HYBRID is not supported`);
});

it('gives whole documents for LOAD *', async () => {
  expect(await rowsOf('LOAD * LIMIT 0 1')).toEqual([['t', 'red', 'g', 'x', 'v', 'aaaa']]);
});

const WORDS =
  'KNN RANGE K RADIUS EPSILON EF_RUNTIME FILTER POLICY YIELD_SCORE_AS COMBINE RRF LINEAR WINDOW ALPHA BETA CONSTANT LOAD GROUPBY SORTBY APPLY AS LIMIT NOSORT 0 1 2 2 4 -1 1e308 * @g @__score x';

it('answers any options with a result or an error of the module', { timeout: 600_000 }, async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.constantFrom(...WORDS.split(' ')), { maxLength: 8 }), async (words) => {
      const reply = await rowsOf(words.join(' ')).catch(({ message }) => message);
      if (!Array.isArray(reply)) expect(reply).toMatch(/SEARCH_[A-Z_]+ |is not supported/);
    }),
    { numRuns: Number(process.env['FUZZ_RUNS'] ?? 200) },
  );
});
