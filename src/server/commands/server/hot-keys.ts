/** Collects per-key CPU time and traffic for HOTKEYS (Redis 8.6). https://redis.io/docs/latest/commands/hotkeys/ */
import type { ByteString } from '../../resp/byte-string.js';
import type { Random } from '../../time/random.js';

export interface HotKeysOptions {
  readonly countsCpu: boolean;
  readonly countsNet: boolean;
  /** The number of keys to report. */
  readonly top: number;
  /** DURATION; 0 to run until HOTKEYS STOP. */
  readonly durationS: number;
  /** One command in this many is sampled. */
  readonly sampleRatio: number;
  /** The slots to track; null for all. */
  readonly slots: readonly number[] | null;
}

export interface KeyCost {
  us: number;
  bytes: number;
}

/** The keys and cost of one executed command. */
export interface CommandKeyCost extends KeyCost {
  readonly keys: readonly ByteString[];
  readonly slot: number | null;
}

export class HotKeys {
  readonly options: HotKeysOptions;
  readonly startedAtMs: number;
  readonly all: KeyCost = { us: 0, bytes: 0 };
  readonly selected: KeyCost = { us: 0, bytes: 0 };
  readonly sampled: KeyCost = { us: 0, bytes: 0 };
  readonly #byKey = new Map<ByteString, KeyCost>();
  #stoppedAtMs: number | null = null;

  constructor(options: HotKeysOptions, nowMs: number) {
    this.options = options;
    this.startedAtMs = nowMs;
  }

  /** When the collection ended; null while it runs. */
  endedAtMs(nowMs: number): number | null {
    const { durationS } = this.options;
    const endMs = durationS === 0 ? Number.POSITIVE_INFINITY : this.startedAtMs + durationS * 1000;
    return this.#stoppedAtMs ?? (nowMs >= endMs ? endMs : null);
  }

  stop(nowMs: number): void {
    this.#stoppedAtMs = nowMs;
  }

  add(used: CommandKeyCost, nowMs: number, random: Random): void {
    if (used.keys.length === 0 || this.endedAtMs(nowMs) !== null) return;
    addTo(this.all, used);
    const { slots, sampleRatio } = this.options;
    if (slots !== null && (used.slot === null || !slots.includes(used.slot))) return;
    addTo(this.selected, used);
    if (sampleRatio > 1 && random.below(sampleRatio) > 0) return;
    const part = {
      us: Math.floor(used.us / used.keys.length),
      bytes: Math.floor(used.bytes / used.keys.length),
    };
    for (const key of used.keys) {
      let sum = this.#byKey.get(key);
      if (sum === undefined) {
        sum = { us: 0, bytes: 0 };
        this.#byKey.set(key, sum);
      }
      addTo(sum, part);
      addTo(this.sampled, part);
    }
  }

  /** The top keys by time or bytes, highest first. */
  hottest(by: keyof KeyCost): readonly (readonly [ByteString, number])[] {
    return [...this.#byKey]
      .map(([key, use]) => [key, use[by]] as const)
      .filter(([, amount]) => amount > 0)
      .sort(([, a], [, b]) => b - a)
      .slice(0, this.options.top);
  }
}

function addTo(sum: KeyCost, { us, bytes }: KeyCost): void {
  sum.us += us;
  sum.bytes += bytes;
}
