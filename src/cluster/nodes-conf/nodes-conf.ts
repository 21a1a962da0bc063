/** Writes nodes.conf, the file in which a node keeps its view of the cluster (cluster.c, clusterSaveConfig). nodes-conf-reader.ts reads it. */
import { DEFAULT_VERSION, type RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ClusterState } from '../cluster-state.js';
import { lineOf, type NodeLine, nodeAddress, textOfLine } from '../describe/describe-nodes.js';
import type { NodeDescription } from '../membership/node-description.js';

const keepsAuxiliaryFields = since('7.2');

export { CorruptNodesConfError, readNodesConf } from './nodes-conf-reader.js';

const keepsClientEndpoints = since({ valkey: '8.0.0' });

/** Nodes whose handshake is not over are left out. @param version 7.0 writes no auxiliary fields. */
export function writeNodesConf(state: ClusterState, version: RedisVersion = DEFAULT_VERSION): string {
  return nodesConfOf(state, version)();
}

/** The same of what the node knows now. @returns what makes the text, whenever it is wanted. */
export function nodesConfOf(state: ClusterState, version: RedisVersion = DEFAULT_VERSION): () => string {
  const lines: NodeLine[] = [];
  for (const node of state.nodes.list) if (!node.inHandshake) lines.push(lineOf(state, node));
  const { currentEpoch, lastVoteEpoch } = state;
  const tls = state.host.config['tls-cluster'];
  const tellsClientFields = keepsClientEndpoints(state.version);
  return () => {
    let text = '';
    for (const line of lines) {
      const address = keepsAuxiliaryFields(version)
        ? addressWithAuxiliaryFields(line.description, tellsClientFields)
        : plainAddress(line.description, tls);
      text += `${textOfLine(line, address)}\n`;
    }
    return `${text}vars currentEpoch ${currentEpoch} lastVoteEpoch ${lastVoteEpoch}\n`;
  };
}

/** The TLS port is written even when there is none. */
function addressWithAuxiliaryFields(node: NodeDescription, tellsClientFields: boolean): ByteString {
  const fields = tellsClientFields ? clientFields(node) : '';
  const nodename = node.nodename === '' ? '' : `,nodename=${node.nodename}`;
  return `${nodeAddress(node, node.port)},${node.hostname}${fields},tls-port=${node.tlsPort}${nodename},shard-id=${node.shardId}`;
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

/** 7.0 saves the port that the nodes of the cluster use among themselves. */
function plainAddress(node: NodeDescription, tls: boolean): ByteString {
  const address = nodeAddress(node, tls ? node.tlsPort : node.port);
  return node.hostname === '' ? address : `${address},${node.hostname}`;
}
