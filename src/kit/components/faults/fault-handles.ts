/**
 * The faults that have more methods than dispose(). They are generic to avoid an import cycle: nodes return
 * them, and their hits refer to nodes.
 */
import { markFaultChecked } from './checked-faults.js';
import { Fault } from './fault.js';

/** A fault that blocks traffic until it is healed. */
export class HealableFault<Hit> extends Fault<Hit> {
  /** Lets traffic through again, starting with what was held. Calling it again has no effect. */
  heal(): void {
    this.dispose();
  }
}

/** A fault that can hold messages, commands or replies. */
export class HoldingFault<Hit, Held> extends Fault<Hit> {
  /** @internal */
  holding: () => readonly Held[] = () => [];

  /** The messages, commands or replies that the fault holds now, oldest first. */
  get held(): readonly Held[] {
    markFaultChecked(this);
    return this.holding();
  }

  /** Another way to read `held`. */
  inFlight(): readonly Held[] {
    return this.held;
  }

  /** Ends the fault and delivers what it holds, like dispose(). */
  release(): void {
    this.dispose();
  }
}
