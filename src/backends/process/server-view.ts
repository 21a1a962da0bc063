/** What a real server knows of its cluster, in the form in which our own nodes know it: so that whoever looks at one can look at the other. */

import type { ClusterState } from '../../cluster/cluster-state.js';
import type { BusLink, ClusterNode } from '../../cluster/membership/cluster-node.js';
import { readNodesConf } from '../../cluster/nodes-conf/nodes-conf.js';
import type { ClusterHost } from '../../cluster/ports.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ServerCommands, ServerReply } from './server-commands.js';

export interface ServerView {
  readonly state: ClusterState;
  readonly offset: number;
  readonly isMasterLinkUp: boolean;
  /** Of slots that are on their way from or to this node. */
  readonly keys: ReadonlyMap<number, readonly ByteString[]>;
}

const MOST_KEYS = '1000000';

export async function lookAt(server: ServerCommands, host: ClusterHost): Promise<ServerView | null> {
  const [nodes, info, replication, slots] = await Promise.all([
    server.run('CLUSTER', 'NODES'),
    server.run('CLUSTER', 'INFO'),
    server.run('INFO', 'replication'),
    server.run('CLUSTER', 'SLOTS'),
  ]);
  if (typeof nodes !== 'string' || typeof info !== 'string' || typeof replication !== 'string') return null;
  const epoch = fieldOf(info, 'cluster_current_epoch');
  // nodes.conf has the same lines, but for nodes that are not known yet.
  const lines = nodes.split('\n').filter((line) => !/ (?:\S+,)?(?:handshake|noaddr)[, ]/.test(line));
  const state = readNodesConf(`${lines.join('\n')}\nvars currentEpoch ${epoch} lastVoteEpoch 0\n`, host);
  state.ok = fieldOf(info, 'cluster_state') === 'ok';
  state.todo = 0;
  const listed = new Set(textsOf(slots ?? null));
  for (const node of state.nodes.list) if (listed.has(node.id)) node.replicationOffset = 1;
  const fields = lines.map((line) => line.split(' '));
  const connected = new Set(fields.filter(([, , , , , , , link]) => link === 'connected').map(([id]) => id));
  for (const node of state.nodes.list) if (!node.isMyself && connected.has(node.id)) node.link = linkTo(node);
  const open = [...state.slots.migratingTo, ...state.slots.importingFrom].map(([slot]) => slot);
  const keys = await Promise.all(
    open.map(async (slot) => {
      const found = await server.run('CLUSTER', 'GETKEYSINSLOT', String(slot), MOST_KEYS);
      return [slot, textsOf(found)] as const;
    }),
  );
  const isReplica = fieldOf(replication, 'role') === 'slave';
  return {
    state,
    offset: Number(fieldOf(replication, isReplica ? 'slave_repl_offset' : 'master_repl_offset')),
    isMasterLinkUp: fieldOf(replication, 'master_link_status') === 'up',
    keys: new Map(keys),
  };
}

/** To be looked at: the server itself has the real one. */
function linkTo(node: ClusterNode): BusLink {
  return {
    node,
    inbound: false,
    createdAtMs: 0,
    peerIp: node.ip,
    localIp: '',
    sendBufferBytes: 0,
    send: () => undefined,
    close: () => undefined,
  };
}

function fieldOf(text: string, name: string): string {
  return new RegExp(`^${name}:(.*?)\\r?$`, 'm').exec(text)?.[1] ?? '';
}

function textsOf(reply: ServerReply): ByteString[] {
  if (Array.isArray(reply)) return reply.flatMap(textsOf);
  return typeof reply === 'string' ? [reply] : [];
}
