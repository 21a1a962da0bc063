/** Writes and selective queries on 100,000 documents against 1,000, and a KNN query over large vectors. */
import { startServer, type TestNode } from '../../../src/index.js';
import { type Cost, costOf, medianCost } from '../measure.js';
import { msWithCpu, type Row } from '../report.js';

const SIZES = { small: 1000, large: 100_000 };
const REPEATS = 200;
const ROUNDS = 15;
const VECTORS = 10_000;
const DIMENSIONS = 1536;

type Work = (node: TestNode, index: string, n: number) => Promise<unknown>;

const write: Work = (node, index, n) =>
  node.command(
    'HSET',
    `${index}:${n}`,
    'title',
    `running shoes model${n}x`,
    'kind',
    'common',
    'id',
    `id${n}`,
    'n',
    n,
  );

const WORK: Record<string, Work> = {
  writes: write,
  'queries for one tag among a common word': (node, index, n) =>
    node.command('FT.SEARCH', index, `shoe @id:{id${n}}`),
  'queries for a short range': (node, index, n) =>
    node.command('FT.SEARCH', index, `@kind:{common} @n:[${n} ${n + 5}]`, 'SORTBY', 'n'),
  'queries for a prefix': (node, index, n) => node.command('FT.SEARCH', index, `model${n}x*`),
};

export async function benchSearch(): Promise<Row[]> {
  // In this order, so that the garbage of the documents is not collected during a KNN query.
  return [...(await benchVectors()), ...(await benchDocuments())];
}

async function benchDocuments(): Promise<Row[]> {
  await using server = await startServer({ modules: ['search'], clock: 'manual' });
  const node = server.primary;
  for (const [index, size] of Object.entries(SIZES)) {
    await node.command(
      'FT.CREATE',
      index,
      ...`PREFIX 1 ${index}: SCHEMA title TEXT kind TAG id TAG n NUMERIC`.split(' '),
    );
    for (let n = 0; n < size; n++) await write(node, index, n);
  }
  const rows: Row[] = [];
  for (const [what, work] of Object.entries(WORK)) {
    const costs: Record<keyof typeof SIZES, Cost[]> = { small: [], large: [] };
    const repeat = async (index: string): Promise<void> => {
      for (let n = 0; n < REPEATS; n++) await work(node, index, n);
    };
    for (let round = 0; round < ROUNDS; round++)
      for (const index of ['small', 'large'] as const) costs[index].push(await costOf(() => repeat(index)));
    const [small, large] = [medianCost(costs.small), medianCost(costs.large)];
    rows.push({
      what: `${REPEATS} ${what}, 100,000 documents`,
      ours: msWithCpu(large),
      ratio: `${(large.cpuMs / small.cpuMs).toFixed(2)} of the CPU time with 1,000`,
    });
  }
  return rows;
}

function vectorOf(n: number): Buffer {
  const vector = new Float32Array(DIMENSIONS);
  for (let at = 0; at < DIMENSIONS; at++) vector[at] = ((n + 1) * (at + 7919)) % 1009;
  return Buffer.from(vector.buffer);
}

async function benchVectors(): Promise<Row[]> {
  const rows: Row[] = [];
  for (const metric of ['COSINE', 'L2']) {
    await using server = await startServer({ modules: ['search'], clock: 'manual' });
    const node = server.primary;
    const field = `v VECTOR HNSW 6 TYPE FLOAT32 DIM ${DIMENSIONS} DISTANCE_METRIC ${metric}`;
    await node.command('FT.CREATE', 'vectors', 'SCHEMA', ...field.split(' '));
    for (let n = 0; n < VECTORS; n++) await node.command('HSET', `v:${n}`, 'v', vectorOf(n));
    const costs: Cost[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const query = ['*=>[KNN 10 @v $q]', 'NOCONTENT', 'PARAMS', 2, 'q', vectorOf(round), 'DIALECT', 2];
      costs.push(await costOf(() => node.command('FT.SEARCH', 'vectors', ...query)));
    }
    rows.push({
      what: `KNN 10 over 10,000 vectors of 1,536 dimensions, ${metric}`,
      ours: msWithCpu(medianCost(costs)),
    });
  }
  return rows;
}
