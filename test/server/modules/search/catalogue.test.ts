// The messages are those of the error catalogue in the documentation of Redis 8.10.
import { expect, it } from 'vitest';
import { startServer } from '../../../../src/index.js';
import { OPTIONS, run, textFields } from './support.js';

const VECTOR = 'TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
const search = (query: string, options = '') =>
  `FT.SEARCH i '${query}' ${options} PARAMS 2 v aaaabbbb DIALECT 2`;
const knn = (options: string) => search(`@g:{x}=>[KNN 1 @v $v ${options}]`);
const aggregate = (steps: string) => `FT.AGGREGATE i * ${steps}`;
const hybrid = (rest: string) => `FT.HYBRID i SEARCH red VSIM @v $v ${rest} PARAMS 2 v aaaabbbb`;

const REJECTED = [
  [hybrid('LOAD 1 @n FILTER @n>0 FILTER @n<5'), 'FILTER: Argument specified multiple times'],
  [hybrid('LIMIT 0 1 LIMIT 0 2'), 'LIMIT: Argument specified multiple times'],
  [hybrid('GROUPBY 1 @g GROUPBY 1 @g'), 'GROUPBY: Argument specified multiple times'],
  [hybrid('SORTBY 1 @g NOSORT'), 'NOSORT is not allowed with SORTBY'],
  [hybrid('FILTER red=>{$weight:2}'), 'SEARCH_WEIGHT_NOT_ALLOWED'],
  [hybrid("FILTER '@g:{x} -(blue | (red=>{$weight:1}))'"), 'SEARCH_WEIGHT_NOT_ALLOWED'],
  [hybrid('LIMIT 0 1000001'), 'LIMIT exceeds maximum of 1000000'],
  [hybrid('KNN 4 K 1 EF_RUNTIME 1.5'), 'Invalid EF_RUNTIME value'],
  ['FT.HYBRID i SEARCH red SCORER bm25std VSIM @v $v', 'No such scorer bm25std'],
  [search('red', 'SCORER bm25std'), 'No such scorer bm25std'],
  [search('*', 'FILTER zz 1 5'), "Unknown Field 'zz'"],
  [search('*', 'FILTER g 1 5'), 'Field is not a numeric field, field: g'],
  [search('*', "FILTER n '' 5"), 'Numeric/Geo filter value/s cannot be empty'],
  [search('*', 'GEOFILTER g 10 50 5 km'), 'Field is not a geo field, field: g'],
  [search('*', 'GEOFILTER p 10 50 5 parsecs'), 'Unknown distance unit parsecs'],
  [search('*', 'ADDSCORES'), 'ADDSCORES is not supported on FT.SEARCH'],
  [search('*', 'GROUPBY 1 @g'), 'mutually exclusive'],
  [search('@p:[$v 50 1 km]'), 'Invalid numeric value (aaaabbbb) for parameter `v`'],
  [search(`${'a'.repeat(1025)}*`), 'PREFIX query string is too long'],
  [search('@t:*ed'), 'Contains query on fields without WITHSUFFIXTRIE support'],
  [search('*=>[KNN 1 @v $v BATCH_SIZE 5]'), 'SEARCH_HYBRID_ATTR_NON_HYBRID'],
  [search('*=>[KNN 1 @v $v AS d]=>{$yield_distance_as:e}'), 'twice for vector query: d and e'],
  [search('*=>[KNN 300000000000000000 @v $v]'), 'must not exceed 288230376151711744'],
  [knn('HYBRID_POLICY ADHOC_BF BATCH_SIZE 5'), 'SEARCH_ADHOC_BATCH_SIZE_IRRELEVANT'],
  [knn('EF_RUNTIME 5 HYBRID_POLICY ADHOC_BF'), 'SEARCH_ADHOC_EF_RUNTIME_IRRELEVANT'],
  [knn('EF_RUNTIME 5 EF_RUNTIME 6'), 'SEARCH_PARAM_DUP'],
  [knn('EPSILON 0.1'), 'SEARCH_RANGE_ATTR_NON_RANGE'],
  [knn('HYBRID_POLICY ADHOC'), 'SEARCH_HYBRID_POLICY_BAD'],
  [aggregate('LIMIT 1000001 1'), 'OFFSET exceeds maximum of 1000000'],
  [aggregate('SUMMARIZE'), 'SUMMARIZE is not supported on FT.AGGREGATE'],
  [aggregate('FORMAT xml'), 'FORMAT xml is not supported'],
  [aggregate('APPLY substr("abc",NULL,1) AS x'), 'expected a number'],
  ['FT.SEARCH plain red HIGHLIGHT', 'Cannot use HIGHLIGHT/SUMMARIZE'],
  [aggregate('HIGHLIGHT'), 'HIGHLIGHT is not supported on FT.AGGREGATE'],
  [aggregate('LOAD 1 g FILTER @g==red'), 'value for expr->pred.right'],
  [aggregate('LOAD 3 @t AS AS'), 'Alias for LOAD cannot be `AS`'],
  [aggregate('GROUPBY 0 REDUCE QUANTILE 3 @n 0.5 5000'), 'Invalid resolution'],
  ['FT.CREATE j SCHEMA a\0b TAG', 'Field name cannot contain null bytes'],
  [`FT.CREATE j SCHEMA v VECTOR HNSW 8 ${VECTOR} EPSILON -1`, 'HNSW index `EPSILON`'],
  [`FT.ALTER i SCHEMA ADD ${textFields(31)}`, 'Cannot add more fields'],
] as const;

const ACCEPTED = [
  'FT.SEARCH i * FILTER zz 1 5',
  search(`${'é'.repeat(1024)}*`),
  search('*ed @s:*ed @t:re*'),
  knn('HYBRID_POLICY BATCHES BATCH_SIZE 5 EF_RUNTIME 5'),
  hybrid('FILTER @g:{x} LOAD 1 @n FILTER @n>0'),
  aggregate('LIMIT 0 1000001'),
  `FT.ALTER i SCHEMA ADD ${textFields(30)}`,
];

it("rejects the invalid commands in Redis's catalogue of search errors, and accepts the nearest valid forms", async () => {
  await using server = await startServer(OPTIONS);
  const { primary } = server;
  await run(
    primary,
    `FT.CREATE i SCHEMA t TEXT s TEXT WITHSUFFIXTRIE g TAG n NUMERIC p GEO v VECTOR HNSW 6 ${VECTOR}`,
  );
  await run(primary, 'FT.CREATE plain NOHL SCHEMA t TEXT');
  await run(primary, 'HSET d t red g x n 1 p 10,50 v aaaabbbb');
  for (const [line, message] of REJECTED) await expect(run(primary, line), line).rejects.toThrow(message);
  for (const line of ACCEPTED) await expect(run(primary, line), line).resolves.toBeDefined();
});
