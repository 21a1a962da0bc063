/**
 * The list behind lostWrites(). An undone write counts as lost once its client has got the reply, which a
 * fault can delay or prevent.
 */

import type { LossReason } from '../../../../api/types/clients.js';
import { BoundedLog } from '../../../../base/bounded-log.js';
import type { Session } from '../../../../server/commands/session.js';
import { truncateFields } from '../../events/truncation.js';
import { toCommandCall } from '../../faults/command-call.js';
import type { LostWrite } from '../../types.js';
import { MAX_WRITE_BYTES } from './recent-writes.js';
import type { RecordedWrite } from './recorded-write.js';
import { containsWrite, type WriteId, type WriteSet } from './write-set.js';

interface Origin extends WriteId {
  readonly session: Session;
  readonly replyAt: number;
  readonly isStillLost: (() => boolean) | undefined;
}

export class LostWriteList {
  readonly #log: BoundedLog<LostWrite>;
  /**
   * The replication position and the client connection of each lost write in #log. The array can begin with
   * extra items, for old entries that #log has dropped.
   */
  #origins: Origin[] = [];

  constructor(limit: number) {
    this.#log = new BoundedLog({ entries: limit, bytes: MAX_WRITE_BYTES, truncate: truncateFields });
  }

  /** The lost writes whose reply reached the client, as a new array in the order of their loss. */
  get acknowledged(): LostWrite[] {
    const origins = this.#currentOrigins();
    return this.#log.entries.filter((_, index) => {
      const { session, replyAt, isStillLost } = origins[index] as Origin;
      return session.hasDelivered?.(replyAt) === true && isStillLost?.() !== false;
    });
  }

  /**
   * Records a lost write.
   * @param isStillLost rechecks a write that can come back without a promotion or a restart.
   */
  add(
    write: RecordedWrite,
    lostAtMs: number,
    reason: LossReason,
    why: string,
    isStillLost?: () => boolean,
  ): void {
    const { node, session, command, argv, line, offset, sequence, atMs, replyAt } = write;
    this.#log.add({ ...toCommandCall(node, session, command, argv, atMs), lostAtMs, reason, why });
    this.#origins.push({ line, offset, sequence, session, replyAt, isStillLost });
  }

  unlisted(writes: readonly RecordedWrite[]): RecordedWrite[] {
    const listed = new Set(
      this.#currentOrigins().flatMap(({ sequence, isStillLost }) =>
        isStillLost?.() === false ? [] : sequence,
      ),
    );
    return writes.filter(({ sequence }) => !listed.has(sequence));
  }

  /**
   * Removes the writes that `content` has from the list. A lost write is back when a replica that has it is
   * promoted, or when a master loads a file that has it.
   */
  recover(content: WriteSet, staysLost: (sequence: number) => boolean): void {
    this.#retain((origin) => !containsWrite(content, origin) || staysLost(origin.sequence));
  }

  /**
   * Removes the writes that are no longer lost, according to their `isStillLost` callbacks. If they were
   * kept, a later change on their nodes could make them appear as lost again.
   */
  dropRecovered(): void {
    this.#retain(({ isStillLost }) => isStillLost?.() !== false);
  }

  #retain(isKept: (origin: Origin) => boolean): void {
    const isLost = this.#currentOrigins().map(isKept);
    if (!isLost.includes(false)) return;
    const entries = this.#log.entries.filter((_, index) => isLost[index]);
    this.#origins = this.#origins.filter((_, index) => isLost[index]);
    this.#log.clear();
    for (const entry of entries) this.#log.add(entry);
  }

  clear(): void {
    this.#log.clear();
    this.#origins = [];
  }

  #currentOrigins(): readonly Origin[] {
    this.#origins = this.#origins.slice(this.#origins.length - this.#log.entries.length);
    return this.#origins;
  }
}
