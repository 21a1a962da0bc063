/** The handle's snapshot() and restore(). The work is in snapshot/, which few test files need. */
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { ClusterSnapshot } from '../../protocol/types/snapshot.js';
import type { DataNodes } from './snapshot/masters.js';

interface DataOwner extends DataNodes {
  readonly pump: RealTimePump;
  assertRunning(): void;
  /** Delivers what was just sent, so that replicas have what their masters have. */
  deliverDue(): Promise<void>;
}

export class Data {
  readonly #owner: DataOwner;

  constructor(owner: DataOwner) {
    this.#owner = owner;
  }

  async snapshot(): Promise<ClusterSnapshot> {
    const { takeSnapshot } = await import('./snapshot/snapshots.js');
    this.#owner.assertRunning();
    return await takeSnapshot(this.#owner, this.#owner.pump);
  }

  async restore(saved: ClusterSnapshot): Promise<void> {
    const { restoreSnapshot } = await import('./snapshot/snapshots.js');
    this.#owner.assertRunning();
    await restoreSnapshot(this.#owner, this.#owner.pump, saved);
    await this.#owner.deliverDue();
  }
}
