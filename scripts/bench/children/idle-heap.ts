/** Measures the memory of an idle node in a cluster of six. Needs --expose-gc. */
import { type Cluster, startCluster } from '../../../src/index.js';
import { memoryInUse } from '../measure.js';

export interface IdleHeap {
  /** On the heap, bytes for each node. */
  readonly heapBytes: number;
  /** Outside of the heap (typed arrays and buffers), bytes for each node. */
  readonly bufferBytes: number;
}

/** Several clusters are started, because the measurement of a single one is too noisy. */
const CLUSTERS = 8;
const NODES_IN_CLUSTER = 6;

export async function idleHeap(): Promise<IdleHeap> {
  // The first cluster loads code and creates shared tables, which must not count as the memory of a node.
  await (await startCluster(3, 1)).stop();
  const before = await memoryInUse();
  const clusters: Cluster[] = [];
  for (let count = 0; count < CLUSTERS; count++) clusters.push(await startCluster(3, 1, { clock: 'manual' }));
  const after = await memoryInUse();
  for (const cluster of clusters) await cluster.stop();
  const nodes = CLUSTERS * NODES_IN_CLUSTER;
  return {
    heapBytes: (after.heapUsed - before.heapUsed) / nodes,
    bufferBytes: (after.arrayBuffers - before.arrayBuffers) / nodes,
  };
}
