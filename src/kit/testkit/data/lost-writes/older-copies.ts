/**
 * Tracks outdated copies of lost keys. A replica that is promoted without the latest writes of a key still
 * has its earlier ones. If MIGRATE then moves the key to another shard, those earlier writes survive there,
 * although that shard's replication offsets do not show them.
 */
import type { Dataset } from './dataset.js';
import { contains, type Lineage } from './lineage.js';
import type { Write } from './recorded-write.js';
import type { Loss } from './served-slot.js';

interface Trail {
  /** The latest write that is reported as lost for this key. */
  latest: Write;
  /** The latest RESTORE of this key on a migration's target. Only those after the key's loss are recorded. */
  arrival?: Write;
  /**
   * Set once MIGRATE has moved the key's outdated value. `content` is the set of writes that the source node
   * had, and `arrival` is the RESTORE on the target. It becomes null when a client modifies, or MIGRATE
   * moves, a copy of the key that did not come from that RESTORE.
   */
  moved?: { readonly content: Lineage; readonly arrival: Write } | null;
  /**
   * Set when a client modifies the key's outdated value on some node. It is the set of writes that this node
   * had at that moment.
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
   * Whether a write that seemed lost has survived, because clients now read an older copy of its key that
   * includes it.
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
   * Records that a client has modified a key on `dataset` after the key's newest value was lost. If MIGRATE
   * had moved an older value to a different node, the client did not build on that value. The writes in it
   * then count as lost too.
   */
  onWritten(loss: Loss, dataset: Dataset): void {
    const trail = this.#trails.get(loss);
    if (trail !== undefined) trail.builtOn = dataset.content;
    if (trail?.moved != null && !contains(dataset.content, trail.moved.arrival)) trail.moved = null;
  }
}
