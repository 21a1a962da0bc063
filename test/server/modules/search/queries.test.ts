/** What the recorded replies do not cover: refusals, limits, further functions, and bad input. */
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Server, startServer } from '../../../../src/index.js';
import { keysOf, OPTIONS, run } from './support.js';

let server: Server;

beforeAll(async () => {
  server = await startServer(OPTIONS);
  const fields =
    't TEXT g TAG INDEXMISSING n NUMERIC SORTABLE p GEO v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
  await run(server.primary, `FT.CREATE shop SCHEMA ${fields}`);
  await run(server.primary, "HSET a t 'red shoes' g x,y n 1700000000 p 10,50 v aaaa");
  await run(server.primary, "HSET b t 'blue road' n 2 p 11,50 v bbbb");
});
afterAll(() => server.stop());

it.each([
  ['FT.HYBRID shop SEARCH red SCORER TFIDF VSIM @v $q', 'SCORER TFIDF'],
  ['FT.HYBRID shop SEARCH red YIELD_SCORE_AS a YIELD_SCORE_AS b VSIM @v $q', 'out of order in FT.HYBRID'],
  ['FT.SEARCH shop red RETURN 2 t extra HIGHLIGHT', '`extra`, which is not in schema,'],
  [
    "FT.SEARCH shop 'red=>[KNN 1 @v $q AS d]' RETURN 2 t d HIGHLIGHT FIELDS 1 t PARAMS 2 q aaaa DIALECT 2",
    '`d`, which is not in schema,',
  ],
  ['FT.PROFILE shop SEARCH QUERY *', 'FT.PROFILE'],
  ['FT.SUGADD s a 1', 'FT.SUGADD'],
  ['FT.AGGREGATE shop * WITHCOUNT WITHCURSOR', 'WITHCURSOR'],
  ['FT.CURSOR GC shop 0', 'FT.CURSOR GC'],
  ['FT.SEARCH shop red SUMMARIZE', 'SUMMARIZE'],
  ['FT.SEARCH shop red SCORER TFIDF', 'SCORER TFIDF'],
  ['FT.AGGREGATE shop red SCORER TFIDF ADDSCORES', 'SCORER TFIDF'],
  ['CONFIG SET search-default-dialect 4', 'DIALECT 4'],
  ['CONFIG SET search-on-timeout fail', 'search-on-timeout'],
  ['FT.SEARCH shop red LANGUAGE german', 'LANGUAGE german'],
  ['FT.SEARCH shop red DIALECT 4', 'DIALECT 4'],
  ['FT.CREATE x TEMPORARY 5 SCHEMA t TEXT', 'TEMPORARY'],
  ['FT.CREATE x SCHEMA t TEXT PHONETIC dm:en', 'PHONETIC'],
  ['FT.CREATE x SCHEMA s GEOSHAPE', 'GEOSHAPE'],
  ['FT.CREATE x SCHEMA v VECTOR SVS-VAMANA 0', 'SVS-VAMANA'],
  ['FT.ALTER shop SCHEMA ADD ok TAG w VECTOR FLAT 2 TYPE INT8', 'INT8'],
])('refuses %s with an error that names it as unsupported', async (line, name) => {
  await expect(run(server.primary, line)).rejects.toThrow(`${name} is not supported`);
  expect(await run(server.primary, 'FT._LIST')).toEqual(['shop']);
  await expect(keysOf(server.primary, '@ok:{a}')).rejects.toThrow('Unknown field');
});

it.each([
  ['depth of the query', 'FT.SEARCH', [`${'('.repeat(257)}red${')'.repeat(257)}`]],
  ['depth of the query', 'FT.SEARCH', [`${'-a | '.repeat(300)}a`]],
  ['length of the query', 'FT.SEARCH', ['a'.repeat(2 ** 20 + 1)]],
  ['depth of the expression', 'FT.AGGREGATE', ['*', 'FILTER', `${'!'.repeat(300)}1`]],
  ['tokens in the expression', 'FT.AGGREGATE', ['*', 'FILTER', `${'1 + '.repeat(3000)}1`]],
  [
    'computed string',
    'FT.AGGREGATE',
    [
      '*',
      'LOAD',
      1,
      't',
      ...Array.from({ length: 30 }, () => ['APPLY', 'format("%s%s", @t, @t)', 'AS', 't']).flat(),
    ],
  ],
  ['number of steps', 'FT.AGGREGATE', ['*', ...Array.from({ length: 1025 }, () => ['FILTER', '1']).flat()]],
])('limits the %s', async (what, command, args) => {
  await expect(server.primary.command(command, 'shop', ...args)).rejects.toThrow(`${what} exceeds`);
});

it('accepts a list of 10,000 tags and an expression of 1,000 terms', async () => {
  const tags = Array.from({ length: 10_000 }, (_, n) => `t${n}|`).join('');
  expect(await keysOf(server.primary, `@g:{${tags}y}`)).toEqual(['a']);
  expect(await run(server.primary, `FT.AGGREGATE shop red APPLY '${'1 + '.repeat(1000)}1' AS x`)).toEqual([
    1,
    ['x', '1001'],
  ]);
});

it('accepts the scorer that redis-py names in every aggregation, where no score is used', async () => {
  expect(await run(server.primary, 'FT.AGGREGATE shop red SCORER TFIDF LOAD 1 g')).toEqual([1, ['g', 'x,y']]);
});

it('takes no exponential time for backslashes, or for nested brackets with SLOP', async () => {
  expect(await keysOf(server.primary, `${'\\'.repeat(200)} red`)).toEqual([]);
  const nested = `${'red ('.repeat(50)}shoes${')'.repeat(50)}`;
  expect(await run(server.primary, `FT.SEARCH shop '${nested}' SLOP 5 INORDER NOCONTENT`)).toEqual([1, 'a']);
});

it.each([
  ['timefmt(@n, "%a %d %b %Y %T")', 'Tue 14 Nov 2023 22:13:20'],
  ['month(@n)', '1698796800'],
  ['dayofyear(@n)', '317'],
  ['split(@g)', ['x', 'y']],
  ['substr(@t, -5, -1)', 'shoe'],
  ['case(exists(@g), 2 ^ 3 ^ 2, 0)', '512'],
  ['floor(geodistance(@p, 11, 50) / 1000)', '71'],
])('computes %s', async (expression, value) => {
  const [, row] = (await run(
    server.primary,
    `FT.AGGREGATE shop red LOAD 3 t g p APPLY '${expression}' AS x`,
  )) as unknown[][];
  expect(row?.at(-1)).toEqual(value);
});

it.each(['L2', 'IP'])(
  'measures %s distances of long vectors, and takes the nearest of a JSON array',
  async (metric) => {
    await using own = await startServer(OPTIONS);
    const vectorOf = (first: number): number[] => [first, ...new Array(32).fill(0.5)];
    await run(
      own.primary,
      `FT.CREATE shop ON JSON SCHEMA $.v[*] AS v VECTOR FLAT 6 TYPE FLOAT32 DIM 33 DISTANCE_METRIC ${metric}`,
    );
    for (const [key, firsts] of Object.entries({ a: [-9, 1, -7], b: [-2], c: [-3] }))
      await own.primary.command('JSON.SET', key, '$', JSON.stringify({ v: firsts.map(vectorOf) }));
    const options = [
      'PARAMS',
      2,
      'q',
      Buffer.from(Float32Array.from(vectorOf(2)).buffer),
      'DIALECT',
      2,
      'SORTBY',
      'd',
      'RETURN',
      1,
      'd',
    ];
    const [a, b] = metric === 'L2' ? ['1', '16'] : ['-9', '-3'];
    const radius = metric === 'L2' ? 20 : 0;
    for (const query of [
      '*=>[KNN 2 @v $q AS d]',
      `@v:[VECTOR_RANGE ${radius} $q]=>{$YIELD_DISTANCE_AS: d}`,
    ]) {
      const reply = (await own.primary.command('FT.SEARCH', 'shop', query, ...options)) as unknown[];
      expect(reply.slice(1, 5)).toEqual(['a', ['d', a], 'b', ['d', b]]);
    }
  },
);

it("applies the search module's directives", async () => {
  await using own = await startServer({
    ...OPTIONS,
    config: { 'search-default-dialect': 2, 'search-max-prefix-expansions': 2 },
  });
  await run(own.primary, 'FT.CREATE shop SCHEMA t TEXT n NUMERIC');
  for (const n of [1, 2, 3]) await run(own.primary, `HSET k${n} t word${n} n ${n}`);
  expect(await run(own.primary, 'FT.SEARCH shop @n>2 NOCONTENT')).toEqual([1, 'k3']);
  expect(await keysOf(own.primary, 'word*')).toEqual(['k1', 'k2']);
});

it('refuses to start with an unsupported search directive, and names it', async () => {
  await expect(startServer({ ...OPTIONS, config: { 'search-workers': 4 } })).rejects.toThrow(
    'search-workers is not supported',
  );
});

it.each(['FT.ALIASADD', 'FT.ALIASUPDATE'])('does not let %s take the name of an index', async (command) => {
  await using own = await startServer(OPTIONS);
  for (const name of ['one', 'two']) await run(own.primary, `FT.CREATE ${name} SCHEMA t TEXT`);
  await expect(run(own.primary, `${command} one two`)).rejects.toThrow(
    'Alias is the name of an existing index',
  );
  await expect(run(own.primary, 'FT.ALIASDEL one')).rejects.toThrow('Alias does not exist');
});

it('returns a SORTABLE field without a JSON array in dialect 3, and refuses one that can have several matches', async () => {
  await using own = await startServer(OPTIONS);
  const fields = '$.k AS k TAG SORTABLE $.a[*] AS plain TAG $.a[*] AS sorted TAG SORTABLE';
  await run(own.primary, `FT.CREATE j ON JSON SCHEMA ${fields}`);
  await run(own.primary, 'JSON.SET d $ {"k":"z","a":["x","y"]}');
  expect(await run(own.primary, 'FT.SEARCH j * RETURN 2 k plain DIALECT 3')).toEqual([
    1,
    'd',
    ['k', 'z', 'plain', '["x","y"]'],
  ]);
  for (const line of ['FT.SEARCH j * RETURN 1 sorted', 'FT.AGGREGATE j * LOAD 1 @sorted']) {
    await expect(run(own.primary, `${line} DIALECT 3`)).rejects.toThrow('in DIALECT 3 is not supported');
    expect(await run(own.primary, `${line} DIALECT 2`)).toContainEqual(['sorted', 'x']);
  }
});

it('limits the tags that HIGHLIGHT adds to one field', async () => {
  const tag = 'x'.repeat(9 * 2 ** 20);
  await expect(
    server.primary.command('FT.SEARCH', 'shop', 'red', 'HIGHLIGHT', 'TAGS', tag, tag),
  ).rejects.toThrow('tags in one field exceeds');
});

const QUERY_PARTS = String.raw`red the shoe* *oe* w'r?d' %rod% @t: @g: @n: @p: @v: @n> @t|g: ismissing(@g) $q $x 1 -2.5 inf km VECTOR_RANGE KNN @v AS => $weight: ( ) [ ] { } | - ~ * " ' \ ; é`;
const EXPRESSION_PARTS = String.raw`@n @t @g @p 1 -1e308 "a" '%s' NULL ( ) , + - * / % ^ ! == < && || exists( format( substr( split( timefmt( year( upper( case( geodistance( " \ @`;

it.each([
  [
    'query',
    QUERY_PARTS,
    (text: string, dialect: number) => [
      'FT.SEARCH',
      'shop',
      text,
      'PARAMS',
      2,
      'q',
      'aaaa',
      'DIALECT',
      dialect,
    ],
  ],
  [
    'expression',
    EXPRESSION_PARTS,
    (text: string) => [
      'FT.AGGREGATE',
      'shop',
      '*',
      'LOAD',
      '*',
      'APPLY',
      text,
      'AS',
      'x',
      'GROUPBY',
      1,
      '@x',
    ],
  ],
])(
  'answers any %s with a result or an error of the module',
  { timeout: 600_000 },
  async (_name, parts, commandOf) => {
    const texts = fc
      .array(fc.constantFrom(...parts.split(' '), ' '), { maxLength: 9 })
      .map((list) => list.join(''));
    await fc.assert(
      fc.asyncProperty(texts, fc.constantFrom(1, 2), async (text, dialect) => {
        const [name, ...args] = commandOf(text, dialect);
        const reply = await server.primary.command(String(name), ...args).catch(({ message }) => message);
        if (!Array.isArray(reply)) expect(reply).toMatch(/SEARCH_[A-Z_]+ |is not supported/);
      }),
      { numRuns: Number(process.env['FUZZ_RUNS'] ?? 300) },
    );
  },
);
