/**
 * The usage counters of CLUSTER SLOT-STATS (cluster_slot_stats.c of Valkey). They are kept only with
 * cluster-slot-stats-enabled.
 */

export interface SlotUsage {
  cpuUs: number;
  bytesIn: number;
  bytesOut: number;
}

const UNUSED: Readonly<SlotUsage> = { cpuUs: 0, bytesIn: 0, bytesOut: 0 };

export class SlotStats {
  readonly #slots = new Map<number, SlotUsage>();

  of(slot: number): Readonly<SlotUsage> {
    return this.#slots.get(slot) ?? UNUSED;
  }

  add(slot: number, usage: Partial<SlotUsage>): void {
    let sum = this.#slots.get(slot);
    if (sum === undefined) {
      sum = { ...UNUSED };
      this.#slots.set(slot, sum);
    }
    sum.cpuUs += usage.cpuUs ?? 0;
    sum.bytesIn += usage.bytesIn ?? 0;
    sum.bytesOut += usage.bytesOut ?? 0;
  }

  /** Clears the counters of slots that change owner. */
  forget(first: number, last: number): void {
    if (this.#slots.size === 0) return;
    for (let slot = first; slot <= last; slot++) this.#slots.delete(slot);
  }

  reset(): void {
    this.#slots.clear();
  }
}
