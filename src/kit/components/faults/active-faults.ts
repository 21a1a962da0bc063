/** The active faults of a deployment. */

import type { PendingCalls } from '../../../api/calls/pending-calls.js';
import type { Random } from '../../../server/time/random.js';
import type { DeploymentState } from '../deployment-state.js';
import type { DeploymentTime } from '../time/time.js';
import type { Fault, FaultRegistry } from './fault.js';
import { faultRandomOf } from './fault-random.js';
import type { FaultTrigger } from './triggers.js';

type KitSubset = DeploymentState & { readonly time: DeploymentTime };

export class ActiveFaults implements FaultRegistry {
  readonly random: Random;
  /** The rules of the faults that take the option `times`. */
  readonly hitRules = new WeakMap<Fault, FaultTrigger>();
  readonly #kit: KitSubset;
  readonly #active = new Set<Fault>();

  constructor(kit: KitSubset) {
    this.#kit = kit;
    this.random = faultRandomOf(kit.startContext.seed);
  }

  get calls(): PendingCalls {
    return this.#kit.calls;
  }

  get active(): readonly Fault[] {
    return [...this.#active];
  }

  /** The active faults, without those that have triggered as often as their option `times` allows. */
  get unspent(): readonly Fault[] {
    return this.active.filter((fault) => this.hitRules.get(fault)?.isSpent !== true);
  }

  begin(fault: Fault): void {
    this.#kit.assertRunning();
    this.#active.add(fault);
    this.#kit.record('cluster', { kind: 'fault', step: 'begins', what: fault.description });
  }

  end(fault: Fault, remove: () => void): void {
    this.#active.delete(fault);
    this.#kit.clockController.input(() => {
      this.#kit.record('cluster', { kind: 'fault', step: 'ends', what: fault.description });
      remove();
    });
  }

  when(condition: () => boolean, what: () => string, timeoutMs?: number): Promise<void> {
    return this.#kit.time.waitInRealTime(condition, what, timeoutMs);
  }

  /** Ends all faults, the newest first, as `using` would. */
  disposeAll(): void {
    for (const fault of this.active.toReversed()) fault.dispose();
  }
}
