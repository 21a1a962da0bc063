/**
 * Skips time after node:test has run out of tests, because an unref()ed timer may start another one. On a real server, an open
 * client keeps the process alive for such a timer. A suite that never closes its client must still end, so the time is limited.
 */
import { realMonotonicMs } from '../../../runtime/natives.js';
import type { Application } from '../application.js';

const OVERTIME_MS = 5 * 60_000;
/** The real time after which it gives up, where the clock is slow or cannot jump. */
const MAX_REAL_MS = 5000;

export class Overtime {
  readonly #application: Application;
  #end: { readonly atMs: number; readonly realMs: number } | null = null;

  constructor(application: Application) {
    this.#application = application;
  }

  /** The time that the clock may still skip. It is 0 once the last client has closed, since the process would exit then. */
  get leftMs(): number {
    const { clock, connections } = this.#application;
    if (this.#end === null || connections.count === 0) return 0;
    return realMonotonicMs() < this.#end.realMs ? Math.max(0, this.#end.atMs - clock.monotonicMs) : 0;
  }

  /** Whether the process must stay alive for a timer. It begins the overtime once only unref()ed timers are left. */
  isNeeded(): boolean {
    const { clock, timers } = this.#application;
    const { pending } = timers;
    if (pending[0] === undefined) return false;
    // Such a timer runs at real speed, and may set an unref()ed one.
    if (pending.some(({ hasRef }) => hasRef)) return true;
    this.#end ??= { atMs: clock.monotonicMs + OVERTIME_MS, realMs: realMonotonicMs() + MAX_REAL_MS };
    return this.leftMs > 0 && pending[0].remainingMs <= this.leftMs;
  }

  /** A test begins. Another overtime can follow it. */
  end(): void {
    this.#end = null;
  }
}
