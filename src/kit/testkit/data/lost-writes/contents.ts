/** The keys, function libraries and search indexes of a node, read without side effects. Expired keys count as absent. */

import type { Definition } from '../../../../server/commands/modules-port.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import type { Node } from '../../../../server/node/node.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';

/** A key with its database index, in the form `db:key`. */
export type KeyId = string;

export interface Entry {
  readonly value: StoredValue;
  readonly expiresAtMs: number | null;
}

export class Contents {
  readonly node: Node;
  readonly libraries: string;
  readonly definitions: readonly Definition[];
  #kept: ReadonlyMap<KeyId, Entry | undefined> | null;

  /** @param kept fixed entries to read instead of the node's live keys. */
  constructor(node: Node, kept: ReadonlyMap<KeyId, Entry | undefined> | null = null) {
    this.#kept = kept;
    this.node = node;
    this.libraries = JSON.stringify([...(node.functions?.codes ?? [])].sort());
    this.definitions = node.modules.definitions;
  }

  get ids(): KeyId[] {
    if (this.#kept !== null) return [...this.#kept.keys()];
    return this.node.keyspace.databases
      .flatMap((database) => [...database.keys()].map((key) => idOf(database.index, key)))
      .filter((id) => this.has(id));
  }

  idsInSlots(slots: readonly number[]): KeyId[] {
    return this.node.keyspace.databases
      .flatMap((database) =>
        slots
          .flatMap((slot) => database.keysInSlot(slot, Number.POSITIVE_INFINITY))
          .map((key) => idOf(database.index, key)),
      )
      .filter((id) => this.has(id));
  }

  has(id: KeyId): boolean {
    return this.get(id) !== undefined;
  }

  get(id: KeyId): Entry | undefined {
    if (this.#kept !== null) return this.#kept.get(id);
    return entryOn(this.node, id);
  }

  /**
   * Captures the node's current keys, so that they can still be read after it flushes them.
   * @param ids the keys to capture; all by default.
   */
  keep(ids = this.ids): this {
    this.#kept = new Map(ids.map((id) => [id, this.get(id)]));
    return this;
  }
}

export function entryOn(node: Node, id: KeyId): Entry | undefined {
  const key = keyOf(id);
  const database = node.keyspace.databases[dbOf(id)];
  const value = database?.peekStored(key);
  if (database === undefined || value === undefined || database.isExpired(key)) return undefined;
  return { value, expiresAtMs: database.expiresAtMs(key) };
}

export function idOf(db: number, key: ByteString): KeyId {
  return `${db}:${key}`;
}

export function dbOf(id: KeyId): number {
  return Number.parseInt(id, 10);
}

export function keyOf(id: KeyId): ByteString {
  return id.slice(id.indexOf(':') + 1);
}
