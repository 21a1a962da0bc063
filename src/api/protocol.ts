/**
 * The control protocol: how another process controls a cluster, with lines of JSON over a local TCP connection.
 *
 * - A request: `{ "id": 1, "method": "advance", "params": { "duration": "15s" } }`. The first one is `hello`, with the
 *   `version` of the client's package and the `secret` of the address; any other start closes the connection.
 * - Its reply: `{ "id": 1, "result": ... }` or `{ "id": 1, "error": { "code": "TIMEOUT", "message": "..." } }`. Replies come
 *   in the order in which the calls finish. They include `"state"` if the nodes have changed since this client's last reply.
 * - From the server: `{ "ping": 7 }`, which the client answers with `{ "pong": 7 }` after reading its other sockets. This
 *   lets the Redis clients in that process keep up with a fast-forward.
 * - From the server during a drill: `{ "invoke": 3, "callback": 1, "args": [] }`, for a function that the client has sent
 *   as `{ "$callback": 1 }`. The client answers with `{ "returned": 3, "result": ... }`, or with `"failure": "message"`.
 *
 * Values that JSON lacks are objects with one name that begins with `$`: see value-codec. A node is
 * `{ "$node": "127.0.0.1:7000" }`, by name, id, or the key that the state gives it.
 */

import type { RedisVersion } from '../server/releases/releases.js';
import type { TopologyKind } from './capabilities.js';

export interface ControlRequest {
  readonly id: number;
  readonly method: string;
  readonly params?: Readonly<Record<string, unknown>>;
}

export interface ControlResponse {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: WireError;
  readonly state?: ClusterStateMessage;
}

export interface CallbackRequest {
  readonly invoke: number;
  readonly callback: number;
  readonly args: unknown;
  readonly state?: ClusterStateMessage;
}

export interface CallbackResponse {
  readonly returned: number;
  readonly result?: unknown;
  readonly failure?: string;
}

export interface WireError {
  readonly code: string;
  readonly message: string;
  readonly command?: string;
  readonly node?: string;
}

/** `exclusive`: no other holder at the same time. `shared`: together with other shared holders. */
export type LeaseKind = 'exclusive' | 'shared';
/**
 * The optional parameter `handover` of `acquire`. `'reset'`: the cluster is reset for this holder and for the next.
 * `'keep'`: it is reset only if it is unhealthy, or after such a holder. Without the parameter it is left as it is.
 */
export type HandoverMode = 'reset' | 'keep';

/** What is known about the commands that faults of inject() have met. The request `matches` returns one for each of its `handles`. */
export interface MatchRecord {
  /** Whether a command has matched, or a test has checked the fault itself. */
  isExcused: boolean;
  /** A few of the commands that have not matched. */
  readonly sent: UnmatchedCommand[];
}

export interface UnmatchedCommand {
  readonly command: string;
  readonly key: string | undefined;
  readonly node: string;
  /** The client's name. It is kept only if the filter selects clients. */
  readonly client: string | undefined;
  /** How much the command resembles the filter. */
  readonly likeness: number;
}

/** Determines which methods a `$handle` has. */
export type HandleType = 'fault' | 'partition' | 'hold' | 'client-fault' | 'move' | 'disposable';

/** The state of a slot migration. An atomic one has no key counts. */
export interface MoveProgress {
  readonly state: string;
  readonly isFinished: boolean;
  readonly moved?: number;
  readonly movedKeys?: readonly string[];
  readonly left?: number;
}

/** What a client keeps a copy of. */
export interface ClusterStateMessage {
  readonly nodes: readonly NodeStateMessage[];
  /** Only for a standalone server: its endpoint, and the key of its primary. */
  readonly server?: { readonly port: number; readonly url: string; readonly primary: string };
  /** Only for a Sentinel group. The role of its Sentinels is `sentinel`. */
  readonly group?: {
    readonly name: string;
    readonly primary: string;
    readonly sentinels: readonly NodeStateMessage[];
  };
}

export interface NodeStateMessage {
  /** Identifies the node even if its address or id changes. */
  readonly key: string;
  readonly id: string;
  readonly host: string;
  readonly port: number;
  readonly busPort: number;
  readonly version: RedisVersion;
  readonly zone?: string | null;
  readonly name: string;
  readonly uri: string;
  readonly state: 'running' | 'paused' | 'stopped';
  readonly role: 'master' | 'replica';
  /** Key of its master. */
  readonly master: string | null;
  readonly slots: readonly (readonly [first: number, last: number])[];
  /** For a stopped node, the slots that other nodes still assign to it. */
  readonly assigned: readonly (readonly [first: number, last: number])[];
  /** If two nodes claim a slot, the higher epoch wins. */
  readonly configEpoch: number;
  readonly connectionCount: number;
}

/** The result of `hello`. */
export interface HelloResult {
  readonly seed: number;
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string } | null;
  readonly hasVirtualTime: boolean;
  /** Present if the nodes share the clock of the caller's process, as under `run`. */
  readonly hasCommonClock?: true;
  readonly topology: TopologyKind;
}
