/** The indexes and aliases of a node, kept up to date with the keys of database 0. */
import type { NodeContext } from '../../../commands/context.js';
import type { DefinitionCommand, ModuleState } from '../../../commands/modules-api.js';
import type { KeyspaceObserver } from '../../../keyspace/host.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { noSuchIndex } from '../errors.js';
import type { SearchIndex } from './search-index.js';
import { asIndexableValue } from './source.js';

/** Virtual time until the keys that exist at FT.CREATE or FT.ALTER are indexed. */
const SCAN_MS = 1;

export class Indexes implements ModuleState, KeyspaceObserver {
  readonly byName = new Map<ByteString, SearchIndex>();
  readonly aliases = new Map<ByteString, SearchIndex>();
  readonly #node: NodeContext;

  constructor(node: NodeContext) {
    this.#node = node;
    node.keyspace.observer = this;
  }

  static of(node: NodeContext): Indexes {
    return node.modules.part(Indexes);
  }

  find(name: ByteString): SearchIndex | undefined {
    return this.byName.get(name) ?? this.aliases.get(name);
  }

  get(name: ByteString): SearchIndex {
    return this.find(name) ?? noSuchIndex(name);
  }

  drop(index: SearchIndex): void {
    this.byName.delete(index.name);
    for (const [alias, target] of this.aliases) if (target === index) this.aliases.delete(alias);
  }

  /** Indexes the existing keys, in the background unless `isImmediate`. */
  scan(index: SearchIndex, isImmediate: boolean): void {
    const database = this.#node.keyspace.database(0);
    if (database.size === 0) return;
    const { lastId } = index;
    const run = (): void => {
      index.pendingScans--;
      if (this.byName.get(index.name) !== index) return;
      for (const [key, value] of database.entries()) {
        const isDue = index.covers(key) && (index.documentOf(key)?.id ?? 0) <= lastId;
        if (isDue && asIndexableValue(value, index.schema.isJson) !== null) index.update(key, value);
      }
    };
    index.pendingScans++;
    if (isImmediate) run();
    else this.#node.clock.scheduleAfter(SCAN_MS, run);
  }

  definitions(): DefinitionCommand[] {
    return [
      ...[...this.byName.values()].flatMap(({ definitions }) => definitions),
      ...[...this.aliases].map(([alias, { name }]) => ['FT.ALIASADD', alias, name]),
    ];
  }

  onKeyChanged(dbIndex: number, key: ByteString): void {
    if (dbIndex !== 0) return;
    for (const index of this.byName.values()) {
      if (!index.covers(key)) continue;
      index.cleanUp(this.#node.clock.nowMs());
      const database = this.#node.keyspace.database(0);
      index.update(key, database.peekPacked(key) ?? database.peekStored(key));
    }
  }

  onKeyRenamed(dbIndex: number, from: ByteString, to: ByteString): void {
    if (dbIndex !== 0) return;
    const value = this.#node.keyspace.database(0).peekStored(to);
    for (const index of this.byName.values()) index.rename(from, to, value);
  }

  onFlushed(dbIndex: number | null): void {
    if (dbIndex !== null && dbIndex !== 0) return;
    this.byName.clear();
    this.aliases.clear();
  }
}
