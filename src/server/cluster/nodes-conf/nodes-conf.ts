/** Writes nodes.conf, the file in which a node keeps its view of the cluster (cluster.c, clusterSaveConfig). nodes-conf-reader.ts reads it. */
import { DEFAULT_VERSION, type RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ClusterState } from '../cluster-state.js';
import { formatNodeAddress, formatNodeLine, type NodeLine, nodeLineOf } from '../describe/describe-nodes.js';
import type { NodeDescription } from '../membership/node-description.js';

const keepsAuxiliaryFields = since('7.2');

export { CorruptNodesConfError, readNodesConf } from './nodes-conf-reader.js';

const keepsClientEndpoints = since({ valkey: '8.0.0' });

/** The text of nodes.conf, without nodes in handshake. Redis 7.0 writes no auxiliary fields. */
export function writeNodesConf(state: ClusterState, version: RedisVersion = DEFAULT_VERSION): string {
  return captureNodesConf(state, version)();
}

/** Captures the current configuration. @returns a function that formats it on demand. */
export function captureNodesConf(state: ClusterState, version: RedisVersion = DEFAULT_VERSION): () => string {
  const lines: NodeLine[] = [];
  const times = new Float64Array(2 * state.nodes.size);
  for (const node of state.nodes.list) {
    if (node.inHandshake) continue;
    times[2 * lines.length] = node.pingSentMs;
    times[2 * lines.length + 1] = node.pongReceivedMs;
    lines.push(shared(nodeLineOf(state, node)));
  }
  const { currentEpoch, lastVoteEpoch } = state;
  const tls = state.host.config['tls-cluster'];
  const hasClientFields = keepsClientEndpoints(state.version);
  return () => {
    let text = '';
    for (const [index, line] of lines.entries()) {
      const [pingSentMs = 0, pongReceivedMs = 0] = times.subarray(2 * index, 2 * index + 2);
      const address = keepsAuxiliaryFields(version)
        ? addressWithAuxiliaryFields(line.description, hasClientFields)
        : plainAddress(line.description, tls);
      text += `${formatNodeLine({ ...line, pingSentMs, pongReceivedMs }, address)}\n`;
    }
    return `${text}vars currentEpoch ${currentEpoch} lastVoteEpoch ${lastVoteEpoch}\n`;
  };
}

const lastLines = new WeakMap<NodeDescription, NodeLine>();

/**
 * Reuses an earlier line that is equal apart from its times. A thousand nodes keep a million lines, most of them equal.
 */
function shared(line: NodeLine): NodeLine {
  const last = lastLines.get(line.description);
  const isSame =
    last?.id === line.id &&
    last.flags === line.flags &&
    last.masterId === line.masterId &&
    last.epoch === line.epoch &&
    last.isConnected === line.isConnected &&
    last.slots === line.slots &&
    last.openSlots === line.openSlots;
  if (isSame) return last;
  lastLines.set(line.description, line);
  return line;
}

/** The address field since 7.2. It includes tls-port even if that is 0. */
function addressWithAuxiliaryFields(node: NodeDescription, hasClientFields: boolean): ByteString {
  const fields = hasClientFields ? clientFields(node) : '';
  const nodename = node.nodename === '' ? '' : `,nodename=${node.nodename}`;
  return `${formatNodeAddress(node, node.port)},${node.hostname}${fields},tls-port=${node.tlsPort}${nodename},shard-id=${node.shardId}`;
}

function clientFields(node: NodeDescription): string {
  const fields = {
    'availability-zone': node.availabilityZone,
    'client-tls-port': node.clientTlsPort,
    'client-tcp-port': node.clientPort,
    'client-ipv6': node.clientIpv6,
    'client-ipv4': node.clientIpv4,
  };
  let text = '';
  for (const [name, value] of Object.entries(fields)) if (value) text += `,${name}=${value}`;
  return text;
}

/** The address field of Redis 7.0, whose only client port is the TLS port if tls-cluster is on. */
function plainAddress(node: NodeDescription, tls: boolean): ByteString {
  const address = formatNodeAddress(node, tls ? node.tlsPort : node.port);
  return node.hostname === '' ? address : `${address},${node.hostname}`;
}
