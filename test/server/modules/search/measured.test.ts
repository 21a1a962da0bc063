/**
 * The recordings do not cover this behaviour. The evidence is what the compatibility suite of valkey-search measured on
 * Redis 8.10.
 */
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Server, startServer } from '../../../../src/index.js';
import { keysOf, OPTIONS, run } from './support.js';

let server: Server;

const ask = (line: string) => run(server.primary, line) as Promise<unknown[]>;

beforeAll(async () => {
  server = await startServer(OPTIONS);
  const vector = 'v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
  await ask(`FT.CREATE i PREFIX 1 k SCHEMA t TEXT n NUMERIC m NUMERIC ${vector}`);
  await ask('FT.CREATE other PREFIX 1 none SCHEMA t TEXT');
  await ask('HSET k1 t red n 1 m 1 v aaaa');
  await ask('HSET k2 t blue n 2 v bbbb');
  await ask('HSET k3 t green n 3 m 1 v cccc');
});
afterAll(() => server.stop());

describe('FT.HYBRID', () => {
  const hybrid = (options: string, alias = 'ts') =>
    ask(`FT.HYBRID i SEARCH red YIELD_SCORE_AS ${alias} VSIM @v $q ${options} PARAMS 2 q aaaa`);
  const firstRow = async (options: string, alias?: string) => {
    const [row = []] = (await hybrid(options, alias))[3] as string[][];
    return Object.fromEntries(row.flatMap((name, at) => (at % 2 === 0 ? [[name, row[at + 1]]] : [])));
  };
  const SUM = 'COMBINE RRF 2 CONSTANT 0';

  it.each([
    'APPLY @n*2 AS x',
    'FILTER @n<25',
    'APPLY @__score*2 AS x',
    'SORTBY 2 @ts DESC',
    'SORTBY 2 @vs DESC',
    'GROUPBY 1 @t REDUCE MAX 1 @vs',
  ])('rejects %s after LOAD *', async (step) => {
    await expect(hybrid(`YIELD_SCORE_AS vs LOAD * ${step}`)).rejects.toThrow('SEARCH_PROP_NOT_FOUND');
  });

  it('gives steps after LOAD * the fused score and the fields of SORTBY', async () => {
    const steps = 'LOAD * SORTBY 2 @n ASC APPLY @n*@s AS x';
    const row = await firstRow(`YIELD_SCORE_AS vs COMBINE RRF 4 CONSTANT 0 YIELD_SCORE_AS s ${steps}`);
    expect(row).toMatchObject({ t: 'red', ts: expect.any(String), vs: '1', s: '2', x: '2' });
  });

  it('loads nothing for a renamed score, and keeps the name __score for the score', async () => {
    expect(Object.keys(await firstRow('LOAD 4 @n @__score AS s'))).toEqual(['ts', 'n']);
    expect(await firstRow(`${SUM} LOAD 3 @t AS __score`)).toMatchObject({ __score: '2' });
    expect(await firstRow('COMBINE RRF 2 YIELD_SCORE_AS s LOAD 3 @t AS __score')).toMatchObject({
      __score: 'red',
    });
  });

  it.each(['LOAD *', 'LOAD 1 @t'])(
    'lets the fused score, but not the text score, override a field of the same name from %s',
    async (load) => {
      expect(await firstRow(load, 't')).toMatchObject({ t: 'red' });
      expect(await firstRow(`YIELD_SCORE_AS t ${load}`)).toMatchObject({ t: '1' });
      expect(await firstRow(`COMBINE RRF 4 CONSTANT 0 YIELD_SCORE_AS t ${load}`)).toMatchObject({ t: '2' });
    },
  );

  it.each([
    ['COMBINE RRF 2 YIELD_SCORE_AS __score', 'specified more than once'],
    ['COMBINE RRF 2 WINDOW 4294967295', 'WINDOW: Value above maximum'],
  ])('rejects %s', async (options, message) => {
    await expect(hybrid(options)).rejects.toThrow(message);
  });

  it.each(['APPLY @ts*2 AS x', `${SUM} FILTER @ts>0`, 'LOAD 3 @__score AS s APPLY @s*2 AS x'])(
    'gives no rows and a warning for %s',
    async (steps) => {
      const [, total, , rows, , warnings] = await hybrid(steps);
      expect([total, rows, warnings]).toEqual([3, [], [expect.stringContaining('SEARCH_VALUE_NOT_FOUND')]]);
    },
  );
});

describe('FT.AGGREGATE', () => {
  it.each([
    ['MIN', 'inf'],
    ['MAX', '-inf'],
    ['SUM', 'nan'],
    ['AVG', 'nan'],
  ])('ignores a list in %s', async (reducer, result) => {
    const steps = `GROUPBY 1 @t REDUCE TOLIST 1 @n AS l GROUPBY 0 REDUCE ${reducer} 1 @l AS x`;
    expect((await ask(`FT.AGGREGATE i * ${steps}`))[1]).toEqual(['x', result]);
  });

  it.each([
    ['(@m)&&(1)', ['1', '0']],
    ['(1)&&(@m)', ['1', '0']],
    ['(@m)&&(0)', ['0', '0', '0']],
    ['abs(@m)&&(1)', ['1']],
  ])('gives %s the results %j if the second row lacks the field', async (expression, results) => {
    const [, ...rows] = (await ask(`FT.AGGREGATE i * LOAD 1 @m APPLY ${expression} AS x`)) as string[][];
    expect(rows.map((row) => row.at(-1))).toEqual(results);
  });
});

describe('FT.CURSOR READ', () => {
  const open = async (steps: string) =>
    (await ask(`FT.AGGREGATE i * ${steps} WITHCURSOR COUNT 1`))[1] as number;

  it('accepts the name of any index, not only that of the cursor', async () => {
    const id = await open('LOAD 1 @n');
    expect(await ask(`FT.CURSOR READ other ${id}`)).toEqual([[1, ['n', '2']], id]);
  });

  it('finds no keys in another database, unless SORTBY has read them', async () => {
    const [lazy, sorted] = [await open('LOAD 1 @n'), await open('SORTBY 1 @n MAX 3')];
    const client = new Redis(server.url, { protocol: 2 });
    onTestFinished(() => client.disconnect());
    await client.select(1);
    expect(await client.call('FT.CURSOR', 'READ', 'i', lazy)).toEqual([[0], 0]);
    expect(await client.call('FT.CURSOR', 'READ', 'i', sorted)).toEqual([
      [expect.any(Number), ['n', '2']],
      sorted,
    ]);
  });
});

it.each([
  ['@st=="on"', ['h']],
  ['@status=="on"', ['h']],
  ['@extra=="x"', ['h']],
  ['strlen(@pr)==4', ['h']],
  ['startswith(@pr,"9.")', ['h']],
  ['substr(@pr,2,2)=="50"', ['h']],
  ['@pr<10', ['h']],
])('indexes with FILTER %s the keys %j', async (filter, keys) => {
  await using own = await startServer(OPTIONS);
  await run(own.primary, `FT.CREATE shop FILTER ${filter} SCHEMA status AS st TAG price AS pr NUMERIC`);
  await run(own.primary, 'HSET h status on price 9.50 extra x');
  expect(await keysOf(own.primary)).toEqual(keys);
});
