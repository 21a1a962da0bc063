/** What the replaced clocks of Node.js show. All times are in milliseconds. */
export interface PatchedClock {
  /** Its monotonic time is the same in every run. */
  readonly isFixed: boolean;
  readonly dateMs: number;
  /** The date at the zero of the monotonic time. */
  readonly originMs: number;
  /** The user's code reads through these two, so that a loop which waits for the clock is noticed. */
  readDateMs(): number;
  readMonotonicMs(): number;
}

/** A clock that jumps, and remembers when it did. */
export interface JumpingClock extends PatchedClock {
  /** The sum of its jumps. */
  readonly skippedMs: number;
  /** How far it has moved in each blocked turn of the event loop. */
  readonly blocksMs: readonly number[];
  /** @param realMs a reading of the real performance.now(). @returns what this clock's showed then. */
  monotonicMsAt(realMs: number): number;
}

/** The part of a clock that only its date needs. */
export type DateClock = Pick<PatchedClock, 'readDateMs'>;
