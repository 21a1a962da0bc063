/**
 * Runs a cluster, by default of one node, until the parent disconnects. It sends its port first, and then its CPU
 * time on request.
 */
import { startCluster } from '../../../src/index.js';
import { cpuMs } from '../measure.js';

export interface ServerAnswer {
  readonly port: number;
  /** CPU time of the process so far. */
  readonly cpuMs: number;
}

export async function serve([masters = '1', replicas = '0']: readonly string[]): Promise<void> {
  const cluster = await startCluster(Number(masters), Number(replicas));
  const { port } = cluster.nodes[0] ?? {};
  if (port === undefined) throw new Error('the cluster has no node');
  const say = (): void => {
    const answer: ServerAnswer = { port, cpuMs: cpuMs() };
    process.send?.(answer);
  };
  process.on('message', say);
  say();
  await new Promise<void>((resolve) => {
    process.once('disconnect', () => resolve());
  });
  await cluster.stop();
}
