/** Shows a date that is ahead of the real one in Date, Intl, the times of files, and Node.js children and threads. Timers stay real. */
import { patchDateAndNow, patchDateHeader, patchIntlAndTemporal } from '../../runtime/clocks/clocks.js';
import { watchFileCalls } from '../../runtime/internals/file-calls.js';
import { realNowMs } from '../../runtime/natives.js';
import type { Patches } from '../../runtime/patches.js';
import { SharedDate } from './shared-date.js';

export class SkippedDate {
  readonly shared: SharedDate = new SharedDate(this);
  readonly #patches: Patches;
  readonly #isShown: () => boolean;
  /** It keeps the fraction that the nodes have, so that both show the same millisecond. */
  #exactLeadMs = 0;
  /** Undefined until the first skip, before which no clock is replaced. */
  #renew: (() => void) | undefined;

  /** @param isShown false for code that has another clock. */
  constructor(patches: Patches, isShown: () => boolean) {
    this.#patches = patches;
    this.#isShown = isShown;
    patches.onUndo(this.shared.close);
  }

  get leadMs(): number {
    return Math.floor(this.#exactLeadMs);
  }

  get dateMs(): number {
    return Math.floor(realNowMs() + this.#exactLeadMs);
  }

  readDateMs(): number {
    return this.dateMs;
  }

  moveTo(leadMs: number): void {
    this.#exactLeadMs = leadMs;
    this.shared.record(1);
    this.#renew ??= this.#install();
    this.#renew();
  }

  #install(): () => void {
    const patches = this.#patches;
    const whileAhead = () => (this.#exactLeadMs > 0 && this.#isShown() ? this : undefined);
    patchIntlAndTemporal(patches, whileAhead, globalThis);
    patchDateHeader(patches, whileAhead);
    watchFileCalls(patches, () => (this.#isShown() ? this.shared.files : undefined));
    return patchDateAndNow(patches, whileAhead);
  }
}
