/**
 * The messages between the launcher of `redis-test-cluster run` and the run's Node.js processes and worker
 * threads. They share a folder with a socket, a file with the clock offset, and the append-only journal file.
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

/**
 * The name of the file in which processes record which code sends each command, if `run --explore` creates
 * it.
 */
export const SENDERS_FILE = 'senders';

/**
 * The variable with the address of the control API, which commands such as `redis-test-cluster kill` need.
 */
export const CONTROL = 'REDIS_TEST_CLUSTER_CONTROL';

/** The first message that a process or thread sends to the launcher. */
export interface Hello {
  readonly kind: 'hello';
  readonly id: string;
  readonly token: string;
  readonly pid: number;
  readonly parentPid: number;
  /** The name of the process or thread in the summary, such as "mocha". */
  readonly name: string;
  readonly doubt: 'unknown' | 'earlier' | null;
}

/** The status that a thread reports in reply to each poll by the launcher. A poll is a single byte. */
export interface Answer {
  readonly kind: 'answer';
  /** Whether the thread has run a callback since its previous answer. */
  readonly isActive: boolean;
  /** The pending background work or database query for which this thread needs real time, or null. */
  readonly hold: Cause<'work' | 'database'> | null;
  /**
   * The due time of the thread's next timer on the shared clock, or null. TimerOutlook describes this field,
   * `goalMs` and `isAwaited`.
   */
  readonly nextMs: number | null;
  readonly goalMs: number | null;
  readonly isAwaited: boolean;
  /** Whether the thread has written to stdout or stderr since its previous answer. */
  readonly hasPrinted: boolean;
  /** The thread's sockets whose state has changed since its previous answer. */
  readonly sockets: readonly SocketEnd[];
  /** The tokens of the thread's child processes and workers that are alive and may be working. */
  readonly offspring: readonly string[];
  /**
   * Whether the thread is entering a synchronous spawn. It then reports unasked, and is silent until that
   * ends.
   */
  readonly isBlocked: boolean;
}

export type Message =
  | Hello
  | Answer
  | { readonly kind: 'unblocked' }
  /**
   * The thread has begun a connection, which may be gone before its next answer. `key` is as in SocketEnd.
   */
  | { readonly kind: 'connecting'; readonly key: string };

/** A process or thread that has been started during the run. */
export interface Child {
  readonly token: string;
  /** The process id, or null for a thread and for a synchronous child. */
  readonly pid: number | null;
  readonly name: string;
  /**
   * Which Node.js descendant the process merely waits for, judging by its command line: `any` descendant,
   * only a direct `child`, or `none`.
   */
  readonly waitsFor: 'any' | 'child' | 'none';
}

/** The addresses and settings that the launcher shares with all processes of the run. */
export interface Services {
  /** The address of each deployment, for functions such as connectCluster(). */
  readonly shared: readonly (readonly [TopologyKind, string])[];
  /** The environment variables that describe the nodes, such as REDIS_URL, as `start --exec` sets them. */
  readonly variables: Variables;
  /** Whether idle time is skipped. If not, the timers and clocks of the processes are not patched. */
  readonly skips: boolean;
  readonly outsidePeers: OutsidePeers;
  /** Whether built-in nodes replace Redis containers and programs. */
  readonly hasStandIns: boolean;
}

/** Returns the variables that describe the nodes, such as REDIS_URL, and that a child's environment lacks. */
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
  /**
   * A process has joined the run. This is in the journal because it may exit before its socket is accepted.
   */
  | { readonly kind: 'joined' }
  /**
   * The state of a Compose service's published port: the launcher listens there (`open`), a server of the
   * suite asks for the port (`wanted`), or the launcher has released it (`closed`).
   */
  | { readonly kind: 'published'; readonly port: number; readonly state: 'open' | 'wanted' | 'closed' }
  /** A Redis client has begun to connect. */
  | { readonly kind: 'expected'; readonly expectation: Expectation }
  /** A connection to this port has failed. */
  | { readonly kind: 'refused'; readonly port: number }
  | { readonly kind: 'notice'; readonly text: string }
  /**
   * For the summary: a script may have left a program in the `background`, or an address was `redirected`
   * although a test may expect it to fail.
   */
  | { readonly kind: 'background' | 'redirected'; readonly name: string }
  /**
   * For the summary: a process has started nodes (`own-nodes`), used the launcher's (`shared-nodes`), used a
   * `database`, or started a program without redirects (`uncovered`).
   */
  | { readonly kind: 'own-nodes' | 'shared-nodes' | 'database' | 'uncovered'; readonly name: string };
