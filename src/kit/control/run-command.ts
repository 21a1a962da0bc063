/** Runs a command for a caller in another process, who may disconnect or want redirects followed. */
import { findNode } from '../../api/node-names.js';
import type { CommandArgument } from '../../api/types/nodes.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { Deployment } from '../topologies/deployment.js';

/** The limit on redirects to follow, because nodes with stale views can redirect in a loop. */
const MAX_REDIRECTS = 16;

export async function runRemoteCommand(
  cluster: Deployment,
  method: 'command' | 'commandBuffer',
  params: { readonly node: TestNode; readonly args: readonly CommandArgument[]; readonly follow?: boolean },
  signal: AbortSignal | undefined,
): Promise<unknown> {
  let { node } = params;
  let isAsking = false;
  // Close the connection if the caller disconnects. An abandoned blocking command would hold up every later
  // command on the node's connection.
  const abandon = (): void => node.forgetConnection();
  signal?.addEventListener('abort', abandon);
  try {
    for (let redirects = 0; ; redirects++) {
      try {
        const [, reply] = await Promise.all([
          isAsking && node.command('ASKING'),
          node[method](...params.args),
        ]);
        return reply;
      } catch (error) {
        const [, kind, address] = /^(MOVED|ASK) \d+ (\S+)$/.exec((error as Error).message) ?? [];
        const target = params.follow === true && address !== undefined ? nodeAt(cluster, address) : undefined;
        if (target === undefined || redirects === MAX_REDIRECTS) throw error;
        if (await isPartOfTransaction(node, params.args)) throw error;
        node = target;
        isAsking = kind === 'ASK';
      }
    }
  } finally {
    signal?.removeEventListener('abort', abandon);
  }
}

/**
 * Whether a command that the node has just redirected belongs to a transaction. The node discards that
 * transaction, so no other node may run a part of it.
 */
async function isPartOfTransaction(node: TestNode, [name]: readonly CommandArgument[]): Promise<boolean> {
  const word = ArrayBuffer.isView(name) ? Buffer.from(name).toString() : String(name);
  if (word.toUpperCase() === 'EXEC') return true;
  // Only the node knows, because other callers share the connection. A queued PING is discarded too.
  return (await node.command('PING').catch(() => null)) === 'QUEUED';
}

/**
 * Finds the node of a redirect by its port. The address may be a mapped one, or have an announced hostname or
 * no host.
 */
function nodeAt({ nodes, kit }: Deployment, address: string): TestNode | undefined {
  return findNode(nodes, kit.addresses.natMap[address]?.port ?? address.split(':').at(-1));
}
