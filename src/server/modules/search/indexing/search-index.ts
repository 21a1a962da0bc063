/** One index on one node: its documents, and the tables that find them. */
import type { DefinitionCommand } from '../../../commands/modules-api.js';
import { PackedValue } from '../../../keyspace/packed-value.js';
import type { StoredValue } from '../../../keyspace/values/stored-value.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { HashTable } from '../../../structures/hash-table.js';
import { type RankedEntry, RankedTree } from '../../../structures/ranked-tree.js';
import type { RowProperties } from '../aggregate/expression.js';
import { isTrue } from '../aggregate/functions.js';
import { SearchError } from '../errors.js';
import type { SearchValue, ValueWithText } from '../values.js';
import { type Document, readDocument, UnfitValue } from './document.js';
import type { IndexSchema, SchemaField } from './schema.js';
import { asIndexableValue, type IndexableValue, loadMatches, loadValue } from './source.js';
import { TermTable } from './term-table.js';

/** The default interval and threshold of the search module's garbage collector in Redis. */
const CLEAN_UP_INTERVAL_MS = 30_000;
const CLEAN_UP_THRESHOLD = 100;

export interface NumberEntry extends RankedEntry {
  readonly document: Document;
}

export type IndexingFailures = readonly [count: number, lastError: string | null, lastKey: ByteString | null];

export class SearchIndex {
  readonly name: ByteString;
  readonly schema: IndexSchema;
  /** The FT.CREATE and FT.ALTER commands that defined this index. */
  readonly definitions: DefinitionCommand[] = [];
  /** The documents, in the order of their ids. */
  readonly documents = new Set<Document>();
  readonly words = new TermTable();
  readonly stems = new TermTable();
  readonly #byKey = new HashTable<Document>();
  readonly #tags = new Map<SchemaField, TermTable>();
  readonly #numbers = new Map<SchemaField, RankedTree>();
  readonly #missing = new Map<SchemaField, Set<Document>>();
  lastId = 0;
  totalLength = 0;
  records = 0;
  /** The indexing failures by field name, and under null for the whole index. */
  readonly failures = new Map<ByteString | null, IndexingFailures>();
  uses = 0;
  pendingScans = 0;
  /** The index's FT.CREATE and FT.ALTER commands as JSON. Indexes with the same text read every key in the same way. */
  #definitionsText = '';
  #removals = 0;
  #cleanedAtMs: number;

  constructor(name: ByteString, schema: IndexSchema, nowMs: number) {
    this.name = name;
    this.schema = schema;
    this.#cleanedAtMs = nowMs;
  }

  addDefinition(definition: DefinitionCommand): void {
    this.definitions.push(definition);
    this.#definitionsText = JSON.stringify(this.definitions);
  }

  tagsOf(field: SchemaField): TermTable {
    return entryOf(this.#tags, field, TermTable);
  }

  /** The numbers or geohashes of a field, as NumberEntry. */
  numbersOf(field: SchemaField): RankedTree {
    return entryOf(this.#numbers, field, RankedTree);
  }

  /** The documents that lack the field, tracked only for fields with INDEXMISSING. */
  lacking(field: SchemaField): Set<Document> {
    return entryOf(this.#missing, field, Set<Document>);
  }

  covers(key: ByteString): boolean {
    return this.schema.prefixes.some((prefix) => key.startsWith(prefix));
  }

  documentOf(key: ByteString): Document | undefined {
    return this.#byKey.get(key);
  }

  /** The value of a field of the schema, or else of a field of the hash or a JSON path. */
  load(source: IndexableValue, name: ByteString): SearchValue | undefined {
    const field = this.schema.fields.get(name);
    return loadValue(source, field?.path ?? name, field?.type === 'NUMERIC');
  }

  /**
   * Like load(), but uses the index if it stores the exact value (UNF).
   * @param listsMatches also prints all matches of a JSON path, as dialect 3 does.
   */
  cellOf(
    document: Document,
    source: IndexableValue | null,
    name: ByteString,
    listsMatches: boolean,
  ): ValueWithText | undefined {
    const field = this.schema.fields.get(name);
    let value: SearchValue | undefined;
    if (field?.flags.has('UNF')) value = document.values.get(field.name)?.stored;
    else if (source === null) return undefined;
    else if (listsMatches && source.type !== 'hash') return loadMatches(source, field?.path ?? name);
    else value = this.load(source, name);
    return value === undefined ? undefined : [value];
  }

  /** @param value undefined if the key was deleted. */
  update(key: ByteString, value: StoredValue | PackedValue | undefined): void {
    const old = this.#byKey.get(key);
    if (old !== undefined) this.#remove(old);
    try {
      const document = value instanceof PackedValue ? this.#readPacked(key, value) : this.#read(key, value);
      if (document !== null) this.#add(document);
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      for (const name of error instanceof UnfitValue ? [null, error.field.name] : [null])
        this.failures.set(name, [(this.failures.get(name)?.[0] ?? 0) + 1, error.message, key]);
    }
  }

  /**
   * As in Redis 8.8, a rename within the index only changes the document's key. If the target key had a document, that
   * one stays, so queries find that key twice.
   */
  rename(from: ByteString, to: ByteString, value: StoredValue | undefined): void {
    const isTaken = this.covers(to) && (this.schema.filter === null || this.#accepted(to, value) !== null);
    const document = this.#byKey.get(from);
    if (!isTaken) this.update(from, undefined);
    else if (!this.covers(from)) this.update(to, value);
    else if (document !== undefined) {
      this.#byKey.delete(from);
      this.#byKey.set(to, document);
      document.key = to;
    }
  }

  /** Does what Redis's periodic garbage collection would have done by now. */
  cleanUp(nowMs: number): void {
    const sinceMs = nowMs - this.#cleanedAtMs;
    if (sinceMs < CLEAN_UP_INTERVAL_MS) return;
    this.#cleanedAtMs = nowMs - (sinceMs % CLEAN_UP_INTERVAL_MS);
    if (this.#removals < CLEAN_UP_THRESHOLD) return;
    this.#removals = 0;
    for (const table of [this.words, this.stems, ...this.#tags.values()]) table.cleanUp();
  }

  #read(key: ByteString, value: StoredValue | undefined): Document | null {
    const source = this.#accepted(key, value);
    return source && readDocument(this.schema, key, source);
  }

  /**
   * Caches the document of a PackedValue for the nodes and tests that share it. This relies on the value keeping its
   * key.
   */
  #readPacked(key: ByteString, packed: PackedValue): Document | null {
    const shared = packed.derive(this.#definitionsText, (value) => this.#read(key, value));
    return shared && { ...shared };
  }

  #accepted(key: ByteString, value: StoredValue | undefined): IndexableValue | null {
    const { isJson, filter } = this.schema;
    const source = asIndexableValue(value, isJson);
    if (source === null || filter === null) return source;
    try {
      return isTrue(filter.expression.evaluate(this.#filterInput(key, source))) ? source : null;
    } catch (error) {
      if (error instanceof SearchError) return null;
      throw error;
    }
  }

  /** In FILTER, string functions get a NUMERIC field of a hash as it was written. */
  #filterInput(key: ByteString, source: IndexableValue): RowProperties {
    const { fields } = this.schema;
    return {
      get: (name) => (name === '__key' ? key : this.load(source, name)),
      textOf: (name) => {
        const field = fields.get(name);
        return field?.type === 'NUMERIC' && source.type === 'hash' ? source.get(field.path) : undefined;
      },
    };
  }

  #add(document: Document): void {
    document.id = ++this.lastId;
    this.documents.add(document);
    this.#byKey.set(document.key, document);
    this.totalLength += document.length;
    this.records += recordsOf(document);
    for (const word of document.words.keys()) this.words.add(word, document);
    for (const stem of document.stems.keys()) this.stems.add(stem, document);
    for (const field of this.schema.fields.values()) {
      const values = document.values.get(field.name);
      if (values === undefined && field.flags.has('INDEXMISSING')) this.lacking(field).add(document);
      for (const item of values?.items ?? []) {
        if (typeof item === 'string') this.tagsOf(field).add(item, document);
        if (typeof item !== 'number') continue;
        const entry: NumberEntry = { score: item, member: String(document.id), document };
        this.numbersOf(field).insert(entry);
      }
    }
  }

  #remove(document: Document): void {
    this.documents.delete(document);
    this.#byKey.delete(document.key);
    this.totalLength -= document.length;
    this.records -= recordsOf(document);
    this.#removals++;
    for (const word of document.words.keys()) this.words.remove(word, document);
    for (const stem of document.stems.keys()) this.stems.remove(stem, document);
    for (const lacking of this.#missing.values()) lacking.delete(document);
    for (const [name, { items }] of document.values) {
      const field = this.schema.fields.get(name) as SchemaField;
      for (const item of items) {
        if (typeof item === 'string') this.tagsOf(field).remove(item, document);
        else if (typeof item === 'number') this.numbersOf(field).remove(item, String(document.id));
      }
    }
  }
}

function recordsOf({ words, stems, values }: Document): number {
  let records = words.size + stems.size;
  for (const { items } of values.values()) records += items.length;
  return records;
}

function entryOf<Table>(tables: Map<SchemaField, Table>, field: SchemaField, kind: new () => Table): Table {
  const table = tables.get(field) ?? new kind();
  tables.set(field, table);
  return table;
}
