/**
 * Outside virtual time, a fast-forward puts the nodes ahead of the clients, so a deadline from Date.now() can pass at once.
 * The time that waits such as waitFor() have skipped is added to each deadline, so they keep their order. Time from advance() gives a warning.
 */

import { formatDuration } from '../../../base/words.js';
import { currentNowMs, realNowMs } from '../../../runtime/natives.js';
import { warn } from '../../../runtime/warning.js';
import { findExpiryArgument } from '../../../server/commands/expiry-argument.js';
import type { KnownCommand } from '../../../server/commands/known-command.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { DeploymentState } from '../deployment-state.js';
import { hasSeparateClock, NOTABLE_MS, ONE_CLOCK_REMEDY } from './separate-clocks.js';

export class AbsoluteDeadlines {
  /** Whether now() or TIME has shown the nodes' date since the last reset. A deadline may then be on their clock. */
  wasDateRead = false;
  readonly #kit: DeploymentState;
  /** How far waits without a length have put the nodes ahead of the real date. */
  #unaskedMs = 0;
  #waits = 0;
  #hasWarned = false;

  constructor(kit: DeploymentState) {
    this.#kit = kit;
  }

  /** Runs a wait without a length, and counts the time that it skips. Waits that overlap count it once. */
  async during<Result>(wait: () => Promise<Result>): Promise<Result> {
    const { clockController } = this.#kit;
    if (clockController.mode !== 'flowing' || !hasSeparateClock(this.#kit)) return await wait();
    if (this.#waits === 0) this.#unaskedMs = this.#skippedMs - clockController.leadMs;
    this.#waits++;
    try {
      return await wait();
    } finally {
      if (--this.#waits === 0) this.#unaskedMs += clockController.leadMs;
    }
  }

  onRewound(): void {
    if (this.#waits === 0) this.#unaskedMs = 0;
  }

  /** Call it before a command of a client or of a script runs. It may change the deadline in `argv`. */
  onCommand({ fullName }: KnownCommand, argv: readonly ByteString[]): void {
    if (fullName === 'time') this.wasDateRead = true;
    const found = findExpiryArgument(fullName, argv);
    const { startContext, clockController } = this.#kit;
    // With startTime the dates differ on purpose.
    if (found === null || !hasSeparateClock(this.#kit) || startContext.startTimeMs != null) return;
    const [position, unitMs] = found;
    const text = argv[position] ?? '';
    const deadlineMs = /^[1-9]\d*$/.test(text) ? Number(text) * unitMs : 0;
    // In this order, a pause of the thread between the readings cannot pass for a fake Date that is ahead.
    const [nodesMs, dateMs, realMs] = [clockController.clock.nowMs(), currentNowMs(), realNowMs()];
    const clientsMs = Math.max(realMs, dateMs);
    if (deadlineMs <= clientsMs) return;
    // A fake Date that the test has moved ahead has the skipped time already.
    const byMs = this.wasDateRead ? 0 : Math.max(0, this.#skippedMs - Math.floor(clientsMs - realMs));
    // After a short skip, a distant deadline stays exact, so that EXPIRETIME returns it.
    const fromMs = byMs < NOTABLE_MS ? Math.min(deadlineMs, nodesMs) : deadlineMs;
    if (deadlineMs > nodesMs && deadlineMs >= fromMs + byMs) return;
    const moved = Math.ceil((fromMs + byMs) / unitMs);
    if (moved * unitMs > nodesMs) (argv as ByteString[])[position] = String(moved);
    else if (!this.#hasWarned && nodesMs - clientsMs >= NOTABLE_MS) {
      this.#hasWarned = true;
      warn(
        `${fullName.toUpperCase()} has set an expiry ${formatDuration(deadlineMs - clientsMs)} after Date.now(), and it has passed at once: fast-forwards such as waitFor() and advance() have put the nodes' clock ${formatDuration(nodesMs - clientsMs)} ahead of the client's. ${ONE_CLOCK_REMEDY} Or compute the deadline from the ${this.#kit.noun}'s now().`,
      );
    }
  }

  /** During a wait, #unaskedMs lacks the clock's lead. The result is never more than that lead. */
  get #skippedMs(): number {
    const { leadMs } = this.#kit.clockController;
    return Math.max(0, Math.min(leadMs, this.#unaskedMs + (this.#waits > 0 ? leadMs : 0)));
  }
}
