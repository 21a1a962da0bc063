import type { Cause } from '../../kit/tree/protocol.js';

/** Why the clock may not jump now. */
export interface Hold extends Cause {
  /** The name of the member that it concerns. */
  readonly who?: string | undefined;
}
