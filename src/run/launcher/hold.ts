import type { Cause } from '../member/protocol.js';

/** Why the clock may not jump now. */
export interface Hold extends Cause {
  /** The name of the member that it concerns. */
  readonly who?: string | undefined;
}
