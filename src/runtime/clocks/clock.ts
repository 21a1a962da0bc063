/** What the replaced clocks of Node.js show. All times are in milliseconds. */
export interface Clock {
  /** Its monotonic time is the same in every run. */
  readonly isFixed: boolean;
  readonly dateMs: number;
  /** The date at the zero of the monotonic time. */
  readonly originMs: number;
  /** The user's code reads through these two, so that a loop which waits for the clock is noticed. */
  readDateMs(): number;
  readMonotonicMs(): number;
}
