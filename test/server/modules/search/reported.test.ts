/**
 * The recordings do not cover this behaviour. Each test names its evidence: an issue thread, or a test or a comment in
 * tamnd/yo, an independent server whose authors compared it with Redis 8.10.1.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Server, startServer } from '../../../../src/index.js';
import { blob, OPTIONS, run } from './support.js';

let server: Server;

const ask = (line: string) => run(server.primary, line);

beforeAll(async () => {
  server = await startServer(OPTIONS);
  const vector = 'v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
  await ask(`FT.CREATE i PREFIX 1 k SCHEMA a TEXT b TEXT n NUMERIC SORTABLE g TAG CASESENSITIVE ${vector}`);
  await server.primary.command('HSET', 'k1', 'a', 'iphone', 'b', 15, 'n', 1, 'g', 'New York', 'v', blob(1));
  await server.primary.command(
    'HSET',
    'k2',
    'a',
    'pixel',
    'b',
    'blue',
    'n',
    2,
    'g',
    'new york',
    'v',
    blob(2),
  );
  await server.primary.command('HSET', 'k3', 'a', 'red shoes', 'n', 3, 'g', 'York', 'v', blob(3));
  await ask('FT.CREATE many PREFIX 1 m SCHEMA n NUMERIC SORTABLE');
  for (let n = 0; n < 40; n++) await ask(`HSET m${n} n ${n}`);
});
afterAll(() => server.stop());

async function rowsOf(line: string): Promise<unknown[][]> {
  return ((await ask(`FT.AGGREGATE ${line}`)) as unknown[][]).slice(1);
}

// The evidence is RediSearch issue 3281, and comments in tamnd/yo.
it.each([
  ['SORTBY 1 @n FILTER @n>2 LIMIT 0 1', 0],
  ['SORTBY 1 @n APPLY 1 AS y LIMIT 0 30', 30],
  ['SORTBY 1 @n APPLY 1 AS y LIMIT 20 10', 10],
  ['SORTBY 1 @n MAX 3 APPLY 1 AS y LIMIT 0 5', 5],
  ['SORTBY 1 @n GROUPBY 1 @n LIMIT 0 30', 10],
])(
  'merges a LIMIT into an earlier SORTBY unless a GROUPBY is between them: %s gives %i rows',
  async (steps, count) => {
    expect(await rowsOf(`many * ${steps}`)).toHaveLength(count);
  },
);

// The evidence is the same as for the previous test.
it('accepts a second SORTBY only after a GROUPBY', async () => {
  await expect(rowsOf('i * SORTBY 1 @n APPLY 1 AS y SORTBY 1 @y')).rejects.toThrow('Multiple SORTBY steps');
  expect(await rowsOf('i * SORTBY 1 @n GROUPBY 1 @n SORTBY 2 @n DESC MAX 1')).toEqual([['n', '3']]);
});

// dragonflydb/dragonfly issue 7555 for SCORER, redis/lettuce pull request 3833 for ADDSCORES and VERBATIM.
it.each(['SCORER BM25STD', 'ADDSCORES', 'VERBATIM'])(
  'FT.AGGREGATE accepts %s only before the pipeline steps',
  async (option) => {
    const message = `SEARCH_ARG_UNRECOGNIZED Unknown argument \`${option.split(' ')[0]}\` at position`;
    for (const step of ['LOAD 1 @a', 'APPLY 1 AS y', 'FILTER 1', 'GROUPBY 1 @n']) {
      await expect(rowsOf(`i * ${step} ${option}`)).rejects.toThrow(message);
      expect(await rowsOf(`i * ${option} ${step}`)).toHaveLength(3);
    }
    // The evidence is a comment in tamnd/yo.
    expect(await rowsOf(`i * LIMIT 0 2 ${option}`)).toHaveLength(2);
  },
);

// tamnd/yo accepts these options.
it.each(['WITHSCORES', 'NOCONTENT', 'WITHSORTKEYS'])(
  'refuses %s in FT.AGGREGATE with an error that names it as unsupported',
  async (option) => {
    await expect(rowsOf(`i * ${option}`)).rejects.toThrow(`${option} in FT.AGGREGATE is not supported by`);
  },
);

/** The keys, sorted and separated by spaces. */
async function found(query: string, dialect: number, index = 'i'): Promise<string> {
  const options = ['NOCONTENT', 'DIALECT', dialect, 'PARAMS', 4, 'p', 'blue', 'q', blob(0)];
  const reply = await server.primary.command('FT.SEARCH', index, query, ...options);
  return (reply as string[]).slice(1).sort().join(' ');
}

it.each([
  // The evidence is a comment in tamnd/yo.
  ['@a:iphone 15', ''],
  ['(@a:iphone) 15', 'k1'],
  ['-iphone 15', 'k2 k3'],
  ['~iphone 15', 'k1 k2 k3'],
  ['@a:pixel $p', ''],
  ['@b:blue $p', 'k2'],
  // The evidence is a test in tamnd/yo.
  ['@a:pixel=>{$weight:2} blu*', 'k2'],
])('finds for %s the keys "%s" in dialects 2 and 3', async (query, keys) => {
  expect([await found(query, 2), await found(query, 3)]).toEqual([keys, keys]);
});

// For the prefix query, the evidence is a test in tamnd/yo.
it.each(['@b:blue blu*', '@b:blue $p'])('needs brackets around %s as the filter of KNN', async (filter) => {
  await expect(found(`${filter}=>[KNN 1 @v $q]`, 2)).rejects.toThrow('Syntax error');
  expect(await found(`(${filter})=>[KNN 1 @v $q]`, 2)).toBe('k2');
});

// The evidence is a test in tamnd/yo.
it.each([
  ['red shoes the|blue', ''],
  ['red shoes the|red', 'k3'],
  ['(red shoes the)|blue', 'k2 k3'],
])(
  'in dialect 1, | takes only the preceding stop word as its left operand: %s finds "%s"',
  async (query, keys) => {
    expect(await found(query, 1)).toBe(keys);
  },
);

// The evidence is a test in tamnd/yo, which shows the parsed query.
it.each([1, 2])(
  'lowercases a tag of several words on a CASESENSITIVE field in dialect %i',
  async (dialect) => {
    expect(await found('@g:{New York}', dialect)).toBe('k2');
    expect(await found('@g:{New\\ York}', dialect)).toBe('k1');
    expect(await found('@g:{York}', dialect)).toBe('k3');
  },
);

const applied = async (expression: string) =>
  (await rowsOf(`i @n:[3,3] APPLY '${expression}' AS r`))[0]?.at(-1);

it.each([
  // The evidence is tests in tamnd/yo.
  ['1 + 2', '3'],
  ['2 ^ -1', '0.5'],
  ['!1 + 1', '0'],
  ['!0 && 0', '0'],
  ['split("a") == "a"', '0'],
  ['split("a") < "a"', '1'],
  // The evidence is comments in tamnd/yo.
  ['!2 == 1', '1'],
  ['@n- 1', '2'],
  ['@n*-1', '-3'],
  ['(1 < 2) < 3', '1'],
])('computes %s as %s', async (expression, result) => {
  expect(await applied(expression)).toBe(result);
});

// The evidence is tests in tamnd/yo. The rows with a property follow from the first one.
it.each([
  ['1+2', "SEARCH_EXPR Syntax error at offset 1 near '+2'"],
  ['@n+1', "SEARCH_EXPR Syntax error at offset 2 near '+1'"],
  ['@n -1', "SEARCH_EXPR Syntax error at offset 3 near '-1'"],
  ['1 < 2 < 3', 'SEARCH_EXPR Syntax error'],
  ['substr("abc","1",1)', 'SEARCH_PARSE_ARGS Invalid type'],
])('rejects the expression %s', async (expression, message) => {
  await expect(applied(expression)).rejects.toThrow(message);
});

const nearest = (count: string, ...options: (string | number)[]) =>
  server.primary.command(
    'FT.SEARCH',
    'i',
    '*=>[KNN $k @v $q]',
    ...options,
    'DIALECT',
    2,
    'PARAMS',
    4,
    'k',
    count,
    'q',
    blob(0),
  );

// The evidence is a test in tamnd/yo.
it('omits the KNN distance if RETURN renames it', async () => {
  expect(await nearest('1', 'RETURN', 3, '__v_score', 'AS', 'dist')).toEqual([1, 'k1', []]);
  expect(await nearest('1', 'RETURN', 1, '__v_score')).toEqual([1, 'k1', ['__v_score', '1']]);
});

// The evidence is tests in tamnd/yo.
it('lowercases without a Greek final sigma, ends a tag at a NUL, and finds no word of 256 characters by prefix', async () => {
  await ask('FT.CREATE words PREFIX 1 w SCHEMA t TEXT g TAG');
  await server.primary.command('HSET', 'w1', 't', `ΟΔΟΣ ${'é'.repeat(255)}`, 'g', 'one\0two,three');
  await server.primary.command('HSET', 'w2', 't', 'é'.repeat(256));
  expect([await found('οδοσ', 2, 'words'), await found('οδος', 2, 'words')]).toEqual(['w1', '']);
  expect(await ask('FT.TAGVALS words g')).toEqual(['one']);
  expect(await found('éé*', 2, 'words')).toBe('w1');
});

// The evidence is tests in tamnd/yo.
it.each(['3.0', '0x3', 'abc', '-1'])('rejects %s as the parameter for the count of KNN', async (count) => {
  await expect(nearest(count)).rejects.toThrow(
    `SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value (${count})`,
  );
});

// The messages are those of tamnd/yo.
it.each([
  ['FT.SEARCH i * FILTER n 2 1', 'Invalid numeric range (min > max)'],
  ['FT.AGGREGATE i * GROUPBY 0 REDUCE collect 3 FIELDS 1 @n', 'REDUCE COLLECT is not supported by'],
  ['FT.SEARCH i * SORTBY n MAX 2', 'SORTBY MAX is not supported by FT.SEARCH'],
  ['FT.AGGREGATE i * RETURN 1 a', 'RETURN is not supported on FT.AGGREGATE'],
  ['FT.AGGREGATE i * GROUPBY 0 REDUCE FIRST_VALUE 2 @a BY', 'Missing arguments for FIRST_VALUE'],
])('rejects %s', async (line, message) => {
  await expect(ask(line)).rejects.toThrow(message);
});

// The evidence is a comment in tamnd/yo.
it('FT.CURSOR DEL deletes a cursor even if it names another index', async () => {
  const [, id] = (await ask('FT.AGGREGATE i * WITHCURSOR COUNT 1')) as [unknown, number];
  expect(await ask(`FT.CURSOR DEL many ${id}`)).toBe('OK');
  await expect(ask(`FT.CURSOR READ i ${id}`)).rejects.toThrow('Cursor not found');
});

// tamnd/yo has these commands.
it.each(['CREATEIFNX', 'ALTERIFNX', 'DROPINDEXIFX', 'DROPIFX', 'ALIASADDIFNX', 'ALIASDELIFX'])(
  'refuses FT._%s with an error that names it as unsupported',
  async (name) => {
    await expect(ask(`FT._${name} i`)).rejects.toThrow(`FT._${name} is not supported by redis-test-cluster`);
  },
);

// The recordings show this only outside of phrases.
it.each([1, 2, 3])('separates the words of a phrase at a line break in dialect %i', async (dialect) => {
  for (const lineBreak of ['\n', '\r\n']) expect(await found(`"red${lineBreak}shoes"`, dialect)).toBe('k3');
});

it('rejects an invalid expression in the FILTER of FT.CREATE too', async () => {
  await expect(run(server.primary, "FT.CREATE new FILTER '@n-1 > 0' SCHEMA n NUMERIC")).rejects.toThrow(
    'SEARCH_EXPR Syntax error',
  );
});
