/** What real servers alone know: their keys, and how far they are. Nodes of this process tell it at once. */

import { hashSlotOfBytes } from '../../fixtures/key-slot.js';
import type { NodeSummary } from '../protocol/shown.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { Deployment } from '../topologies/deployment.js';
import { type KeysPicture, keysPicture } from './keys-picture.js';

interface Facts {
  readonly keys: number;
  readonly offset: number;
  /** Keys in its slots; of a master with not too many. */
  readonly bySlot: ReadonlyMap<number, number>;
}

/** With more keys a server is not asked for their names. */
const MOST_KEYS = 10_000;
const UNKNOWN: Facts = { keys: 0, offset: 0, bySlot: new Map() };

export async function askServers<
  Node extends Pick<NodeSummary, 'name' | 'role' | 'master'> & { readonly lag: number | null },
>(
  cluster: Deployment,
  nodes: readonly Node[],
): Promise<{ readonly nodes: readonly Node[]; readonly keys: KeysPicture }> {
  const asked = await Promise.all(cluster.nodes.map((node) => factsOf(node).catch(() => UNKNOWN)));
  const facts = new Map(cluster.nodes.map(({ name }, index) => [name, asked[index] as Facts]));
  const masters = nodes.filter(({ role }) => role === 'master').map(({ name }) => facts.get(name) ?? UNKNOWN);
  return {
    nodes: nodes.map((node) => {
      const { keys, offset } = facts.get(node.name) ?? UNKNOWN;
      const master = facts.get(node.master ?? '');
      const lag = node.lag === null || master === undefined ? null : Math.max(0, master.offset - offset);
      return { ...node, keys, offset, lag };
    }),
    keys: {
      ...keysPicture(masters.flatMap(({ bySlot }) => [...bySlot])),
      total: masters.reduce((sum, { keys }) => sum + keys, 0),
    },
  };
}

async function factsOf(node: TestNode): Promise<Facts> {
  // One that stands still would answer when it goes on.
  if (node.state !== 'running') return UNKNOWN;
  const keys = Number(await node.command('DBSIZE'));
  const replication = String(await node.command('INFO', 'replication'));
  const [, offset = '0'] =
    /^slave_repl_offset:(\d+)/m.exec(replication) ?? /^master_repl_offset:(\d+)/m.exec(replication) ?? [];
  const bySlot = new Map<number, number>();
  if (node.role === 'master' && keys > 0 && keys <= MOST_KEYS) {
    for (const name of await node.instance.keyNames()) {
      const slot = hashSlotOfBytes(name);
      bySlot.set(slot, (bySlot.get(slot) ?? 0) + 1);
    }
  }
  return { keys, offset: Number(offset), bySlot };
}
