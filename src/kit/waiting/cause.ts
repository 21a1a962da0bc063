/** Why a clock may not jump. Both drivers observe these kinds. Each adds kinds of its own, and has its own policy and advice for them. */

/** What another thread, another process or the operating system is doing. */
export type WorkKind = 'work' | 'child' | 'pipe' | 'worker' | 'worker-reply' | 'earlier-timer' | 'database';

export type SocketKind =
  /** Bytes are on their way between two ends that share the clock. */
  | 'in-flight'
  /** A peer outside can send at any time. */
  | 'peer'
  /** A peer outside owes a reply. */
  | 'reply'
  /** A peer outside may still be working on what it was sent. */
  | 'recent-contact'
  /** The keys of another Redis server expire in real time. */
  | 'redis';

export interface Cause<Kind extends string> {
  readonly kind: Kind;
  /** For messages only, such as "a file operation" or the address of a peer. */
  readonly what: string;
}
