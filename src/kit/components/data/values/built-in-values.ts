/** Reads the keyspaces of built-in masters directly, so that no statistic, idle time or expiry changes. */
import type { DataEntry } from '../../../../api/data/entry.js';
import { type StringOrBytes, textOfBytes } from '../../../../api/data/text.js';
import { RedisTestClusterError } from '../../../../base/error.js';
import type { Database } from '../../../../server/keyspace/database.js';
import { type StoredValue, typeNameOf } from '../../../../server/keyspace/values/stored-value.js';
import { bulkOfValue } from '../../../../server/keyspace/values/string-value.js';
import { JsonValue } from '../../../../server/modules/json/json-value.js';
import { printJson } from '../../../../server/modules/json/print-json.js';
import { type ByteString, fromByteString } from '../../../../server/resp/byte-string.js';
import { LOADING } from '../../../../server/resp/errors/index.js';
import { formatStreamId, MAX_STREAM_ID, MIN_STREAM_ID } from '../../../../server/structures/stream-id.js';
import type { TestNode } from '../../nodes/test-node.js';
import type { DataMasters } from '../snapshot/masters.js';
import { refuseDatabase } from './key-router.js';
import { scoredMember, sortedFields, sortedMembers, toTextPair } from './sorted-values.js';
import { isKeyVisible, storedValueOf } from './visible-keys.js';

/** A key that clients can see, with its master's database and time. */
interface Found {
  readonly name: ByteString;
  /** Null while the value is packed. */
  readonly value: StoredValue | null;
  readonly database: Database;
  readonly nowMs: number;
}

export class BuiltInValueReader {
  readonly #call: string;
  readonly #masters: DataMasters;
  readonly #db: number;

  constructor(call: string, masters: DataMasters, db: number) {
    this.#call = call;
    this.#masters = masters;
    this.#db = db;
  }

  names(pattern: ByteString): ByteString[] {
    return this.#find(pattern).map(({ name }) => name);
  }

  entries(pattern: ByteString): DataEntry[] {
    return this.#find(pattern).map(({ name, value, database, nowMs }) =>
      entryOf(textOfBytes(name), value ?? storedValueOf(database, name), nowMs),
    );
  }

  #find(pattern: ByteString): Found[] {
    const owned: Found[] = [];
    const imported = new Map<ByteString, Found>();
    for (const master of this.#masters.nodes) {
      const database = this.#databaseOf(master);
      const { node } = master.process;
      const nowMs = node.clock.nowMs();
      for (const name of database.keys()) {
        if (!isKeyVisible(node, database, name, pattern)) continue;
        const value = database.peekPacked(name) === null ? (database.peekStored(name) as StoredValue) : null;
        if (this.#masters.owns(master, name)) owned.push({ name, value, database, nowMs });
        else if (this.#masters.serves(master, name)) imported.set(name, { name, value, database, nowMs });
      }
    }
    // Clients are sent to the importing node only for keys that the owner lacks.
    if (imported.size > 0) for (const { name } of owned) imported.delete(name);
    return owned.concat([...imported.values()]).sort((one, other) => (one.name < other.name ? -1 : 1));
  }

  #databaseOf(master: TestNode): Database {
    const { keyspace, isInScript, loading } = master.process.node;
    if (isInScript || loading)
      throw new RedisTestClusterError(
        'COMMAND_FAILED',
        `${this.#call}: ${master.name} refuses: ${isInScript ? 'BUSY it is running a script or sleeping' : LOADING.text}.`,
        { node: master.name },
      );
    return keyspace.databases[this.#db] ?? refuseDatabase(this.#call, this.#db, master);
  }
}

function entryOf(key: StringOrBytes, value: StoredValue, nowMs: number): DataEntry {
  if (typeof value === 'string') return { key, type: 'string', value: textOfBytes(value) };
  switch (value.type) {
    case 'string': {
      const bulk = bulkOfValue(value);
      return {
        key,
        type: 'string',
        value: typeof bulk === 'string' ? textOfBytes(bulk) : Buffer.from(bulk.bytes),
      };
    }
    case 'hash': {
      const fields = [...value.entries()].filter(([field]) => !value.isExpired(field, nowMs));
      return { key, type: 'hash', value: sortedFields(fields) };
    }
    case 'list':
      return { key, type: 'list', value: value.slice(0, value.size).map(textOfBytes) };
    case 'set':
      return { key, type: 'set', value: sortedMembers(value.members()) };
    case 'zset': {
      const members = value.slice(0, value.size).map(({ member, score }) => scoredMember(member, score));
      return { key, type: 'zset', value: members };
    }
    case 'stream': {
      const items = Array.from(value.range(MIN_STREAM_ID, MAX_STREAM_ID), ({ id, fields, values }) => ({
        id: formatStreamId(id),
        fields: fields.map((name, index) => toTextPair([name, values[index] as ByteString])),
      }));
      return { key, type: 'stream', value: items };
    }
    default:
      return value instanceof JsonValue
        ? { key, type: 'json', value: fromByteString(printJson(value.root)) }
        : { key, type: 'other', value: typeNameOf(value) };
  }
}
