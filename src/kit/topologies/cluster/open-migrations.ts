/** The slot migrations that have begun and not ended. Moving such a slot again would leave its keys where no client reads them. */
import { throwInvalidArgument } from '../../../base/arguments.js';
import type { TestNode } from '../../components/nodes/test-node.js';

/** What a SlotMove and an AtomicMove have in common. */
interface Migration {
  readonly slot: number;
  readonly source: TestNode;
  readonly target: TestNode;
  readonly state: string;
  readonly left?: number;
  readonly isOpen: boolean;
  /** Whether its caller has disposed of it, or never got it, while it could not be rolled back. */
  readonly isAbandoned?: boolean;
  abort(): Promise<void>;
}

export class OpenMigrations {
  readonly #latest = new Map<number, Migration>();

  get all(): Migration[] {
    return [...this.#latest.values()].filter(({ isOpen }) => isOpen);
  }

  /** @throws RedisTestClusterError INVALID_ARGUMENT if another migration of the slot is open. */
  add(migration: Migration): void {
    const latest = this.#latest.get(migration.slot);
    if (latest !== migration && latest?.isOpen) refuse('migrateSlot()', latest);
    this.#latest.set(migration.slot, migration);
  }

  delete({ slot }: Migration): void {
    this.#latest.delete(slot);
  }

  clear(): void {
    this.#latest.clear();
  }

  /**
   * Makes sure that none of these slots is being migrated. An abandoned migration is rolled back first.
   * @throws RedisTestClusterError INVALID_ARGUMENT for any other; what abort() throws.
   */
  async requireNone(call: string, slots: readonly number[]): Promise<void> {
    for (const migration of this.all.filter(({ slot }) => slots.includes(slot))) {
      if (!migration.isAbandoned) refuse(call, migration);
      await migration.abort();
    }
  }
}

function refuse(call: string, { slot, source, target, state }: Migration): never {
  return throwInvalidArgument(
    call,
    `slot ${slot} is already migrating from ${source.name} to ${target.name}, in the state '${state}'. Finish that migration with continue(), or abort() it.`,
  );
}
