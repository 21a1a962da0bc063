/**
 * Reads nodes.conf of Redis or Valkey (cluster.c, clusterLoadConfig). Each node has a line `<id> <address> <flags>
 * <master> <ping sent> <pong received> <config epoch> <link> <slots> ...`, and one line is `vars currentEpoch <n>
 * lastVoteEpoch <n>`.
 */
import { isValidAuxField } from '../../releases/field-text.js';
import { DEFAULT_VERSION, type RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { splitArguments } from '../../resp/split-arguments.js';
import type { ClusterHost } from '../cluster-host.js';
import { ClusterState } from '../cluster-state.js';
import { BUS_PORT_OFFSET, NODE_ID_LENGTH } from '../constants.js';
import { flagOfName } from '../describe/describe-nodes.js';
import { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { isNodeId } from '../membership/node-id.js';
import { addReplica } from '../shards/replica-list.js';
import { addSlot, addSlotRange, isSlot } from '../slots/slot-assignment.js';

const quotesLine = since('7.2');

/** Thrown for a corrupt nodes.conf. Redis logs this message and exits. */
export class CorruptNodesConfError extends Error {
  override readonly name = 'CorruptNodesConfError';
  /** The first invalid line, with its line ending; the last line if no node is flagged `myself`. */
  readonly line: string;

  constructor(line: string, version: RedisVersion = DEFAULT_VERSION) {
    super(`Unrecoverable error: corrupted cluster config file${quotesLine(version) ? ` "${line}"` : ''}.`);
    this.line = line;
  }
}

/**
 * Parses nodes.conf.
 * @throws CorruptNodesConfError, also for an empty file, which the caller must treat as a new node.
 */
export function readNodesConf(text: string, host: ClusterHost): ClusterState {
  const reader = new NodesConfReader(host);
  let line = '';
  // Each line keeps its line ending, as with fgets().
  for (const [found] of text.matchAll(/[^\n]*\n|[^\n]+$/g)) {
    line = found;
    if (line[0] === '\n' || line[0] === '\0') continue;
    if (!reader.readLine(line)) throw new CorruptNodesConfError(line, host.version);
  }
  const state = reader.finish();
  if (state === null) throw new CorruptNodesConfError(line, host.version);
  return state;
}

const IP_LENGTH_MAX = 45;
const PORT_MAX = 65535;
const FIXED_FIELDS = 8;

/** The parser. Each read method returns false if the file is corrupt. */
class NodesConfReader {
  readonly #host: ClusterHost;
  readonly #version: RedisVersion;
  readonly #nodes = new Map<string, ClusterNode>();
  /** The nodes whose own line has been read. */
  readonly #described = new Set<ClusterNode>();
  readonly #hasShardId = new Set<ClusterNode>();
  readonly #shards = new Set<string>();
  readonly #slots: { readonly node: ClusterNode; readonly first: number; readonly last: number }[] = [];
  readonly #migratingTo: [number, ClusterNode][] = [];
  readonly #importingFrom: [number, ClusterNode][] = [];
  #shardJoins = 0;
  #myself: ClusterNode | null = null;
  #currentEpoch = 0;
  #lastVoteEpoch = 0;

  constructor(host: ClusterHost) {
    this.#host = host;
    this.#version = host.version ?? DEFAULT_VERSION;
  }

  readLine(line: string): boolean {
    const tokens = splitArguments(line, this.#version);
    if (tokens === null || tokens.length === 0) return false;
    if (tokens[0]!.toLowerCase() === 'vars') return this.#readVariables(tokens);
    if (tokens.length < FIXED_FIELDS || !isNodeId(tokens[0]!)) return false;
    const [id, address, flags, master, pingSent, pongReceived, configEpoch] = tokens as [
      string,
      string,
      string,
      string,
      string,
      string,
      string,
    ];
    const node = this.#nodeOf(uniqueText(id));
    if (this.#described.has(node) && refusesDuplicateIds(this.#version)) {
      this.#host.log('warning', `Duplicate nodeid detected: ${id}`);
      return false;
    }
    this.#described.add(node);
    if (!this.#readAddress(node, address) || !this.#readFlags(node, flags)) return false;
    if (!this.#readMaster(node, master)) return false;
    const nowMs = this.#host.nowMs();
    if (readInt(pingSent) !== 0) node.pingSentMs = nowMs;
    if (readInt(pongReceived) !== 0) node.pongReceivedMs = nowMs;
    // A replica's line has its master's config epoch, which is ignored.
    node.configEpoch = node.isReplica && node.replicaOf !== null ? 0 : readUnsigned(configEpoch);
    return tokens.slice(FIXED_FIELDS).every((token) => this.#readSlots(node, token));
  }

  /** Builds the state; null if no node was flagged `myself`. */
  finish(): ClusterState | null {
    if (this.#myself === null) return null;
    const state = new ClusterState(this.#host, this.#myself);
    let maxEpoch = this.#currentEpoch;
    for (const node of this.#nodes.values()) {
      if (node !== this.#myself) state.nodes.add(node);
      maxEpoch = Math.max(maxEpoch, node.configEpoch);
    }
    const overlap = this.#haveOverlap();
    for (const { node, first, last } of this.#slots) {
      // If two lines claim a slot, the first one gets it.
      if (!overlap) addSlotRange(state, node, first, last);
      else for (let slot = first; slot <= last; slot++) addSlot(state, node, slot);
    }
    for (const [slot, node] of this.#migratingTo) state.slots.migratingTo.set(slot, node);
    for (const [slot, node] of this.#importingFrom) state.slots.importingFrom.set(slot, node);
    state.shardJoins = this.#shardJoins;
    // currentEpoch is at least the greatest config epoch, even if the file was edited.
    state.currentEpoch = maxEpoch;
    state.lastVoteEpoch = this.#lastVoteEpoch;
    return state;
  }

  #haveOverlap(): boolean {
    let end = -1;
    for (const { first, last } of [...this.#slots].sort((one, other) => one.first - other.first)) {
      if (first <= end || last < first) return true;
      end = last;
    }
    return false;
  }

  /** Finds the node with this id, or creates one without flags. */
  #nodeOf(id: string): ClusterNode {
    let node = this.#nodes.get(id);
    if (node === undefined) {
      node = new ClusterNode(id, this.#host.random.hex(NODE_ID_LENGTH), 0, this.#host.nowMs());
      this.#nodes.set(id, node);
    }
    return node;
  }

  #readVariables(tokens: readonly ByteString[]): boolean {
    if (tokens.length % 2 === 0) return false;
    for (let index = 1; index < tokens.length; index += 2) {
      const name = tokens[index]!.toLowerCase();
      if (name === 'currentepoch') this.#currentEpoch = readUnsigned(tokens[index + 1]!);
      else if (name === 'lastvoteepoch') this.#lastVoteEpoch = readUnsigned(tokens[index + 1]!);
      else this.#host.log('notice', `Skipping unknown cluster config variable '${tokens[index]}'`);
    }
    return true;
  }

  /** Parses `ip:port[@busport][,hostname[,name=value]...]`. */
  #readAddress(node: ClusterNode, token: ByteString): boolean {
    const [address = '', hostname = '', ...fields] = token.split(',');
    node.hostname = hostname;
    const ports = new Set<string>();
    for (const field of fields) {
      const [name = '', value = '', ...rest] = field.split('=');
      if (!field.includes('=') || rest.length > 0 || !isValidAuxField(name + value, this.#version))
        return false;
      if (!this.#readAuxiliaryField(node, name, value)) return false;
      ports.add(name);
    }
    const colon = address.lastIndexOf(':');
    if (colon === -1 || colon > IP_LENGTH_MAX) return false;
    node.ip = uniqueText(address.slice(0, colon));
    const afterColon = address.slice(colon + 1);
    const at = afterColon.indexOf('@');
    const port = readInt(at === -1 ? afterColon : afterColon.slice(0, at));
    const tlsCluster = this.#host.config['tls-cluster'];
    // An old file has no tcp-port or tls-port field. Its only port is the TLS port if tls-cluster is on.
    const isOldForm = !ports.has('tcp-port') && !ports.has('tls-port');
    if (isOldForm ? !tlsCluster : !ports.has('tcp-port')) node.port = port;
    else if (isOldForm || !ports.has('tls-port')) node.tlsPort = port;
    node.busPort =
      at === -1
        ? (tlsCluster ? node.tlsPort : node.port) + BUS_PORT_OFFSET
        : readInt(afterColon.slice(at + 1));
    return true;
  }

  #readAuxiliaryField(node: ClusterNode, name: string, value: string): boolean {
    switch (name) {
      case 'shard-id':
        return this.#readShardId(node, value);
      case 'nodename':
        node.nodename = value;
        return true;
      case 'tcp-port':
        node.port = readInt(value);
        return isPort(value, node.port);
      case 'tls-port':
        node.tlsPort = readInt(value);
        return isPort(value, node.tlsPort);
      default:
        return readsClientFields(this.#version) && readClientField(node, name, value);
    }
  }

  #readShardId(node: ClusterNode, shardId: string): boolean {
    if (!isNodeId(shardId)) return false;
    node.shardId = uniqueText(shardId);
    const strays = node.replicas.filter((replica) => replica.shardId !== shardId);
    if (strays.length > 0 && !correctsShardIds(this.#version)) return false;
    for (const replica of strays) replica.shardId = node.shardId;
    this.#hasShardId.add(node);
    this.#joinShard(node);
    return true;
  }

  #joinShard(node: ClusterNode): void {
    this.#shards.add(node.shardId);
    this.#shardJoins++;
    node.shardOrder = this.#shardJoins;
  }

  /** An unknown flag or a second `myself` crashes Redis. Here, they make the file corrupt. */
  #readFlags(node: ClusterNode, token: ByteString): boolean {
    for (const name of token.split(',')) {
      const flag = flagOfName(name);
      if (flag === undefined || (flag === NodeFlag.MYSELF && this.#myself !== null)) return false;
      if (flag === NodeFlag.MYSELF) this.#myself = node;
      const isFailed =
        flag === NodeFlag.FAIL || (flag === NodeFlag.NOADDR && failsWithoutAddress(this.#version));
      if (isFailed) node.failTimeMs = this.#host.nowMs();
      node.flags |= isFailed ? flag | NodeFlag.FAIL : flag;
    }
    return true;
  }

  #readMaster(node: ClusterNode, token: ByteString): boolean {
    if (token[0] === '-') {
      if (!this.#hasShardId.has(node)) this.#joinShard(node);
      return true;
    }
    if (!isNodeId(token) || token === node.id) return false;
    const master = this.#nodeOf(uniqueText(token));
    if (!this.#hasShardId.has(node)) {
      // Files of Redis 7.0 have no shard ids, so the replica joins its master's shard.
      node.shardId = master.shardId;
      this.#joinShard(node);
    } else if (this.#shards.has(master.shardId) && master.shardId !== node.shardId) {
      if (!correctsShardIds(this.#version)) return false;
      node.shardId = master.shardId;
    }
    node.replicaOf = master;
    addReplica(master, node);
    return true;
  }

  /** `<slot>`, `<first>-<last>`, `[<slot>->-<id>]` (migrating) or `[<slot>-<-<id>]` (importing). */
  #readSlots(node: ClusterNode, token: ByteString): boolean {
    const dash = token.indexOf('-');
    if (token[0] === '[') return dash !== -1 && this.#readOpenSlot(token, dash);
    const first = readInt(dash === -1 ? token : token.slice(0, dash));
    const last = dash === -1 ? first : readInt(token.slice(dash + 1));
    if (!isSlot(first) || !isSlot(last)) return false;
    this.#slots.push({ node, first, last });
    return true;
  }

  #readOpenSlot(token: ByteString, dash: number): boolean {
    const slot = readInt(token.slice(1, dash));
    const rest = token.slice(dash + 3);
    const bracket = rest.indexOf(']');
    const id = rest.slice(0, bracket);
    if (!isSlot(slot) || bracket === -1 || !isNodeId(id)) return false;
    const open = token[dash + 1] === '>' ? this.#migratingTo : this.#importingFrom;
    open.push([slot, this.#nodeOf(id)]);
    return true;
  }
}

const readsClientFields = since({ valkey: '8.0.0' });
/** A replica belongs to the shard of its master, whatever its line says. */
const correctsShardIds = since({ redis: '7.4.7', valkey: '9.0.0' });
const failsWithoutAddress = since({ valkey: '8.1.0' });
const refusesDuplicateIds = since({ valkey: '9.1.0' });

function readClientField(node: ClusterNode, name: string, value: string): boolean {
  switch (name) {
    case 'client-ipv4':
      node.clientIpv4 = value;
      return true;
    case 'client-ipv6':
      node.clientIpv6 = value;
      return true;
    case 'client-tcp-port':
      node.clientPort = readInt(value);
      return isPort(value, node.clientPort);
    case 'client-tls-port':
      node.clientTlsPort = readInt(value);
      return isPort(value, node.clientTlsPort);
    case 'availability-zone':
      node.availabilityZone = value;
      return true;
    default:
      return false;
  }
}

/**
 * Interns a string by using it as a property name. The node tables of a hundred nodes hold ten thousand ids, which then
 * share memory, compare by identity, and do not keep the file's text alive.
 */
function uniqueText(text: string): string {
  return Object.keys({ [text]: null })[0] ?? text;
}

function isPort(text: string, port: number): boolean {
  return text.length >= 1 && text.length <= 5 && port >= 0 && port <= PORT_MAX;
}

const LEADING_INTEGER = /^[ \t-\r]*([+-]?[0-9]+)/;

/** Parses like atoi(): ignores trailing text, returns 0 without digits, and keeps only 32 bits. */
function readInt(text: ByteString): number {
  const short = readShort(text);
  if (short !== null) return short;
  const digits = LEADING_INTEGER.exec(text)?.[1];
  if (digits === undefined) return 0;
  const clamped = clamp(BigInt(digits), -(2n ** 63n), 2n ** 63n - 1n);
  return Number(BigInt.asIntN(32, clamped));
}

/** The fast path for numbers of up to nine digits, of which a large file has thousands; null for any other text. */
function readShort(text: ByteString): number | null {
  if (text.length === 0 || text.length > 9) return null;
  let value = 0;
  for (let index = 0; index < text.length; index++) {
    const digit = text.charCodeAt(index) - 48;
    if (digit < 0 || digit > 9) return null;
    value = value * 10 + digit;
  }
  return value;
}

/** Parses like strtoull(). Epochs above 2^53 are rounded. */
function readUnsigned(text: ByteString): number {
  const short = readShort(text);
  if (short !== null) return short;
  const digits = LEADING_INTEGER.exec(text)?.[1];
  if (digits === undefined) return 0;
  const magnitude = clamp(BigInt(digits), -(2n ** 64n), 2n ** 64n - 1n);
  return Number(BigInt.asUintN(64, magnitude));
}

function clamp(value: bigint, min: bigint, max: bigint): bigint {
  if (value < min) return min;
  return value > max ? max : value;
}
