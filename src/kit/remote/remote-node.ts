import type { NodeStateMessage } from '../../api/protocol.js';
import { ShownNode } from '../../api/shown.js';
import type { HeldCallOf, RedirectSpec, WireFaultSpec } from '../../api/types/client-faults.js';
import type { CallFilterOf, CommandCallOf } from '../../api/types/clients.js';
import type { InFlightMessageOf, MessageOf } from '../../api/types/faults.js';
import type { PushItem } from '../../api/types/pushes.js';
import type { FakeTimers } from '../../api/types/time.js';
import type { ClientFault } from '../components/faults/client-faults.js';
import type { Fault } from '../components/faults/fault.js';
import type { HealableFault } from '../components/faults/fault-handles.js';
import type { Hold } from '../components/faults/link-faults.js';
import type { TestNode } from '../components/nodes/test-node.js';
import type { InFlightMessage, Message } from '../components/types.js';
import type { AtomicMove } from '../topologies/cluster/moves/atomic-move.js';
import type { SlotMove } from '../topologies/cluster/moves/slot-move.js';
import { defineRemoteMethods, type RemoteCall } from './forward.js';
import { RemoteCounters } from './remote-counters.js';

/** A value from the other process, with RemoteNodes in place of nodes and without methods. */
export type Remote<T> = {
  readonly [Name in keyof T as T[Name] extends (...args: never[]) => unknown ? never : Name]: Remotely<
    T[Name]
  >;
};
type Remotely<T> = T extends { readonly role: 'master' | 'replica'; readonly busPort: number }
  ? RemoteNode
  : T extends readonly (infer Item)[]
    ? readonly Remotely<Item>[]
    : T extends object
      ? Remote<T>
      : T;

/** A CallFilter without `match`. */
export type RemoteCallFilter = Omit<CallFilterOf<RemoteNode>, 'match'>;
/** A ClientFaultSpec without `handler`. */
export type RemoteClientFaultSpec = WireFaultSpec | RedirectSpec<RemoteNode>;
/** A message that has been sent but not delivered. */
export type RemoteInFlightMessage = InFlightMessageOf<RemoteNode, Promise<void>>;

/**
 * A fault, migration or other resource in the cluster's process. It ends with `await dispose()`, at the end
 * of an `await using` block, on reset(), or when the connection closes.
 */
export interface RemoteHandle extends AsyncDisposable {
  /** Ends the fault, migration or other resource. A second call does nothing. */
  dispose(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** A Fault in another process. Its counters must be awaited. */
export interface RemoteFault<Hit = unknown>
  extends RemoteHandle,
    Pick<Fault, 'description'>,
    Forwarded<Fault, 'count' | 'dispose' | keyof Disposable, 'hits' | 'isActive'> {
  /** The messages or commands that the fault has triggered on, oldest first. */
  readonly log: Promise<readonly Remote<Hit>[]>;
}

/** A network partition. */
export interface RemotePartition extends RemoteFault<MessageOf<RemoteNode>> {
  /** Ends the partition and delivers what it held back. */
  heal(): Promise<void>;
}

/** A fault that holds messages. */
export interface RemoteHold extends RemoteFault<MessageOf<RemoteNode>> {
  /** The held messages, in the order in which they were sent. */
  readonly held: Promise<readonly RemoteInFlightMessage[]>;
  /** Delivers the held messages and ends the fault. */
  release(): Promise<void>;
}

/** A fault on clients' commands. */
export interface RemoteClientFault extends RemoteFault<CommandCallOf<RemoteNode>> {
  /** The held commands or replies, oldest first. */
  readonly held: Promise<readonly HeldCallOf<RemoteNode, Promise<void>>[]>;
  /** Releases the held commands or replies and ends the fault. */
  release(): Promise<void>;
}

type MoveFields = 'slot' | 'source' | 'target' | 'state' | 'isFinished';

/** An atomic slot migration in another process. Its fields are as of its last call. */
export interface RemoteAtomicMove
  extends RemoteHandle,
    Received<Pick<AtomicMove, MoveFields>>,
    Forwarded<AtomicMove, 'begin' | keyof AsyncDisposable> {}

/** A key-by-key slot migration in another process. Its fields are as of its last call. */
export interface RemoteSlotMove
  extends RemoteHandle,
    Received<Pick<SlotMove, MoveFields | 'moved' | 'movedKeys' | 'left'>>,
    Forwarded<SlotMove, 'begin' | keyof AsyncDisposable> {}

/** The parts of a remote cluster that a RemoteNode uses. */
export interface RemoteNodeOwner {
  readonly call: RemoteCall;
  readonly nodes: readonly RemoteNode[];
  nodeOfKey(key: string): RemoteNode;
}

type Callable = (...args: never[]) => unknown;

/** An argument for another process: with RemoteNodes in place of nodes, and without the options that take functions. */
type Sent<T> = T extends TestNode
  ? RemoteNode
  : T extends string | RegExp | Date | Uint8Array | readonly PushItem[]
    ? T
    : T extends { readonly handler: Callable }
      ? never
      : T extends ReadonlyMap<TestNode, infer Value>
        ? ReadonlyMap<RemoteNode, Value>
        : T extends readonly unknown[]
          ? { [Index in keyof T]: Sent<T[Index]> }
          : {
              [Name in keyof T as NonNullable<T[Name]> extends Callable | FakeTimers ? never : Name]: Named<
                T[Name],
                Sent<T[Name]>
              >;
            };

/** Pairs each local type with the type of its proxy in other processes. The first matching pair applies. */
type Counterparts = [
  [TestNode, RemoteNode],
  [HealableFault<Message>, RemotePartition],
  [Hold, RemoteHold],
  [ClientFault, RemoteClientFault],
  [InFlightMessage, RemoteInFlightMessage],
  [SlotMove, RemoteSlotMove],
  [AtomicMove, RemoteAtomicMove],
];

/**
 * The type of a result as a remote caller gets it, with nodes, faults and migrations replaced by their remote
 * types.
 */
type Received<T, Pairs = Counterparts> = Pairs extends [[infer Local, infer Counterpart], ...infer Rest]
  ? T extends Local
    ? Counterpart
    : Received<T, Rest>
  : T extends Fault<infer Hit>
    ? RemoteFault<Hit>
    : T extends Disposable
      ? RemoteHandle
      : { [Name in keyof T]: Received<T[Name]> };

/** Keeps `T` if the conversion does not change it, so that editors and the reference still show its name. */
type Named<T, Converted> = [Required<Converted>] extends [Required<T>] ? T : Converted;

type Outcome<T> = Named<Awaited<T>, Received<Awaited<T>>>;

/** The type of a method when it is called from another process. At most two overloads are supported. */
type ForwardedMethod<Member> = Member extends {
  (...args: infer First): infer FirstResult;
  (...args: infer Last): infer LastResult;
}
  ? [First, FirstResult] extends [Last, LastResult]
    ? (...args: Arguments<Last>) => Promise<Outcome<LastResult>>
    : {
        (...args: Arguments<First>): Promise<Outcome<FirstResult>>;
        (...args: Arguments<Last>): Promise<Outcome<LastResult>>;
      }
  : Member extends (...args: infer Args) => infer Result
    ? (...args: Arguments<Args>) => Promise<Outcome<Result>>
    : never;

type Arguments<Args> = Extract<{ [Index in keyof Args]: Named<Args[Index], Sent<Args[Index]>> }, unknown[]>;

/**
 * The remote form of `Handle`: its methods, apart from `Except`, return promises, and its `Properties` are
 * promises.
 */
export type Forwarded<Handle, Except, Properties = never> = {
  [Name in keyof Handle as Handle[Name] extends Callable
    ? Exclude<Name, Except>
    : Extract<Name, Properties>]: Handle[Name] extends Callable
    ? ForwardedMethod<Handle[Name]>
    : Promise<Outcome<Handle[Name]>>;
};

/**
 * The members of TestNode whose remote types are not derived automatically. They either work only in the
 * cluster's process, or have the same type on a RemoteNode.
 */
type NotDerived =
  | keyof ShownNode
  | 'createConnection'
  | 'forgetConnection'
  | 'isDark'
  | 'resumeNow'
  | 'moveTo'
  | 'command'
  | 'commandBuffer';

/** The node's properties that are mirrored from the control server's last reply. */
const MIRRORED = [
  'id',
  'name',
  'uri',
  'busPort',
  'version',
  'zone',
  'state',
  'role',
  'slots',
  'connectionCount',
] as const;

export interface RemoteNode
  extends Forwarded<TestNode, NotDerived>,
    Pick<TestNode, 'command' | 'commandBuffer' | (typeof MIRRORED)[number]> {}

/** A TestNode in another process. Its address, role and slots are as of the last reply; its methods must be awaited. */
export class RemoteNode extends ShownNode {
  static {
    defineRemoteMethods(RemoteNode, 'node.', (node, name, params, site) =>
      node.#owner.call(name, { node, ...params }, site),
    );
    for (const name of MIRRORED)
      Object.defineProperty(RemoteNode.prototype, name, {
        configurable: true,
        get(this: RemoteNode) {
          return this.#state[name] ?? null;
        },
      });
  }

  readonly #owner: RemoteNodeOwner;
  #state: NodeStateMessage;
  /** Counts of this node's commands, connections and redirects. */
  readonly counters: RemoteCounters;

  /** @internal */
  constructor(owner: RemoteNodeOwner, state: NodeStateMessage) {
    super(() => this.#state);
    this.#owner = owner;
    this.#state = state;
    this.counters = new RemoteCounters(owner.call, this);
  }

  /** `redis://host:port`, or `rediss://host:port` with TLS. */
  get url(): string {
    return this.uri;
  }

  /** @internal */
  get key(): string {
    return this.#state.key;
  }

  /** @internal */
  get configEpoch(): number {
    return this.#state.configEpoch;
  }

  /** @internal */
  get assigned(): RemoteNode['slots'] {
    return this.#state.assigned;
  }

  /** The node's address in the form that ioredis and valkey-glide take. */
  get address(): { readonly host: string; readonly port: number } {
    return { host: this.host, port: this.port };
  }

  /** False once the node was killed; true while it is paused. */
  get isRunning(): boolean {
    return this.state !== 'stopped';
  }

  /** The master that this node replicates, or null. */
  get master(): RemoteNode | null {
    const { master } = this.#state;
    return master === null ? null : this.#owner.nodeOfKey(master);
  }

  /** The node's replicas, running or not. */
  get replicas(): RemoteNode[] {
    return this.#owner.nodes.filter((node) => node !== this && node.master === this);
  }

  /** @internal */
  update(state: NodeStateMessage): void {
    this.#state = state;
  }
}
