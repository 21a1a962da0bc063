/** The functions that a scenario passes to defer(). */
import { describeValue, escapeControlCharacters, throwInvalidArgument } from '../../base/arguments.js';
import { secondsText } from '../report/summary.js';
import { entryFrameIn, fileAndLineOf } from '../stack-frames.js';
import type { AsyncOwner } from './async-owner.js';

/**
 * The timeout of a cleanup after a failed run, where it often waits for the very thing that is stuck. It is
 * short in real time, while virtual time costs nothing.
 */
const AFTER_FAILURE_MS = { real: 1000, virtual: 60_000 };

interface CleanupHost {
  readonly owner: AsyncOwner;
  readonly isVirtual: boolean;
  /** The timeout of each cleanup if the run has not failed. */
  readonly timeoutMs: number;
  isBroken(): boolean;
  /**
   * Runs a cleanup with a timeout.
   * @returns false if the code has timed out.
   */
  attempt(timeoutMs: number, owner: AsyncOwner, code: () => unknown): Promise<boolean>;
}

export class Cleanups {
  readonly #pending: { readonly run: () => unknown; readonly site: Error }[] = [];

  /**
   * Registers a cleanup.
   * @param isTooLate the run is over, so the cleanup runs at once. A scenario that timed out can still call
   * defer().
   */
  add(cleanup: () => unknown, isTooLate: boolean): void {
    if (typeof cleanup !== 'function')
      throwInvalidArgument('defer()', `needs a function, got ${describeValue(cleanup)}`);
    if (isTooLate)
      Promise.resolve()
        .then(cleanup)
        .catch(() => undefined);
    else this.#pending.push({ run: cleanup, site: new Error('defer()') });
  }

  /**
   * Runs the cleanups in reverse order.
   * @returns a sentence about the first one that did not end.
   */
  async run(host: CleanupHost): Promise<string | null> {
    let stuck: string | null = null;
    for (let cleanup = this.#pending.pop(); cleanup !== undefined; cleanup = this.#pending.pop()) {
      const limitMs = host.isBroken()
        ? AFTER_FAILURE_MS[host.isVirtual ? 'virtual' : 'real']
        : host.timeoutMs;
      const owner = host.owner.newPart();
      if (await host.attempt(limitMs, owner, cleanup.run)) continue;
      if (host.isVirtual) owner.stop();
      else owner.stopLater();
      const site = entryFrameIn(cleanup.site.stack);
      const where = site === undefined ? '' : ` at ${escapeControlCharacters(fileAndLineOf(site))}`;
      stuck ??= `The cleanup passed to defer()${where} did not finish within ${secondsText(limitMs)}, so its timers were dropped.`;
    }
    return stuck;
  }
}
