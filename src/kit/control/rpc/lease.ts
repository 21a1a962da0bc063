/** The leases on a shared cluster: one exclusive holder, or several shared ones. They are granted in order of arrival. */

import type { LeaseKind } from '../../../api/protocol.js';

interface Claim {
  readonly holder: object;
  readonly name: string;
  readonly kind: LeaseKind;
  grant(isAlone: boolean): void;
}

export class Leases {
  #held: Claim[] = [];
  #waiting: Claim[] = [];

  /** Resolves when the lease is granted: with true if there was no other holder. @param name identifies the holder in the errors of others. */
  acquire(holder: object, name: string, kind: LeaseKind): Promise<boolean> {
    return new Promise((resolve) => {
      this.#waiting.push({ holder, name, kind, grant: resolve });
      this.#grant();
    });
  }

  release(holder: object): void {
    this.#held = this.#held.filter((claim) => claim.holder !== holder);
    this.#grant();
  }

  /** Releases the lease of a holder that has disconnected, and removes it from the queue. */
  withdraw(holder: object): void {
    this.#waiting = this.#waiting.filter((claim) => claim.holder !== holder);
    this.release(holder);
  }

  holds(holder: object): boolean {
    return this.#held.some((claim) => claim.holder === holder);
  }

  /** The name of another holder that has an exclusive lease, or null. */
  otherExclusiveHolder(holder: object): string | null {
    if (this.holds(holder)) return null;
    return this.#held.find(({ kind }) => kind === 'exclusive')?.name ?? null;
  }

  #grant(): void {
    for (;;) {
      const [next] = this.#waiting;
      if (next === undefined) return;
      const isFree =
        this.#held.length === 0 ||
        (next.kind === 'shared' && this.#held.every(({ kind }) => kind === 'shared'));
      if (!isFree) return;
      this.#waiting.shift();
      this.#held.push(next);
      next.grant(this.#held.length === 1);
    }
  }
}
