import type { LimitOptions } from '../base/limit.js';
import type { NodeStateMessage } from '../protocol/protocol.js';
import { ShownNode } from '../protocol/shown.js';
import type { HeldCallOf, RedirectSpec, WireFaultSpec } from '../protocol/types/client-faults.js';
import type { CallFilterOf, CommandCallOf, ConnectionFilter } from '../protocol/types/clients.js';
import type { HitOptions, InFlightMessageOf, MessageOf } from '../protocol/types/faults.js';
import type { PushMessageOf } from '../protocol/types/pushes.js';
import type { FakeTimers } from '../protocol/types/time.js';
import type { RedisVersion } from '../releases/releases.js';
import type { ClientFault } from '../testkit/faults/client-faults.js';
import type { Fault } from '../testkit/faults/fault.js';
import type { HealableFault } from '../testkit/faults/fault-handles.js';
import type { Hold } from '../testkit/faults/link-faults.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { Message } from '../testkit/types.js';
import { type Call, forward } from './forward.js';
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

/** Ends with `await dispose()`, at the end of an `await using` block, on reset(), or when the connection closes. */
export interface RemoteHandle extends AsyncDisposable {
  /** Ends it. A second call does nothing. */
  dispose(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** A Fault in another process. Its counters must be awaited. */
export interface RemoteFault<Hit = unknown> extends RemoteHandle {
  /** What it does, as the timeline shows it. */
  readonly description: string;
  /** How often it has triggered. */
  readonly hits: Promise<number>;
  /** What it has triggered on, oldest first. */
  readonly log: Promise<readonly Remote<Hit>[]>;
  /** False once it has ended. */
  readonly isActive: Promise<boolean>;
  /** Waits in real time until it has triggered this many times (default 1). */
  whenHit(times?: number, options?: LimitOptions): Promise<void>;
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
  /** Delivers them and ends the fault. */
  release(): Promise<void>;
}

/** A fault on clients' commands. */
export interface RemoteClientFault extends RemoteFault<CommandCallOf<RemoteNode>> {
  /** The held commands or replies, oldest first. */
  readonly held: Promise<readonly HeldCallOf<RemoteNode, Promise<void>>[]>;
  /** Releases them and ends the fault. */
  release(): Promise<void>;
}

/** What a node needs of its cluster. */
export interface RemoteNodeOwner {
  readonly call: Call;
  readonly nodes: readonly RemoteNode[];
  nodeOfKey(key: string): RemoteNode;
}

type Callable = (...args: never[]) => unknown;

/** An argument for another process: with RemoteNodes in place of nodes, and without the options that take functions. */
type Sent<T> = T extends TestNode
  ? RemoteNode
  : T extends string | RegExp | Date | Uint8Array
    ? T
    : T extends ReadonlyMap<TestNode, infer Value>
      ? ReadonlyMap<RemoteNode, Value>
      : T extends readonly unknown[]
        ? { [Index in keyof T]: Sent<T[Index]> }
        : {
            [Name in keyof T as NonNullable<T[Name]> extends Callable | FakeTimers ? never : Name]: Sent<
              T[Name]
            >;
          };

/** A result from another process: with remote handles in place of nodes and faults. */
type Received<T> = T extends TestNode
  ? RemoteNode
  : T extends HealableFault<Message>
    ? RemotePartition
    : T extends Hold
      ? RemoteHold
      : T extends ClientFault
        ? RemoteClientFault
        : T extends Fault<infer Hit>
          ? RemoteFault<Hit>
          : T extends Disposable
            ? RemoteHandle
            : { [Name in keyof T]: Received<T[Name]> };

/** A type that the conversion does not change keeps its name in editors and in the reference. */
type Named<T, Converted> = [Required<Converted>] extends [Required<T>] ? T : Converted;

/** The methods of a handle as another process calls them: each returns a promise. */
export type Forwarded<Handle, Except> = {
  [Name in keyof Handle as Handle[Name] extends Callable
    ? Exclude<Name, Except>
    : never]: Handle[Name] extends (...args: infer Args) => infer Result
    ? (
        ...args: { [Index in keyof Args]: Named<Args[Index], Sent<Args[Index]>> }
      ) => Promise<Named<Awaited<Result>, Received<Awaited<Result>>>>
    : never;
};

/** Methods that are written out below, or exist only in process. */
type NotDerived =
  | keyof ShownNode
  | 'createConnection'
  | 'forgetConnection'
  | 'moveTo'
  | 'command'
  | 'commandBuffer'
  | 'inject'
  | 'push';

export interface RemoteNode
  extends Forwarded<TestNode, NotDerived>,
    Pick<TestNode, 'command' | 'commandBuffer'> {
  /** Injects a fault into the commands that clients send to this node. */
  inject(fault: RemoteClientFaultSpec, filter?: RemoteCallFilter & HitOptions): Promise<RemoteClientFault>;
  /** Sends a push message to this node's RESP3 clients. */
  push(message: PushMessageOf<RemoteNode>, filter?: ConnectionFilter): Promise<number>;
}

/** A TestNode in another process. Its address, role and slots are as of the last reply; its methods must be awaited. */
export class RemoteNode extends ShownNode {
  static {
    forward(RemoteNode, 'node.', (node, name, params) => node.#owner.call(name, { node, ...params }));
  }

  readonly #owner: RemoteNodeOwner;
  #state: NodeStateMessage;
  /** Counts of this node's commands, connections and redirects. */
  readonly counters: RemoteCounters;

  /** @hidden */
  constructor(owner: RemoteNodeOwner, state: NodeStateMessage) {
    super(() => this.#state);
    this.#owner = owner;
    this.#state = state;
    this.counters = new RemoteCounters(owner.call, this);
  }

  /** @hidden */
  get key(): string {
    return this.#state.key;
  }

  /** @hidden */
  get configEpoch(): number {
    return this.#state.configEpoch;
  }

  /** @hidden */
  get assigned(): RemoteNode['slots'] {
    return this.#state.assigned;
  }

  /** The release it behaves as. */
  get version(): RedisVersion {
    return this.#state.version;
  }

  /** Its availability zone (Valkey), or null. */
  get zone(): string | null {
    return this.#state.zone ?? null;
  }

  /** Port of the cluster bus. */
  get busPort(): number {
    return this.#state.busPort;
  }

  /** The node id. */
  get id(): string {
    return this.#state.id;
  }

  /** `host:port` */
  get name(): string {
    return this.#state.name;
  }

  /** `redis://host:port`, with TLS `rediss://host:port`. */
  get uri(): string {
    return this.#state.uri;
  }

  /** Its address in the form that ioredis and valkey-glide take. */
  get address(): { readonly host: string; readonly port: number } {
    return { host: this.host, port: this.port };
  }

  /** `running`, `paused` (open sockets, no answers) or `stopped`. */
  get state(): 'running' | 'paused' | 'stopped' {
    return this.#state.state;
  }

  /** False once it was killed; true while it is paused. */
  get isRunning(): boolean {
    return this.state !== 'stopped';
  }

  /** Its role in its own view. */
  get role(): 'master' | 'replica' {
    return this.#state.role;
  }

  /** The hash slots it serves as a master. */
  get slots(): readonly (readonly [first: number, last: number])[] {
    return this.#state.slots;
  }

  /** Its master. */
  get master(): RemoteNode | null {
    const { master } = this.#state;
    return master === null ? null : this.#owner.nodeOfKey(master);
  }

  /** Its replicas, as it sees them, running or not. */
  get replicas(): RemoteNode[] {
    return this.#owner.nodes.filter((node) => node !== this && node.master === this);
  }

  /** The number of open client sockets. */
  get connectionCount(): number {
    return this.#state.connectionCount;
  }

  /** @hidden */
  update(state: NodeStateMessage): void {
    this.#state = state;
  }
}
