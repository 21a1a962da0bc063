/** Joins what was read from each master into one snapshot. */
import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import type { DefinitionCommand } from '../../../../server/commands/modules-api.js';
import { createFunctionPayload } from '../../../../server/rdb/function-payload.js';
import { RDB_VERSION_70 } from '../../../../server/rdb/rdb-file.js';
import { asBuffer, type ByteString, byteStringToBytes } from '../../../../server/resp/byte-string.js';
import type { TestNode } from '../../nodes/test-node.js';
import { FORMAT, type SavedKey } from './format.js';
import { type DataMasters, dataSlotsOf } from './masters.js';

export interface DumpedKey {
  readonly db: number;
  readonly name: ByteString;
  /** The DUMP payload in base64. */
  readonly value: string;
  readonly ttlMs: number | null;
  /** The node's time at the dump, if the value contains timestamps, such as field TTLs; otherwise null. */
  readonly atMs: number | null;
}

export interface MasterDump {
  readonly node: TestNode;
  readonly keys: readonly DumpedKey[];
  /** The source code of each function library. */
  readonly libraries: readonly ByteString[];
  /** Search indexes and aliases. A real server does not tell how they were defined. */
  readonly definitions?: readonly DefinitionCommand[];
}

export function assembleSnapshot(masters: DataMasters, all: readonly MasterDump[]): ClusterSnapshot {
  const dumps = all.filter(({ node }) => masters.counts(node));
  const owned: DumpedKey[] = [];
  const imported = new Map<string, DumpedKey>();
  for (const { node, keys } of dumps) {
    for (const key of keys) {
      if (masters.owns(node, key.name)) owned.push(key);
      else if (masters.serves(node, key.name)) imported.set(`${key.db} ${key.name}`, key);
    }
  }
  // Clients are sent to the importing node only for keys that the owner lacks.
  if (imported.size > 0) for (const { db, name } of owned) imported.delete(`${db} ${name}`);

  const common =
    dumps[0]?.libraries.filter((code) => dumps.every(({ libraries }) => libraries.includes(code))) ?? [];
  const masterFunctions = dumps.flatMap(({ node, libraries }) => {
    const own = libraries.filter((code) => !common.includes(code));
    return own.length === 0 ? [] : [{ slots: dataSlotsOf(node), functions: toSavedLibraries(own) }];
  });
  const commands = dumps.flatMap(({ definitions = [] }) => definitions.map((argv) => argv.map(toBase64)));
  const definitions = [...new Map(commands.map((argv) => [String(argv), argv])).values()];
  return {
    format: FORMAT,
    keys: [...owned, ...imported.values()].map(toSavedKey),
    functions: common.length === 0 ? null : toSavedLibraries(common),
    ...(masterFunctions.length > 0 && { masterFunctions }),
    ...(definitions.length > 0 && { definitions }),
  };
}

export function toBase64(bytes: ByteString): string {
  return byteStringToBytes(bytes).toString('base64');
}

export function toSavedKey({ db, name, value, ttlMs, atMs }: DumpedKey): SavedKey {
  const key = toBase64(name);
  if (db === 0 && atMs === null) return [key, value, ttlMs];
  return [key, value, ttlMs, { ...(db !== 0 && { db }), ...(atMs !== null && { atMs }) }];
}

export function toSavedLibraries(codes: readonly ByteString[]): string {
  return asBuffer(libraryPayload(codes)).toString('base64');
}

/** Encodes function libraries as a payload that FUNCTION RESTORE accepts on any release. */
export function libraryPayload(codes: readonly ByteString[]): Uint8Array {
  return createFunctionPayload(codes, RDB_VERSION_70);
}
