/** Has the clients of a real server told other addresses than those that the server announces. */

import type { ClusterState } from '../../cluster/cluster-state.js';
import type { ToldAddress, ToldAddresses } from '../../cluster/describe/endpoint.js';
import type { ClusterNode } from '../../cluster/membership/cluster-node.js';
import type { ByteString } from '../../resp/byte-string.js';
import { encodeItem, parseReply, type ReplyItem } from './reply-tree.js';

const REDIRECTION = /^-(MOVED|ASK) (\d+) (.*):(\d+)\r\n$/;
const NODE_ID = /^[0-9a-f]{40}$/;
const ERROR_MARK = '-'.charCodeAt(0);

/** @param told by node id; null: the client is told what the server says. */
export function withToldAddresses(
  argv: readonly ByteString[],
  bytes: Buffer,
  state: ClusterState | null,
  told: ToldAddresses,
): Buffer {
  if (state === null) return bytes;
  if (bytes[0] === ERROR_MARK) return redirection(bytes, state, told);
  if (argv[0]?.toLowerCase() !== 'cluster') return bytes;
  const rewrite = REWRITERS[argv[1]?.toLowerCase() ?? ''];
  if (rewrite === undefined) return bytes;
  const reply = parseReply(bytes);
  rewrite(reply, state, told);
  return Buffer.from(encodeItem(reply), 'latin1');
}

function redirection(bytes: Buffer, state: ClusterState, told: ToldAddresses): Buffer {
  const [, word, slot, host = '', port] = REDIRECTION.exec(bytes.toString('latin1')) ?? [];
  if (word === undefined) return bytes;
  const isMeant = (node: ClusterNode): boolean =>
    (node.port === Number(port) || node.tlsPort === Number(port)) &&
    (host === node.ip || host === node.hostname || host === '' || host === '?');
  const address = addressOf(state.nodes.list.find(isMeant)?.id, told);
  return address === null ? bytes : Buffer.from(`-${word} ${slot} ${address.host}:${address.port}\r\n`);
}

function addressOf(id: string | undefined, told: ToldAddresses): ToldAddress | null {
  return id === undefined ? null : told(id);
}

type Rewriter = (reply: ReplyItem, state: ClusterState, told: ToldAddresses) => void;

const REWRITERS: Readonly<Record<string, Rewriter>> = {
  slots: (reply, state, told) => {
    for (const range of reply.items ?? []) {
      for (const node of range.items?.slice(2) ?? []) {
        const [endpoint, port, id] = node.items ?? [];
        const address = addressOf(id?.text ?? undefined, told);
        if (address === null || endpoint === undefined || port === undefined) continue;
        // A name stays one.
        if (endpoint.text === state.nodes.get(id?.text ?? '')?.ip || endpoint.text === '')
          endpoint.text = address.host;
        port.text = String(address.port);
      }
    }
  },
  shards: (reply, _state, told) => {
    for (const shard of reply.items ?? []) {
      const nodes = fieldOf(shard, 'nodes');
      for (const node of nodes?.items ?? []) {
        const address = addressOf(fieldOf(node, 'id')?.text ?? undefined, told);
        if (address === null) continue;
        const ip = fieldOf(node, 'ip');
        const endpoint = fieldOf(node, 'endpoint');
        if (endpoint !== undefined && endpoint.text === ip?.text) endpoint.text = address.host;
        if (ip !== undefined) ip.text = address.host;
        for (const name of ['port', 'tls-port']) {
          const port = fieldOf(node, name);
          if (port !== undefined) port.text = String(address.port);
        }
      }
    }
  },
  nodes: (reply, _state, told) => {
    if (reply.text === null) return;
    // `id ip:port@busPort,hostname flags ...`
    reply.text = reply.text
      .split('\n')
      .map((line) => {
        const [id = '', , ...rest] = line.split(' ');
        const address = NODE_ID.test(id) ? told(id) : null;
        const tail = /@\S*/.exec(line)?.[0] ?? '';
        return address === null ? line : [id, `${address.host}:${address.port}${tail}`, ...rest].join(' ');
      })
      .join('\n');
  },
};

/** Of a map, which RESP2 has as a list. */
function fieldOf({ items }: ReplyItem, name: string): ReplyItem | undefined {
  const index = items?.findIndex((item, place) => place % 2 === 0 && item.text === name) ?? -1;
  return index < 0 ? undefined : items?.[index + 1];
}
