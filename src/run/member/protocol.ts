/**
 * What passes between the launcher of `redis-test-cluster run` and the members of its tree: one member for each Node.js process and
 * worker thread. They share a folder with a socket, the file of the offset, and the journal.
 */

import { basename, join } from 'node:path';
import type { TopologyKind } from '../../api/capabilities.js';
import type { OutsidePeers } from '../../api/types/time.js';
import type { Variables } from '../../kit/addresses/environment.js';
import type { Expectation } from '../../kit/guard/expectations.js';
import type { SharedEntry } from '../../kit/processes/journal-protocol.js';
import type { Cause } from '../../kit/waiting/cause.js';
import type { SocketEnd } from '../../kit/waiting/socket-end.js';

const { bigint } = process.hrtime;

/** Real milliseconds on a clock that all processes of the machine share. */
export function machineMs(): number {
  return Number(bigint()) / 1e6;
}

export function socketIn(folder: string): string {
  return process.platform === 'win32' ? `\\\\.\\pipe\\${basename(folder)}` : join(folder, 'socket');
}

/** If `run --explore` has created this file in the folder, members note in it which code sends each command. */
export const SENDERS_FILE = 'senders';

/** `redis-test-cluster kill` and its like are Node.js programs, and need this one variable. */
export const CONTROL = 'REDIS_TEST_CLUSTER_CONTROL';

/** A member's first message. */
export interface Hello {
  readonly kind: 'hello';
  readonly id: string;
  readonly token: string;
  readonly pid: number;
  readonly parentPid: number;
  /** For the summary, such as "mocha". */
  readonly name: string;
  readonly doubt: 'unknown' | 'earlier' | null;
}

/** The reply to each question of the launcher, which is a single byte. */
export interface Answer {
  readonly kind: 'answer';
  /** A callback has run since the last answer. */
  readonly isActive: boolean;
  /** What the thread waits for, other than timers, sockets and children. */
  readonly hold: Cause<'work' | 'database'> | null;
  /** As in TimerOutlook, on the machine's clock plus the offset. Null if there is no such timer. */
  readonly nextMs: number | null;
  readonly goalMs: number | null;
  readonly isAwaited: boolean;
  /** It has printed something since the last answer. */
  readonly hasPrinted: boolean;
  /** Those that have changed since the last answer. */
  readonly sockets: readonly SocketEnd[];
  /** The tokens of its children and threads that are alive and may be working. */
  readonly offspring: readonly string[];
  /** It answers unasked, and will not answer again until its synchronous child has ended. */
  readonly isBlocked: boolean;
}

export type Message =
  | Hello
  | Answer
  | { readonly kind: 'unblocked' }
  /** It has begun a connection, which may be gone before its next answer. `key` is as in SocketEnd. */
  | { readonly kind: 'connecting'; readonly key: string };

/** A process or thread that a member or the launcher has started. */
export interface Child {
  readonly token: string;
  /** Null for a thread and for a synchronous child. */
  readonly pid: number | null;
  readonly name: string;
  /** It only waits for its Node.js descendant: `any` one, one that is its own `child`, or `none` as far as its command shows. */
  readonly waitsFor: 'any' | 'child' | 'none';
}

/** What the launcher offers. */
export interface Services {
  /** The addresses for connectCluster() and its siblings. */
  readonly shared: readonly (readonly [TopologyKind, string])[];
  /** Those of `start --exec`. */
  readonly variables: Variables;
  /** False: the clock never jumps, so members leave timers and clocks alone. */
  readonly skips: boolean;
  readonly outsidePeers: OutsidePeers;
  /** False: containers and programs are left as they are. */
  readonly hasStandIns: boolean;
}

/** The variables of `start --exec` that a child does not have yet. */
export function missingVariables({ variables }: Services, environment: Variables): Variables {
  const isMissing = ([name, value]: [string, unknown]): boolean =>
    value !== undefined && !(name in environment);
  return Object.fromEntries(Object.entries(variables).filter(isMissing));
}

/** A line of the journal. */
export type Entry =
  | { readonly kind: 'services'; readonly services: Services }
  | SharedEntry
  | { readonly kind: 'child'; readonly parent: string; readonly child: Child }
  /** A member that ends at once may never be heard on its line. */
  | { readonly kind: 'joined' }
  /** The launcher listens at this port for a Compose service, until a server of the suite has `wanted` it. */
  | { readonly kind: 'published'; readonly port: number; readonly state: 'open' | 'wanted' | 'closed' }
  /** A Redis client has begun to connect. */
  | { readonly kind: 'expected'; readonly expectation: Expectation }
  /** A connection to this port has failed. */
  | { readonly kind: 'refused'; readonly port: number }
  | { readonly kind: 'notice'; readonly text: string }
  /** A script may have left a program in the `background`, or an address that a test may expect to fail was `redirected`. */
  | { readonly kind: 'background' | 'redirected'; readonly name: string }
  /** For the summary: a member has `own-nodes`, uses the `shared-nodes`, uses a `database`, or has started an `uncovered` program. */
  | { readonly kind: 'own-nodes' | 'shared-nodes' | 'database' | 'uncovered'; readonly name: string };
