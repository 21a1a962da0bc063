/**
 * A replica that is promoted without the latest writes has an older copy of a key. When MIGRATE takes that copy to another shard,
 * the writes that made it go along, although no replication offset of that shard shows them.
 */
import type { Dataset } from './dataset.js';
import { contains, type Lineage } from './lineage.js';
import type { Write } from './recorded-write.js';
import type { Loss } from './served-slot.js';

interface Trail {
  /** The latest write that is reported as lost for this key. */
  latest: Write;
  /** The latest RESTORE of the key since the loss. */
  arrival?: Write;
  /**
   * The writes in the migrated copy of the key, and the RESTORE that has stored it. Null once some other copy
   * has moved.
   */
  moved?: { readonly content: Lineage; readonly arrival: Write } | null;
  /**
   * The writes that a promoted replica's outdated copy of the key contained when a client wrote to that copy.
   */
  builtOn?: Lineage;
}

export class OlderCopies {
  readonly #trails = new WeakMap<Loss, Trail>();

  onBlamed(loss: Loss, write: Write): void {
    const trail = this.#trails.get(loss);
    if (trail === undefined) this.#trails.set(loss, { latest: write });
    else if (write.sequence > trail.latest.sequence) trail.latest = write;
  }

  /**
   * Tracks which copy of a lost key is being migrated. The receiver's RESTORE comes before the sender's
   * MIGRATE.
   */
  onMigration(loss: Loss, { content }: Dataset, write: Write): void {
    const trail = this.#trails.get(loss);
    if (trail === undefined || trail.moved === null) return;
    const { latest, arrival, moved } = trail;
    if (write.command.fullName !== 'migrate') trail.arrival = write;
    else if (arrival !== undefined) {
      const isOlderCopy = moved === undefined ? !contains(content, latest) : contains(content, moved.arrival);
      trail.moved = isOlderCopy ? { content: moved?.content ?? content, arrival } : null;
    }
  }

  /**
   * Whether clients can read the write after all, because an older copy of its key contains it.
   * @param server the dataset that now serves the key, if the loss is not final yet.
   */
  hasCarried(loss: Loss, write: Write, server?: Dataset): boolean {
    const trail = this.#trails.get(loss);
    if (trail !== undefined && trail.arrival === undefined) {
      const content = server?.content ?? trail.builtOn;
      return content !== undefined && contains(content, write) && !contains(content, trail.latest);
    }
    const moved = trail?.moved;
    if (moved == null || !contains(moved.content, write)) return false;
    return server === undefined || contains(server.content, moved.arrival);
  }

  /**
   * Records a client's write to this dataset's copy of a lost key. A copy that was migrated elsewhere can
   * then no longer undo the loss.
   */
  onWritten(loss: Loss, dataset: Dataset): void {
    const trail = this.#trails.get(loss);
    if (trail !== undefined) trail.builtOn = dataset.content;
    if (trail?.moved != null && !contains(dataset.content, trail.moved.arrival)) trail.moved = null;
  }
}
