/** The nodes of a cluster in another process, as of its last answer. */
import { RedisTestClusterError } from '../base/error.js';
import { NodeDirectory } from '../protocol/node-directory.js';
import type { ClusterStateMessage, NodeStateMessage, Welcome } from '../protocol/protocol.js';
import { fromJson, toJson } from '../protocol/value-codec.js';
import { DEFAULT_VERSION } from '../releases/releases.js';
import type { ControlConnection } from './control-connection.js';
import {
  type Call,
  RemoteClientFault,
  RemoteFault,
  RemoteHandle,
  RemoteHold,
  type RemoteMoveMessage,
  RemotePartition,
  RemoteSlotMove,
} from './remote-handles.js';
import { RemoteNode, type RemoteNodeOwner } from './remote-node.js';

/** The mirror of the other side's nodes, and the calls to it, whose parameters and answers name nodes of here. */
export class RemoteNodes extends NodeDirectory<RemoteNode> implements RemoteNodeOwner {
  readonly #members: RemoteNode[];
  /** Also those that left. */
  readonly #byKey = new Map<string, RemoteNode>();
  #connection: ControlConnection | null = null;
  #welcome: Welcome | null = null;

  constructor() {
    const members: RemoteNode[] = [];
    super(members, {
      epochOfClaim: ({ isRunning, slots, configEpoch }, slot) =>
        isRunning && has(slots, slot) ? configEpoch : null,
      ownerByHearsay: (slot) => members.find(({ assigned }) => has(assigned, slot)),
    });
    this.#members = members;
  }

  begin(connection: ControlConnection, welcome: Welcome): void {
    this.#connection = connection;
    this.#welcome = welcome;
  }

  /** News of the nodes. */
  update({ nodes }: ClusterStateMessage): void {
    this.#members.splice(0, this.#members.length, ...nodes.map((state) => this.#updated(state)));
  }

  get seed(): number {
    return this.#welcome?.seed ?? 0;
  }

  get hasVirtualTime(): boolean {
    return this.#welcome?.hasVirtualTime ?? true;
  }

  get tls(): Welcome['tls'] {
    return this.#welcome?.tls ?? null;
  }

  readonly call: Call = async <T>(method: string, params: object = {}): Promise<T> => {
    const name = `${method.slice(method.indexOf('.') + 1)}()`;
    const encoded = toJson(name, params, (value) =>
      value instanceof RemoteNode ? { $node: value.key } : undefined,
    ) as object;
    const result = await this.#connected.call(method, encoded);
    return fromJson(result, (tag, value) => this.#decode(tag, value)) as T;
  };

  /** Ends the connection, and resolves when it has ended. */
  async close(): Promise<void> {
    this.#connected.close();
    await this.#connected.closed;
  }

  nodeOfKey(key: string): RemoteNode {
    return this.#byKey.get(key) ?? this.#updated(unknownNode(key));
  }

  get #connected(): ControlConnection {
    if (this.#connection === null) throw new RedisTestClusterError('NOT_STARTED', 'not connected yet');
    return this.#connection;
  }

  #updated(state: NodeStateMessage): RemoteNode {
    const known = this.#byKey.get(state.key);
    if (known !== undefined) {
      known.update(state);
      return known;
    }
    const node = new RemoteNode(this, state);
    this.#byKey.set(state.key, node);
    return node;
  }

  #decode(tag: string, value: unknown): unknown {
    if (tag === '$node') return this.nodeOfKey(value as string);
    if (tag === '$handle') return this.#handle(value as { id: number; type: string; description: string });
    throw new RedisTestClusterError('PROTOCOL_ERROR', `the cluster sent a value of the kind ${tag}`);
  }

  #handle(message: { id: number; type: string; description: string }): RemoteHandle {
    const { id, type, description } = message;
    switch (type) {
      case 'move': {
        const move = fromJson(message, (tag, inner) => this.#decode(tag, inner));
        return new RemoteSlotMove(this.call, id, move as RemoteMoveMessage);
      }
      case 'partition':
        return new RemotePartition(this.call, id, description);
      case 'hold':
        return new RemoteHold(this.call, id, description);
      case 'client-fault':
        return new RemoteClientFault(this.call, id, description);
      case 'fault':
        return new RemoteFault(this.call, id, description);
      default:
        return new RemoteHandle(this.call, id);
    }
  }
}

function has(ranges: RemoteNode['slots'], slot: number): boolean {
  return ranges.some(([first, last]) => first <= slot && slot <= last);
}

/** One that was gone before this side heard of it. */
function unknownNode(key: string): NodeStateMessage {
  return {
    key,
    id: '',
    host: '',
    port: 0,
    busPort: 0,
    version: DEFAULT_VERSION,
    name: 'a node that left',
    uri: '',
    state: 'stopped',
    role: 'master',
    master: null,
    slots: [],
    assigned: [],
    configEpoch: 0,
    connectionCount: 0,
  };
}
