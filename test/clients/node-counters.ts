/** A node's counters show which node served a client, and which redirects the client got. */
import type { Cluster, TestNode } from '../../src/index.js';

/** How often the node answered with this error, such as MOVED, since it started. */
export async function errorCount(node: TestNode, code: string): Promise<number> {
  const info = String(await node.command('INFO', 'errorstats'));
  return Number(new RegExp(`^errorstat_${code}:count=(\\d+)`, 'm').exec(info)?.[1] ?? 0);
}

/** How often the node ran the command, such as `get`, since it started. */
export async function callCount(node: TestNode, command: string): Promise<number> {
  const info = String(await node.command('INFO', 'commandstats'));
  return Number(new RegExp(`^cmdstat_${command}:calls=(\\d+)`, 'm').exec(info)?.[1] ?? 0);
}

/** Client sockets that are open on all nodes together. */
export function connectionCount(cluster: Cluster): number {
  return cluster.nodes.reduce((count, node) => count + node.connectionCount, 0);
}

/** Polling options for a condition that takes a few turns of the event loop, even on a busy machine. */
export const POLL_OPTIONS = { interval: 1, timeout: 15_000 };
