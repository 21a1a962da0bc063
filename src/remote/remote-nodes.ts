/** The nodes of a cluster in another process, as of its last answer. */

import { checkOptions, invalid } from '../base/arguments.js';
import { tracedAsync } from '../base/call-site.js';
import { variable } from '../base/environment.js';
import { RedisTestClusterError } from '../base/error.js';
import { assertSocketsCanWork } from '../io/fake-timers.js';
import { ADDRESS_VARIABLE } from '../protocol/address.js';
import type { TopologyKind } from '../protocol/capabilities.js';
import { shortName } from '../protocol/method.js';
import { NodeDirectory } from '../protocol/node-directory.js';
import type { ClusterStateMessage, NodeStateMessage, Welcome } from '../protocol/protocol.js';
import { ShownNode } from '../protocol/shown.js';
import { fromJson, toJson } from '../protocol/value-codec.js';
import { DEFAULT_VERSION } from '../releases/releases.js';
import { ControlConnection } from './control-connection.js';
import type { Call } from './forward.js';
import { type HandleFields, handleOf, heldOf } from './remote-handles.js';
import { RemoteNode, type RemoteNodeOwner } from './remote-node.js';

/** Options of `connectCluster()` and `connectServer()`. */
export interface ConnectOptions {
  /** Names this connection in the IN_USE errors of others. Default: the process id. */
  readonly name?: string;
}

/** The mirror of the other side's nodes, and the calls to it, whose parameters and answers name nodes of here. */
export class RemoteNodes extends NodeDirectory<RemoteNode> implements RemoteNodeOwner {
  readonly #members: RemoteNode[];
  /** Also those that left. */
  readonly #byKey = new Map<string, RemoteNode>();
  #connection: ControlConnection | null = null;
  #welcome: Welcome | null = null;
  server: ClusterStateMessage['server'];

  constructor() {
    const members: RemoteNode[] = [];
    super(members, {
      epochOfClaim: ({ isRunning, slots, configEpoch }, slot) =>
        isRunning && has(slots, slot) ? configEpoch : null,
      ownerByHearsay: (slot) => members.find(({ assigned }) => has(assigned, slot)),
    });
    this.#members = members;
  }

  async connect(
    call: string,
    topology: TopologyKind,
    given: string | undefined,
    options: ConnectOptions,
  ): Promise<RemoteNodes> {
    assertSocketsCanWork(call);
    // Released programs may pass a name that is not a string, such as a worker number.
    checkOptions(call, options, ['name']);
    const address = given === undefined ? variable(ADDRESS_VARIABLE) : given;
    if (address === undefined || address === '')
      throw new RedisTestClusterError(
        'NOT_STARTED',
        `no cluster is shared here: ${ADDRESS_VARIABLE} is not set; share one in the global setup of the tests`,
      );
    const name = options.name ?? `process ${process.pid}`;
    const { connection, welcome } = await ControlConnection.open(address, name, (state) =>
      this.#update(state),
    );
    this.#connection = connection;
    this.#welcome = welcome;
    if ((this.server === undefined) === (topology === 'cluster')) return this;
    await this.close();
    return invalid(
      call,
      `this is the address of ${topology === 'cluster' ? 'a standalone server; use connectServer()' : 'a cluster; use connectCluster()'}`,
    );
  }

  #update({ nodes, server }: ClusterStateMessage): void {
    this.server = server;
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

  readonly call: Call = (method, params = {}) => this.send(`${shortName(method)}()`, method, params);

  /** @param call as the user wrote it. */
  send<T>(call: string, method: string, params: object): Promise<T> {
    return tracedAsync(call, this.send, async () => {
      const reply = await this.#connected.call(
        method,
        toJson(call, params, (value) => this.#encode(value)) as object,
      );
      const result = fromJson(reply, (tag, value) => this.#decode(tag, value));
      if (method !== 'inFlight' && method !== 'fault.held') return result as T;
      return (result as { number: number }[]).map((held) => heldOf(this.call, held)) as T;
    });
  }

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
    if (tag === '$handle')
      return handleOf(this.call, fromJson(value, (...tagged) => this.#decode(...tagged)) as HandleFields);
    throw new RedisTestClusterError('PROTOCOL_ERROR', `the cluster sent a value of the kind ${tag}`);
  }

  /** Keys repeat between clusters, so a node that came from elsewhere is sent by its address. */
  #encode(value: object): unknown {
    if (!(value instanceof ShownNode)) return undefined;
    return {
      $node: value instanceof RemoteNode && this.#byKey.get(value.key) === value ? value.key : value.name,
    };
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
    name: 'a removed node',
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
