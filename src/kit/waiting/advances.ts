/**
 * A sleep may be a wait for another program, but advance() asks for time to pass. So it gives other programs and idle sockets some
 * real time, and then skips the rest beside them.
 */
import { realMonotonicMs } from '../../runtime/natives.js';
import type { Kit } from '../testkit/kit.js';

/** The default of the option `maxHold`. */
export const MAX_HOLD_MS = 2000;

export class Advances {
  /** The real time at which each call and each program was first seen. */
  readonly #seenMs = new WeakMap<object, number>();

  /** Whether the user's advance() or advanceTo() has been pending for that long. Call it in each round. */
  isOverdue(kits: readonly Kit[], maxHoldMs: number): boolean {
    return kits.some(({ calls }) =>
      calls.some(
        (call) =>
          (call.name === 'advance()' || call.name === 'advanceTo()') && this.hasLasted(call, maxHoldMs),
      ),
    );
  }

  /** Whether that much real time has passed since the first call with this subject. */
  hasLasted(subject: object, durationMs: number): boolean {
    const nowMs = realMonotonicMs();
    const seenMs = this.#seenMs.get(subject) ?? nowMs;
    this.#seenMs.set(subject, seenMs);
    return nowMs - seenMs >= durationMs;
  }
}
