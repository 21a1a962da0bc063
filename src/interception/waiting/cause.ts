/**
 * The reasons why a clock may not jump, shared by the driver of virtual time and that of the `run` command.
 * Each driver adds kinds of its own, and has its own policy and advice.
 */

/** What another thread, another process or the operating system is doing. */
export type WorkKind = 'work' | 'child' | 'pipe' | 'worker' | 'worker-reply' | 'earlier-timer' | 'database';

export type SocketHoldKind =
  /** Bytes are on their way between two ends that share the clock. */
  | 'in-flight'
  /** A peer outside virtual time can send at any time. */
  | 'peer'
  /** A peer outside virtual time owes a reply. */
  | 'reply'
  /** A peer outside virtual time may still be working on what it was sent. */
  | 'recent-contact'
  /** The peer is another Redis server, whose keys expire in real time. */
  | 'redis';

export interface HoldCause<Kind extends string> {
  readonly kind: Kind;
  /** A description for messages, such as "a file operation" or the address of a peer. */
  readonly what: string;
}
