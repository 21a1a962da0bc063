/** Replaces the node addresses in a real server's replies with those that its clients should use. */
import type { AdvertisedAddress, AdvertisedAddresses } from '../../../server/cluster/describe/endpoint.js';
import type { ClusterNode } from '../../../server/cluster/membership/cluster-node.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import {
  decodeReplyItem,
  encodeReplyItem,
  type ReplyFrame,
  type ReplyItem,
} from '../../../server/resp/reply-decoder.js';

export interface AddressesForClients {
  /** Maps a node id to the address for clients. The id is empty for an address of no known node. */
  readonly announced: AdvertisedAddresses;
  /** Whether host names are replaced as well as IP addresses. */
  readonly replacesNames: boolean;
  readonly nodes: readonly ClusterNode[];
}

const REDIRECTION = /^-(MOVED|ASK) (\d+) (.*):(\d+)\r\n$/;
/**
 * Matches the start of a CLUSTER NODES line: `id ip:port@busPort,hostname`. RESP3 puts `txt:` before the
 * first.
 */
const NODE_LINE = /(?<=^|^txt:)([0-9a-f]{40}) \S*?(@\d+)(,[^, ]+)?/gm;

export function withAdvertisedRedirection(error: ByteString, addresses: AddressesForClients): ByteString {
  const [, word, slot, host = '', port] = REDIRECTION.exec(error) ?? [];
  if (word === undefined) return error;
  const candidates = addresses.nodes.filter(
    (node) =>
      [node.port, node.tlsPort, node.clientPort, node.clientTlsPort].includes(Number(port)) &&
      [node.ip, node.hostname, node.clientIpv4, node.clientIpv6, '', '?'].includes(host),
  );
  // A redirect without a host can match several nodes with the same port, so prefer the owner of the slot.
  const target = candidates.find(({ slots }) => slots.has(Number(slot))) ?? candidates[0];
  const address = addresses.announced(target?.id ?? '');
  if (address === null) return error;
  return `-${word} ${slot} ${endpointOf(host, target?.ip, address, addresses)}:${address.port}\r\n`;
}

/** Replaces the node addresses in the reply to a CLUSTER subcommand, whose name is given in lower case. */
export function withAdvertisedAddresses(
  subcommand: string,
  frame: ReplyFrame,
  addresses: AddressesForClients,
): ReplyFrame {
  const rewrite = REWRITERS.get(subcommand);
  if (rewrite === undefined) return frame;
  const reply = decodeReplyItem(frame);
  for (const item of reply.items ?? [reply]) rewrite(item, addresses);
  return [encodeReplyItem(reply)];
}

const REWRITERS = new Map([
  ['slots', rewriteSlotRange],
  ['shards', rewriteShard],
  ['nodes', rewriteNodeLines],
  ['replicas', rewriteNodeLines],
  ['slaves', rewriteNodeLines],
]);

function endpointOf(
  endpoint: ByteString,
  ip: string | null | undefined,
  address: AdvertisedAddress,
  { replacesNames }: AddressesForClients,
): ByteString {
  return replacesNames || endpoint === ip ? address.host : endpoint;
}

function rewriteSlotRange(range: ReplyItem, addresses: AddressesForClients): void {
  for (const node of range.items?.slice(2) ?? []) {
    const [endpoint, port, id, metadata] = node.items ?? [];
    const address = addresses.announced(id?.text ?? '');
    if (address === null || endpoint === undefined || port === undefined) continue;
    // CLUSTER SLOTS lists a node's IP address as its endpoint, or in the metadata if the endpoint is a
    // hostname or null. A null endpoint means "this host".
    const ip = fieldOf(metadata, 'ip')?.text ?? endpoint.text;
    if (endpoint.type === '$' && endpoint.text !== null)
      endpoint.text = endpointOf(endpoint.text, ip, address, addresses);
    port.text = String(address.port);
    rewriteFields(metadata, address, addresses);
  }
}

function rewriteShard(shard: ReplyItem, addresses: AddressesForClients): void {
  for (const node of fieldOf(shard, 'nodes')?.items ?? []) {
    const address = addresses.announced(fieldOf(node, 'id')?.text ?? '');
    if (address === null) continue;
    const endpoint = fieldOf(node, 'endpoint');
    if (endpoint?.text != null)
      endpoint.text = endpointOf(endpoint.text, fieldOf(node, 'ip')?.text, address, addresses);
    rewriteFields(node, address, addresses);
  }
}

function rewriteFields(
  map: ReplyItem | undefined,
  { host, port }: AdvertisedAddress,
  addresses: AddressesForClients,
): void {
  const values = { ip: host, port, 'tls-port': port, ...(addresses.replacesNames ? { hostname: host } : {}) };
  for (const [name, value] of Object.entries(values)) {
    const field = fieldOf(map, name);
    if (field !== undefined && (field.text !== '' || name === 'ip')) field.text = String(value);
  }
}

function rewriteNodeLines(lines: ReplyItem, { announced, replacesNames }: AddressesForClients): void {
  lines.text &&= lines.text.replace(NODE_LINE, (start, id: string, bus: string, name = '') => {
    const address = announced(id);
    if (address === null) return start;
    return `${id} ${address.host}:${address.port}${bus}${replacesNames && name !== '' ? `,${address.host}` : name}`;
  });
}

/** A value of a map, which RESP2 sends as a flat array. */
function fieldOf(map: ReplyItem | undefined, name: string): ReplyItem | undefined {
  const index = map?.items?.findIndex((item, place) => place % 2 === 0 && item.text === name) ?? -1;
  return index < 0 ? undefined : map?.items?.[index + 1];
}
