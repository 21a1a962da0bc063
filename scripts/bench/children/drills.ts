/** Runs the drills of a cluster in turn, each on new nodes, with the options that the manual recommends for ioredis. */
import { connectAsPrinted } from '../../generate/client-recovery/clients.js';
import { importLibrary } from '../built-package.js';
import { type Cost, costOf } from '../measure.js';

/** The default of built-in nodes and of Redis. With `engine`, ours is shorter. */
const NODE_TIMEOUT_MS = 15_000;

/**
 * @param args [entry of the built package, engine]
 * @returns the cost of each drill, with the start and stop of its nodes, and then the cost of all
 */
export async function runDrills([entry = '', engine = '']: readonly string[]): Promise<Cost[]> {
  const { drills, startCluster } = await importLibrary(entry);
  const costs: Cost[] = [];
  for (const name of drills.cluster) {
    const cost = await costOf(async () => {
      const cluster = await startCluster(3, 1, { engine, nodeTimeout: NODE_TIMEOUT_MS, seed: 1 });
      const drill = async () => {
        const counter = await connectAsPrinted(cluster, 'Cluster', {
          library: 'ioredis',
          options: 'recommended',
        });
        await cluster.drill(name, () => counter.incr('visits')).finally(counter.close);
      };
      await (cluster.hasVirtualTime ? cluster.inVirtualTime(drill) : drill()).finally(() => cluster.stop());
    });
    costs.push(cost);
  }
  const sumOf = (field: keyof Cost): number => costs.reduce((sum, cost) => sum + cost[field], 0);
  return [...costs, { wallMs: sumOf('wallMs'), cpuMs: sumOf('cpuMs') }];
}
