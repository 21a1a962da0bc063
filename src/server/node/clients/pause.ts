/**
 * Pauses clients for CLIENT PAUSE, failover, slot migration or shutdown. Each purpose has its own deadline, and the stricter mode
 * wins (pauseActions in networking.c).
 */
import type { PauseControl } from '../../commands/context.js';
import type { Clock, Timer } from '../../time/clock.js';

type Purpose = 'client-command' | 'failover' | 'slot-migration' | 'shutdown';

const REASONS: Readonly<Record<Purpose, string>> = {
  'client-command': 'client_pause',
  failover: 'failover_in_progress',
  'slot-migration': 'slot_migration_in_progress',
  shutdown: 'shutdown_in_progress',
};

interface Pause {
  mode: 'write' | 'all';
  untilMs: number;
}

export class PauseState implements PauseControl {
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  readonly #pauses = new Map<Purpose, Pause>();
  #timer: Timer | null = null;

  /** @param onEnd called when a pause ends, unless one that is at least as strict remains. */
  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  /** Starts or extends a pause. For the same purpose, the later deadline and the stricter mode win. */
  pause(purpose: Purpose, mode: 'write' | 'all', untilMs: number): void {
    const current = this.#pauses.get(purpose);
    if (current === undefined) {
      this.#pauses.set(purpose, { mode, untilMs });
    } else {
      current.untilMs = Math.max(current.untilMs, untilMs);
      if (mode === 'all') current.mode = 'all';
    }
    this.#arm();
  }

  unpause(purpose: Purpose): void {
    const before = this.#strictest;
    if (!this.#pauses.delete(purpose)) return;
    this.#arm();
    if (this.#strictest !== before) this.#onEnd();
  }

  /** The pause for this purpose; null if there is none. */
  of(purpose: Purpose): Readonly<Pause> | null {
    const pause = this.#pauses.get(purpose);
    return pause === undefined ? null : { ...pause };
  }

  shiftTime(byMs: number): void {
    for (const pause of this.#pauses.values()) pause.untilMs += byMs;
  }

  get active(): 'write' | 'all' | null {
    if (this.#pauses.size === 0) return null;
    let mode: 'write' | 'all' | null = null;
    for (const pause of this.#pauses.values()) {
      if (pause.untilMs <= this.#clock.nowMs()) continue;
      if (mode === null || pause.mode === 'all') mode = pause.mode;
    }
    return mode;
  }

  get inForce(): { reason: string; mode: 'write' | 'all'; leftMs: number } | null {
    const mode = this.active;
    if (mode === null) return null;
    const [purpose, { untilMs }] = [...this.#pauses]
      .filter(([, pause]) => mode === 'write' || pause.mode === 'all')
      .sort(([, a], [, b]) => b.untilMs - a.untilMs)[0] as [Purpose, Pause];
    return { reason: REASONS[purpose], mode, leftMs: untilMs - this.#clock.nowMs() };
  }

  /** The strictest mode. Unlike `active`, it includes pauses whose timer is due but has not run. */
  get #strictest(): 'write' | 'all' | null {
    if (this.#pauses.size === 0) return null;
    return [...this.#pauses.values()].some(({ mode }) => mode === 'all') ? 'all' : 'write';
  }

  #arm(): void {
    this.#timer?.cancel();
    this.#timer = null;
    let earliest = Number.POSITIVE_INFINITY;
    for (const pause of this.#pauses.values()) earliest = Math.min(earliest, pause.untilMs);
    if (earliest === Number.POSITIVE_INFINITY) return;
    this.#timer = this.#clock.schedule(earliest, () => this.#expire());
  }

  #expire(): void {
    const nowMs = this.#clock.nowMs();
    const before = this.#strictest;
    for (const [purpose, pause] of this.#pauses) {
      if (pause.untilMs <= nowMs) this.#pauses.delete(purpose);
    }
    this.#arm();
    if (this.#strictest !== before) this.#onEnd();
  }
}
