/** Failures leave a page of the cluster where somebody wants it: by the option `report`, or by the environment. */

import { RedisTestClusterError } from '../base/error.js';
import type { RemoteCluster } from '../remote/remote-cluster.js';
import type { SimulateOptions } from '../simulation/simulation-options.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import type { Deployment } from '../topologies/deployment.js';

const VARIABLE = 'REDIS_TEST_CLUSTER_REPORT';

/** What a page has beside the cluster. */
export interface ReportDetails {
  /** The line that repeats the failure. */
  readonly repeat?: string;
  /** What repeats a run of simulate(); or why the playground cannot repeat it. */
  readonly run?: SimulateOptions | string;
}

/** The same promise; when it fails, its error says where the report is. */
export async function reported<T>(cluster: Deployment, wait: Promise<T>): Promise<T> {
  try {
    return await wait;
  } catch (error) {
    if (error instanceof RedisTestClusterError && error.code === 'TIMEOUT')
      await report(cluster as Cluster, error);
    throw error;
  }
}

/** Adds to the message where the report is. */
export async function report(cluster: Cluster, error: Error, details?: ReportDetails): Promise<void> {
  try {
    const file = await reportOf(cluster, error.message, details);
    if (file !== null) error.message += `\nreport: ${file}`;
  } catch (cause) {
    error.message += `\nno report could be written: ${(cause as Error).message}`;
  }
}

/**
 * Writes one HTML file that shows the cluster as it is now, with its timeline and the last commands, where pages about failures are
 * wanted: by the option `report` of startCluster() or the environment variable REDIS_TEST_CLUSTER_REPORT. It opens from disk.
 * Waits in vain do it by themselves, and so do failed tests that have their cluster from `redis-test-cluster/vitest`.
 *
 * @param cluster of this process or of another one, which writes it then.
 * @param failure what failed, in words.
 * @returns the file; null when no pages are wanted.
 * @throws RedisTestClusterError STOPPED
 * @example
 * const file = await writeReport(cluster, 'the cart was empty');
 */
export async function writeReport(
  cluster: Deployment | RemoteCluster,
  failure: string,
): Promise<string | null> {
  if ('writeReport' in cluster) return await cluster.writeReport(failure);
  cluster.parts.running.assertRunning();
  return await reportOf(cluster as Cluster, String(failure));
}

async function reportOf(
  cluster: Cluster,
  failure: string,
  details: ReportDetails = {},
): Promise<string | null> {
  const folder = cluster.parts.reportFolder ?? process.env[VARIABLE] ?? '';
  if (folder === '') return null;
  const { writePage } = await import('./write-page.js');
  return await writePage(folder, cluster, failure, details);
}
