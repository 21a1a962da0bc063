/** Finds the hash slot that gets the majority of all commands, in constant memory (Boyer-Moore majority vote). */

import type { ClusterHazard } from '../../../api/types/hazards.js';
import { SLOT_COUNT } from '../../../server/cluster/constants.js';
import { slotOfKey } from '../../../server/keyspace/slot-of-key.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { exampleKeyText, MAX_EXAMPLES } from './hazard-tally.js';

/** The number of commands below which no hot slot is reported, because so few say nothing about load. */
const LEAST_COMMANDS = 1000;

export class HotSlotDetector {
  readonly #counts = new Float64Array(SLOT_COUNT);
  #total = 0;
  #candidate = 0;
  #lead = 0;
  readonly #commands = new Map<string, number>();
  readonly #keys = new Set<string>();

  add(command: string, key: ByteString): void {
    const slot = slotOfKey(key);
    this.#counts[slot]!++;
    this.#total++;
    if (this.#lead === 0 && slot !== this.#candidate) {
      this.#candidate = slot;
      this.#commands.clear();
      this.#keys.clear();
    }
    this.#lead += slot === this.#candidate ? 1 : -1;
    if (slot !== this.#candidate) return;
    this.#commands.set(command, (this.#commands.get(command) ?? 0) + 1);
    if (this.#keys.size < MAX_EXAMPLES) this.#keys.add(exampleKeyText(key));
  }

  get entries(): ClusterHazard[] {
    const count = this.#counts[this.#candidate]!;
    if (this.#total < LEAST_COMMANDS || 2 * count <= this.#total) return [];
    const [command] = [...this.#commands].reduce((most, next) => (next[1] > most[1] ? next : most));
    const remedy = `Slot ${this.#candidate} gets ${Math.round((100 * count) / this.#total)}% of all commands, and one master serves it. Use narrower hash tags, or split the key.`;
    return [{ kind: 'hot-slot', command, count, keys: [...this.#keys], remedy }];
  }
}
