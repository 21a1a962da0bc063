/** The keys, function libraries and search indexes of a node, read without side effects. Expired keys count as absent. */

import type { DefinitionCommand } from '../../../../server/commands/modules-api.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import type { Node } from '../../../../server/node/node.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';

/** A key with its database index, in the form `db:key`. */
export type KeyId = string;

export interface ValueWithExpiry {
  readonly value: StoredValue;
  readonly expiresAtMs: number | null;
}

export class NodeContents {
  readonly node: Node;
  readonly libraries: string;
  readonly definitions: readonly DefinitionCommand[];
  #kept: ReadonlyMap<KeyId, ValueWithExpiry | undefined> | null;

  /** @param kept fixed entries to read instead of the node's live keys. */
  constructor(node: Node, kept: ReadonlyMap<KeyId, ValueWithExpiry | undefined> | null = null) {
    this.#kept = kept;
    this.node = node;
    this.libraries = JSON.stringify([...(node.functions?.codes ?? [])].sort());
    this.definitions = node.modules.definitions;
  }

  get ids(): KeyId[] {
    if (this.#kept !== null) return [...this.#kept.keys()];
    return this.node.keyspace.databases
      .flatMap((database) => [...database.keys()].map((key) => keyIdOf(database.index, key)))
      .filter((id) => this.has(id));
  }

  idsInSlots(slots: readonly number[]): KeyId[] {
    return this.node.keyspace.databases
      .flatMap((database) =>
        slots
          .flatMap((slot) => database.keysInSlot(slot, Number.POSITIVE_INFINITY))
          .map((key) => keyIdOf(database.index, key)),
      )
      .filter((id) => this.has(id));
  }

  has(id: KeyId): boolean {
    return this.get(id) !== undefined;
  }

  get(id: KeyId): ValueWithExpiry | undefined {
    if (this.#kept !== null) return this.#kept.get(id);
    return valueWithExpiryOn(this.node, id);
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

export function valueWithExpiryOn(node: Node, id: KeyId): ValueWithExpiry | undefined {
  const key = keyOfKeyId(id);
  const database = node.keyspace.databases[dbOfKeyId(id)];
  const value = database?.peekStored(key);
  if (database === undefined || value === undefined || database.isExpired(key)) return undefined;
  return { value, expiresAtMs: database.expiresAtMs(key) };
}

export function keyIdOf(db: number, key: ByteString): KeyId {
  return `${db}:${key}`;
}

export function dbOfKeyId(id: KeyId): number {
  return Number.parseInt(id, 10);
}

export function keyOfKeyId(id: KeyId): ByteString {
  return id.slice(id.indexOf(':') + 1);
}
