/** The causes of a slow clock in virtual time, and what a warning tells the user to do about each kind. */

import { HOW_TO_SKIP } from '../../other-clocks/waiting-out.js';
import type { HoldCause, SocketHoldKind, WorkKind } from '../../waiting/cause.js';

type LoopKind =
  | 'loop'
  | 'immediate-loop'
  | 'work-loop'
  | 'command-loop'
  | 'reconnect-loop'
  | 'crowded-timers';
type OwnKind =
  | 'blocking-sleep'
  | 'computation'
  | 'fake-timers'
  | 'other-clock'
  | 'remote-client'
  | 'used-up-timeout'
  | 'intended';

export type SlowCauseKind = WorkKind | SocketHoldKind | LoopKind | OwnKind;
/** A reason for a slow clock. Its text completes "because of". */
export type SlowCause = HoldCause<SlowCauseKind>;

function cause<Kind extends SlowCauseKind>(kind: Kind, what: string): HoldCause<Kind> {
  return { kind, what };
}

export const WORKER_REPLY_CAUSE = cause('worker-reply', 'a reply from a worker thread');
export const EARLIER_TIMER_CAUSE = cause(
  'earlier-timer',
  'a timer of a client that connected before the call',
);
export const IMMEDIATE_LOOP_CAUSE = cause(
  'immediate-loop',
  'code that never waits, such as a loop around setImmediate()',
);
export const BUSY_WAIT_CAUSE = cause('loop', 'code that never waits, such as a loop around Date.now()');
export const BLOCKING_SLEEP_CAUSE = cause(
  'blocking-sleep',
  'sleeps that block the thread with Atomics.wait()',
);
export const MESSAGE_LOOP_CAUSE = cause('loop', 'code that never waits, such as a loop around postMessage()');
export const WORK_LOOP_CAUSE = cause(
  'work-loop',
  'code that never waits, such as a loop around a file operation',
);
export const COMMAND_LOOP_CAUSE = cause(
  'command-loop',
  'code that never waits, such as a loop around a Redis command',
);
export const TRAFFIC_LOOP_CAUSE = cause(
  'loop',
  'a loop that sends commands during a wait or a topology change',
);
export const RECONNECT_LOOP_CAUSE = cause(
  'reconnect-loop',
  'a client that reconnects without a pause, such as an ioredis Cluster subscriber whose nodes are down',
);
export const SELF_ADVANCING_TIMERS_CAUSE = cause('fake-timers', 'fake timers that advance by themselves');
export const CROWDED_TIMERS_CAUSE = cause('crowded-timers', 'short sleeps with much work between them');
export const LONG_COMPUTATION_CAUSE = cause('computation', 'a long computation that reads the clock');
export const LONG_SCRIPT_CAUSE = cause('work', 'a Lua script that is still running');
export const USED_UP_TIMEOUT_CAUSE = cause('used-up-timeout', 'a test that has used up the option timeout');
export const CHILD_OR_WORKER_CLIENT_CAUSE = cause(
  'remote-client',
  'a child process or a worker thread that is connected to the nodes',
);
export const GLIDE_CLIENT_CAUSE = cause('work', 'valkey-glide');
export const ALWAYS_REAL_TIME_CAUSE = cause('intended', "the option outsidePeers: 'always-real-time'");
export const OUTSIDE_TESTS_CAUSE = cause(
  'intended',
  'code that runs before the first hook or after the last',
);
export const INNER_SUITE_CAUSE = cause('intended', 'a suite with a clock of its own');

export function otherClockCause(name: string): SlowCause {
  return cause('other-clock', `the clock of ${name}`);
}

const FOR_IDLERS = 'For a process or a worker that idles, call its unref().';
const FOR_DRILLS =
  'To drill several processes, use the command redis-test-cluster drill, or connectServer() or connectCluster() under redis-test-cluster run.';
const FOR_SERVICES = "Close idle connections, or set outsidePeers: 'replies-only'.";

const ADVICE: Readonly<Record<SlowCauseKind, string | null>> = {
  'earlier-timer': 'Create that client inside.',
  'used-up-timeout': 'If its waits are expected, use advance() or raise that option.',
  'fake-timers': 'Remove them, since virtual time skips the waits too.',
  'work-loop':
    "It can be even slower. Let the loop sleep with setTimeout(). Any real work, such as scrypt(), stops the clock, so sleep for longer than the work takes, or set outsidePeers: 'always-real-time'. A loop around fetch() with very short sleeps has the same effect, and so does a loop of messages on a socket.",
  'command-loop':
    'If the loop waits for a key to expire or for a timer, let it sleep with setTimeout(). If many tasks poll while they queue for a lock, lower the option roundTrip.',
  'reconnect-loop': 'It does so on real servers too, and stops when a node is back.',
  'crowded-timers':
    "It can be even slower, since computing takes no virtual time. Poll less often, or set outsidePeers: 'always-real-time'.",
  computation:
    'If it waits for time to pass, let it sleep with setTimeout(). Other work, such as the start of PGlite, takes as long without virtual time.',
  'immediate-loop':
    "It can be even slower. Let the loop sleep with setTimeout(). The requestAnimationFrame() of happy-dom uses setImmediate() too. A loop around fetch() can have the same effect. If the loop is in a library, such as React, set outsidePeers: 'always-real-time'.",
  'blocking-sleep': 'Sleep with setTimeout() instead.',
  loop: 'It can be even slower. Let the loop sleep with setTimeout().',
  'worker-reply':
    'Each postMessage() counts as a request. If the worker does not answer it, call unref() on the worker after postMessage().',
  'remote-client': `Close its connection, or use redis-test-cluster run. ${FOR_DRILLS}`,
  pipe: `${FOR_IDLERS} Also unref() the pipes in child.stdio, and child.channel after fork(). ${FOR_DRILLS}`,
  child: `${FOR_IDLERS} ${FOR_DRILLS}`,
  worker: FOR_IDLERS,
  'other-clock': `${HOW_TO_SKIP}.`,
  peer: FOR_SERVICES,
  reply: null,
  work: null,
  database: null,
  'in-flight': null,
  'recent-contact': null,
  redis: null,
  intended: null,
};

export function describeRealSpeed({ kind, what }: SlowCause): string {
  const advice = ADVICE[kind];
  return `time passes at real speed because of ${what}.${advice === null ? '' : ` ${advice}`}`;
}

/**
 * A cause's text without digits, so that causes that differ only in a port or a count are reported together.
 */
export function causeGroupOf({ what }: SlowCause): string {
  return what.replace(/\d+/g, '');
}
