/** Writes an HTML report for a failure if the option `report` or the environment names a folder. */

import { readEnvVariable } from '../../base/environment.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { RemoteCluster } from '../remote/remote-cluster.js';
import type { RemoteDeployment } from '../remote/remote-deployment.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import type { Deployment } from '../topologies/deployment.js';
import type { ReportDetails } from './write-report.js';

const VARIABLE = 'REDIS_TEST_CLUSTER_REPORT';

/** Awaits `wait`. If it times out, writes an HTML report and adds its path to the error. */
export async function withReportOnTimeout<T>(cluster: Deployment, wait: Promise<T>): Promise<T> {
  try {
    return await wait;
  } catch (error) {
    if (error instanceof RedisTestClusterError && error.code === 'TIMEOUT')
      await attachReport(cluster, error);
    throw error;
  }
}

/** Writes a report and adds its path to the message. */
export async function attachReport(
  cluster: Deployment,
  error: Error,
  details?: ReportDetails,
): Promise<void> {
  try {
    const file = await reportOf(cluster, error.message, details);
    if (file !== null) error.message += `\nreport: ${file}`;
  } catch (cause) {
    error.message += `\nno report could be written: ${(cause as Error).message}`;
  }
}

/**
 * Writes an HTML report with the current state, the timeline and the last commands, if the option `report` or the
 * environment variable REDIS_TEST_CLUSTER_REPORT names a folder. A report is written automatically when a wait times out,
 * and when a test fails that got its nodes from a hook, a fixture, the plugin or the wrapper.
 * @param cluster a cluster or server. For a shared one, its own process writes the file.
 * @param failure a description of the failure.
 * @returns the path of the file, or null if reports are off.
 * @throws RedisTestClusterError STOPPED; INVALID_ARGUMENT if the folder cannot be written to.
 * @example
 * const file = await writeReport(cluster, 'the cart was empty');
 */
export async function writeReport(
  cluster: Cluster | RemoteCluster | Deployment | RemoteDeployment,
  failure: string,
): Promise<string | null> {
  if (typeof cluster !== 'object' || cluster === null || !('writeReport' in cluster || 'kit' in cluster))
    throw new RedisTestClusterError(
      'INVALID_ARGUMENT',
      'writeReport(): the first argument must be a cluster, a server or a Sentinel group.',
    );
  if ('writeReport' in cluster) return await cluster.writeReport(String(failure));
  cluster.kit.assertRunning();
  return await reportOf(cluster, String(failure)).catch((cause: NodeJS.ErrnoException) => {
    if (cause.syscall === undefined) throw cause;
    const problem = `writeReport(): cannot write to the report folder: ${cause.message}. Set the option report or ${VARIABLE} to a writable folder.`;
    throw new RedisTestClusterError('INVALID_ARGUMENT', problem, { cause });
  });
}

/** The folder for HTML reports, or null if neither the option nor the environment names one. */
export function reportFolderOf(option: string | null): string | null {
  return (option ?? readEnvVariable(VARIABLE)) || null;
}

async function reportOf(
  cluster: Deployment,
  failure: string,
  details: ReportDetails = {},
): Promise<string | null> {
  const folder = reportFolderOf(cluster.kit.startContext.reportFolder);
  if (folder === null) return null;
  const { writeFailureReport } = await import('./write-report.js');
  return await writeFailureReport(folder, cluster, failure, details);
}
