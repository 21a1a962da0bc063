/** Joins the RDB files of several shards into one snapshot, and refuses files that conflict. */
import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { describeValue } from '../../../../base/arguments.js';
import type { DefinitionCommand } from '../../../../server/commands/modules-api.js';
import { type ByteString, fromByteString } from '../../../../server/resp/byte-string.js';
import { toBase64, toSavedKey, toSavedLibraries } from '../snapshot/assemble.js';
import { FORMAT } from '../snapshot/format.js';
import { cacheDecodedKeys } from '../snapshot/plan.js';
import { rejectReadSnapshot } from './limits.js';
import type { RdbContent } from './rdb-content.js';

/** @param keepsDecoded whether the shards have kept decoded values for the first restore. */
export function mergeShards(shards: readonly RdbContent[], keepsDecoded: boolean): ClusterSnapshot {
  checkUniqueKeys(shards);
  const libraries = mergeByName(shards, 'function library', (shard) => shard.libraries);
  const isAlias = ([command]: DefinitionCommand): boolean => command === 'FT.ALIASADD';
  const definitions = [
    ...mergeByName(shards, 'search index', (shard) =>
      byName(shard.definitions.filter((argv) => !isAlias(argv))),
    ),
    ...mergeByName(shards, 'index alias', (shard) => byName(shard.definitions.filter(isAlias))),
  ].flat();
  const keys = shards.flatMap((shard) => shard.keys);
  const saved: ClusterSnapshot = {
    format: FORMAT,
    keys: keys.map(toSavedKey),
    functions: libraries.length === 0 ? null : toSavedLibraries(libraries),
    ...(definitions.length > 0 && { definitions: definitions.map((argv) => argv.map(toBase64)) }),
  };
  if (keepsDecoded) cacheDecodedKeys(saved, keys);
  return saved;
}

function checkUniqueKeys(shards: readonly RdbContent[]): void {
  const databases = new Map<number, Map<ByteString, RdbContent>>();
  for (const shard of shards) {
    for (const { db, name } of shard.keys) {
      const owners = databases.get(db) ?? new Map<ByteString, RdbContent>();
      const owner = owners.get(name);
      databases.set(db, owners.set(name, shard));
      if (owner === undefined) continue;
      const key = `the key ${describeValue(fromByteString(name))}${db === 0 ? '' : ` of database ${db}`}`;
      rejectReadSnapshot(
        owner === shard
          ? `${shard.file.name} is damaged: it has ${key} twice`
          : `${owner.file.name} and ${shard.file.name} both have ${key}. Pass one file per shard, made while no slot is migrating`,
      );
    }
  }
}

/** Returns one item for each name. The shards that have a name must have equal items under it. */
function mergeByName<Item>(
  shards: readonly RdbContent[],
  kind: string,
  itemsOf: (shard: RdbContent) => ReadonlyMap<ByteString, Item>,
): Item[] {
  const merged = new Map<ByteString, { item: Item; fileName: string }>();
  for (const shard of shards) {
    for (const [name, item] of itemsOf(shard)) {
      const first = merged.get(name);
      if (first === undefined) merged.set(name, { item, fileName: shard.file.name });
      else if (JSON.stringify(first.item) !== JSON.stringify(item))
        rejectReadSnapshot(
          `${first.fileName} and ${shard.file.name} have different versions of the ${kind} ${describeValue(fromByteString(name))}. Make it equal on all shards, and dump them again`,
        );
    }
  }
  return [...merged.values()].map(({ item }) => item);
}

/** Groups commands by the index or alias that they define. */
function byName(definitions: readonly DefinitionCommand[]): Map<ByteString, DefinitionCommand[]> {
  const groups = new Map<ByteString, DefinitionCommand[]>();
  for (const definition of definitions) {
    const [, name = ''] = definition;
    const group = groups.get(name);
    if (group === undefined) groups.set(name, [definition]);
    else group.push(definition);
  }
  return groups;
}
