/** A call of a handle's method that has not ended yet. */
import type { CallSite } from '../../base/call-site.js';
import type { Method } from '../method.js';

/** A test: see call-owner.ts. */
export interface TestCaller {
  readonly kind: 'test';
  /** It has failed and ended, but its code may still be running. */
  readonly isAbandoned: boolean;
}

/** Code that outlives the tests although it runs during one, such as a fixture of the file. */
export interface FileCaller {
  readonly kind: 'file';
}

export type Caller = PendingCall | TestCaller | FileCaller | undefined;

export class PendingCall {
  readonly kind = 'call';
  readonly name: string;
  readonly site: CallSite;
  /** Who made it. */
  readonly outer: Caller;
  /** It is cancelled when the last of them ends. Empty: it belongs to the file. */
  readonly owners: Set<TestCaller>;
  /** The declaration of the method that was called. The library's own steps have none. */
  method: Method | undefined;
  cancellation: Error | null = null;
  /** Its steps cannot be cancelled, and neither can the calls that they make. */
  isShielded = false;
  /** Such as the action of inVirtualTime(), which a cancellation cannot stop. */
  isUserCodeRunning = false;
  readonly #listeners = new Set<(error: Error) => void>();
  #hasEnded = false;

  constructor(name: string, site: CallSite, outer: Caller, owners: Iterable<TestCaller>) {
    this.name = name;
    this.site = site;
    this.outer = outer;
    this.owners = new Set(owners);
  }

  /** Nothing runs on its behalf any more. */
  get isOver(): boolean {
    if (this.isShielded && this.outer?.kind === 'call') return this.#hasEnded || this.outer.isOver;
    return this.#hasEnded && !(this.isUserCodeRunning && this.cancellation !== null);
  }

  /** Another method has made it, not the user. */
  get isStep(): boolean {
    const { outer } = this;
    return outer?.kind === 'call' && !outer.#hasEnded && !outer.isUserCodeRunning;
  }

  isPartOf(other: PendingCall): boolean {
    return this === other || (this.outer?.kind === 'call' && this.outer.isPartOf(other));
  }

  /** A part of it that is never cancelled. */
  shielded(): PendingCall {
    const part = new PendingCall(this.name, this.site, this, []);
    part.isShielded = true;
    return part;
  }

  onCancel(listener: (error: Error) => void): () => void {
    if (this.cancellation === null) this.#listeners.add(listener);
    else listener(this.cancellation);
    return () => void this.#listeners.delete(listener);
  }

  cancel(error: Error): void {
    if (this.cancellation !== null || this.isShielded) return;
    this.cancellation = error;
    for (const listener of [...this.#listeners]) listener(error);
    this.#listeners.clear();
  }

  end(): void {
    this.#hasEnded = true;
    this.#listeners.clear();
  }
}
