/** Counts hazards by kind and command. Its size is bounded by the command table. */
import type { ClusterHazard } from '../../../api/types/hazards.js';
import { HAZARD_KINDS } from '../../../api/types/hazards.js';
import type { ByteString } from '../../../server/resp/byte-string.js';

export const MAX_EXAMPLES = 8;
const LONGEST_KEY = 128;

/**
 * Returns the start of a key for a report. It copies the text, because a slice would keep the whole request
 * in memory.
 */
export function exampleKeyText(key: ByteString): string {
  return Buffer.from(key.slice(0, LONGEST_KEY), 'latin1').toString('utf8');
}

export class HazardTally {
  readonly #entries = new Map<string, ClusterHazard>();

  constructor(hazards: readonly ClusterHazard[] = []) {
    for (const hazard of hazards) this.add(hazard);
  }

  /** The hazards, sorted by kind, and then with the most frequent first. */
  get entries(): ClusterHazard[] {
    const rank = ({ kind }: ClusterHazard): number => HAZARD_KINDS.indexOf(kind);
    return [...this.#entries.values()].sort(
      (one, other) => rank(one) - rank(other) || other.count - one.count,
    );
  }

  add(hazard: ClusterHazard): void {
    const id = `${hazard.kind} ${hazard.command}`;
    const known = this.#entries.get(id) ?? { ...hazard, count: 0 };
    const keys = [...new Set([...known.keys, ...hazard.keys])].slice(0, MAX_EXAMPLES);
    this.#entries.set(id, { ...known, count: known.count + hazard.count, keys });
  }
}
