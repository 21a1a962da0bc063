/** What the recorded replies of FT.HYBRID do not cover. */
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Server, startServer } from '../../../src/index.js';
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

it('adds the reciprocal ranks of both sides', async () => {
  expect(await rowsOf('COMBINE RRF 2 CONSTANT 0')).toEqual([
    ['__key', 'a', '__score', '1.5'],
    ['__key', 'b', '__score', '1'],
  ]);
});

it.each(['FILTER @g:{x}', 'FILTER @g:{x} POLICY BATCHES BATCH_SIZE 5', 'FILTER 3 @g:{x} POLICY ADHOC'])(
  'restricts the vector side with %s',
  async (filter) => {
    expect(await rowsOf(`${filter} LOAD 1 @__key`)).toEqual([['__key', 'a']]);
  },
);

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
    { seed: Number(process.env['FUZZ_SEED'] ?? 1), numRuns: Number(process.env['FUZZ_RUNS'] ?? 200) },
  );
});
