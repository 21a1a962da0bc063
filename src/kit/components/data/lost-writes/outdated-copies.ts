/**
 * Tracks outdated copies of lost keys. A replica that is promoted without the latest writes of a key still
 * has its earlier ones. If MIGRATE then moves the key to another shard, those earlier writes survive there,
 * although that shard's replication offsets do not show them.
 */
import type { TrackedDataset } from './dataset.js';
import type { LostKey } from './migrated-slot.js';
import type { RecordedWrite } from './recorded-write.js';
import { containsWrite, type WriteSet } from './write-set.js';

interface Trail {
  /** The latest write that is reported as lost for this key. */
  latest: RecordedWrite;
  /** The latest RESTORE of this key on a migration's target. Only those after the key's loss are recorded. */
  arrival?: RecordedWrite;
  /**
   * Set once MIGRATE has moved the key's outdated value. `content` is the set of writes that the source node
   * had, and `arrival` is the RESTORE on the target. It becomes null when a client modifies, or MIGRATE
   * moves, a copy of the key that did not come from that RESTORE.
   */
  moved?: { readonly content: WriteSet; readonly arrival: RecordedWrite } | null;
  /**
   * Set when a client modifies the key's outdated value on some node. It is the set of writes that this node
   * had at that moment.
   */
  builtOn?: WriteSet;
}

export class OutdatedKeyCopies {
  readonly #trails = new WeakMap<LostKey, Trail>();

  onBlamed(loss: LostKey, write: RecordedWrite): void {
    const trail = this.#trails.get(loss);
    if (trail === undefined) this.#trails.set(loss, { latest: write });
    else if (write.sequence > trail.latest.sequence) trail.latest = write;
  }

  /**
   * Tracks which copy of a lost key is being migrated. The receiver's RESTORE comes before the sender's
   * MIGRATE.
   */
  onMigration(loss: LostKey, { content }: TrackedDataset, write: RecordedWrite): void {
    const trail = this.#trails.get(loss);
    if (trail === undefined || trail.moved === null) return;
    const { latest, arrival, moved } = trail;
    if (write.command.fullName !== 'migrate') trail.arrival = write;
    else if (arrival !== undefined) {
      const isOlderCopy =
        moved === undefined ? !containsWrite(content, latest) : containsWrite(content, moved.arrival);
      trail.moved = isOlderCopy ? { content: moved?.content ?? content, arrival } : null;
    }
  }

  /**
   * Whether a write that seemed lost has survived, because clients now read an older copy of its key that
   * includes it.
   * @param server the dataset that now serves the key, if the loss is not final yet.
   */
  hasCarried(loss: LostKey, write: RecordedWrite, server?: TrackedDataset): boolean {
    const trail = this.#trails.get(loss);
    if (trail !== undefined && trail.arrival === undefined) {
      const content = server?.content ?? trail.builtOn;
      return content !== undefined && containsWrite(content, write) && !containsWrite(content, trail.latest);
    }
    const moved = trail?.moved;
    if (moved == null || !containsWrite(moved.content, write)) return false;
    return server === undefined || containsWrite(server.content, moved.arrival);
  }

  /**
   * Records that a client has modified a key on `dataset` after the key's newest value was lost. If MIGRATE
   * had moved an older value to a different node, the client did not build on that value. The writes in it
   * then count as lost too.
   */
  onWritten(loss: LostKey, dataset: TrackedDataset): void {
    const trail = this.#trails.get(loss);
    if (trail !== undefined) trail.builtOn = dataset.content;
    if (trail?.moved != null && !containsWrite(dataset.content, trail.moved.arrival)) trail.moved = null;
  }
}
