/** Decodes and checks a whole snapshot, and decides what each master gets. Nothing is changed here. */

import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { describeValue } from '../../../../base/arguments.js';
import type { SlotRanges } from '../../../../server/cluster/slots/slot-bitmap.js';
import type { DefinitionCommand } from '../../../../server/commands/modules-api.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import { versionOfPayload } from '../../../../server/rdb/dump-payload.js';
import { readFunctionPayload } from '../../../../server/rdb/function-payload.js';
import { canReadRdbVersion, RDB_VERSION_72 } from '../../../../server/rdb/rdb-file.js';
import { RdbFormatError } from '../../../../server/rdb/rdb-format-error.js';
import { RDB_TYPE, type ValueLimits } from '../../../../server/rdb/value-codec.js';
import { type RedisVersion, releaseOf } from '../../../../server/releases/releases.js';
import { asBuffer, type ByteString, fromByteString } from '../../../../server/resp/byte-string.js';
import type { TestNode } from '../../nodes/test-node.js';
import { refuseRestore, type SavedKey } from './format.js';
import { type DataMasters, dataSlotsOf } from './masters.js';
import { adaptToShard, limitsIdOf, SavedValue, type ValueFormat } from './saved-value.js';
import { decodePayload, hasValidChecksum, whyIncompatible } from './values.js';

/** A master into which a snapshot is going to be restored. */
export interface RestoreTarget {
  readonly node: TestNode;
  readonly nowMs: number;
  readonly rdbVersion: number;
  readonly limits: ValueLimits;
  /**
   * Whether the master is a real server, which takes DUMP payloads rather than values, including those of
   * modules, which we cannot decode.
   */
  readonly takesPayloads: boolean;
  /**
   * An id that is equal for nodes that decode DUMP payloads alike. It is set only for a built-in node that
   * is to store values undecoded until their first use.
   */
  readonly decoderId?: string;
  /** Whether the node has just been reset, so that no fault is active and no statistics count. */
  readonly isBetweenTests?: boolean;
}

export interface PlannedKey {
  /**
   * The key's name in the snapshot, in base64. With `savedValue`, it shows whether a later restore can reuse
   * this key.
   */
  readonly savedName: string;
  readonly savedValue: string;
  readonly name: ByteString;
  readonly db: number;
  /**
   * The value to store. It is a raw DUMP payload only for a real server, and only if it needs no conversion.
   */
  readonly value: StoredValue | SavedValue | Buffer;
  readonly ttlMs: number | null;
}

export interface RestorePlan extends RestoreTarget {
  /** The releases of the master and its replicas. */
  readonly versions: readonly RedisVersion[];
  readonly format: ValueFormat;
  readonly databases: Map<number, PlannedKey[]>;
  readonly libraries: readonly ByteString[];
  /** The commands that create the search indexes and aliases. Every master gets all of them. */
  readonly definitions: readonly DefinitionCommand[];
}

/**
 * Caches the decoded keys of each snapshot, which a suite restores before every test. Only immutable values
 * are cached: strings and SavedValues.
 */
const lastDecoded = new WeakMap<ClusterSnapshot, readonly (PlannedKey | null)[]>();

/** What readSnapshot() has learned by decoding a key. */
export interface CheckedKey {
  readonly db: number;
  readonly name: ByteString;
  /** Null if the value depends on the release, so that a restore has to decode it. */
  readonly checked: ByteString | SavedValue | null;
}

/** Stands in for a value that has to be decoded, since reused() accepts no Buffer. */
const NOT_DECODED = Buffer.alloc(0);

/**
 * Spares the first restore of a snapshot the decoding that readSnapshot() has done.
 * @param keys in the snapshot's order, without duplicates.
 */
export function cacheDecodedKeys(saved: ClusterSnapshot, keys: readonly CheckedKey[]): void {
  const planned = keys.map(({ db, name, checked }, index) => {
    const entry = saved.keys[index] as SavedKey;
    return {
      savedName: entry[0],
      savedValue: entry[1],
      name,
      db,
      ttlMs: ttlOf(entry),
      value: checked ?? NOT_DECODED,
    };
  });
  lastDecoded.set(saved, planned);
}

/**
 * Decodes a snapshot, and assigns its keys to the masters.
 * @param untouched values that were still undecoded when the snapshot was taken, by the name of their key.
 * @throws RedisTestClusterError INVALID_ARGUMENT, NO_SUCH_NODE
 */
export function planRestore(
  saved: ClusterSnapshot,
  masters: DataMasters,
  targets: readonly RestoreTarget[],
  untouched?: ReadonlyMap<ByteString, SavedValue>,
): RestorePlan[] {
  const plans = new Map<TestNode, RestorePlan>();
  const definitions = (saved.definitions ?? []).map((argv) =>
    argv.map((argument) => Buffer.from(argument, 'base64').toString('latin1')),
  );
  for (const target of targets) {
    const { node } = target;
    const versions = [...new Set([node, ...node.replicas].map(({ version }) => version))];
    plans.set(node, {
      ...target,
      versions,
      format: formatOf(target, versions),
      definitions,
      databases: new Map(),
      libraries: librariesFor(node, saved, masters),
    });
  }
  const known = lastDecoded.get(saved);
  let hasNewNames = false;
  const decoded = saved.keys.map((entry, index) => {
    const savedName = entry[0];
    const savedValue = entry[1];
    const ttlMs = ttlOf(entry);
    const last = known?.[index];
    const db = entry[3]?.db ?? 0;
    const isSame =
      last?.savedName === savedName &&
      last.savedValue === savedValue &&
      last.ttlMs === ttlMs &&
      last.db === db;
    hasNewNames ||= !isSame;
    const name = isSame ? last.name : nameOf(savedName);
    const plan = plans.get(masters.homeOf(name)) as RestorePlan;
    const value =
      reused(isSame ? last.value : untouched?.get(name), plan, entry) ?? valueFor(plan, name, entry);
    const key = isSame && value === last.value ? last : { savedName, savedValue, name, db, ttlMs, value };
    const keys = plan.databases.get(db);
    if (keys === undefined) plan.databases.set(db, [key]);
    else keys.push(key);
    return typeof value === 'string' || value instanceof SavedValue ? key : null;
  });
  if (hasNewNames) for (const { databases } of plans.values()) databases.forEach(checkUnique);
  lastDecoded.set(saved, decoded);
  return [...plans.values()];
}

function ttlOf(entry: SavedKey): number | null {
  return entry[2] === null ? null : Math.max(1, entry[2]);
}

function formatOf(
  { decoderId, limits, rdbVersion }: RestoreTarget,
  versions: readonly RedisVersion[],
): ValueFormat {
  const inShard = versions.map((version) => releaseOf(version).rdbVersion);
  const streamRdbVersion =
    inShard.find((candidate) => inShard.every((own) => canReadRdbVersion(candidate, own))) ?? RDB_VERSION_72;
  const limitsId = decoderId === undefined ? null : limitsIdOf(limits);
  return { id: [decoderId, ...versions].join(' '), limitsId, limits, rdbVersion, streamRdbVersion };
}

/**
 * Returns a key's decoded value from an earlier restore of the snapshot, or null if it has to be decoded
 * again. A string can always be reused, since all releases store it alike.
 */
function reused(
  value: PlannedKey['value'] | undefined,
  plan: RestorePlan,
  entry: SavedKey,
): ByteString | SavedValue | null {
  if (value instanceof SavedValue) return value.reusedFor(entry[1], plan.format, shiftOf(plan, entry));
  return typeof value === 'string' ? value : null;
}

/** The time since the key was saved; null if its value holds no times. */
function shiftOf({ nowMs }: RestorePlan, entry: SavedKey): number | null {
  const atMs = entry[3]?.atMs;
  return atMs === undefined ? null : nowMs - atMs;
}

function checkUnique(keys: readonly PlannedKey[]): void {
  const names = new Set<ByteString>();
  for (const { name } of keys) {
    const { size } = names;
    if (names.add(name).size === size) refuseKey(name, 'is in the snapshot twice');
  }
}

const scratch = asBuffer(Buffer.allocUnsafe(1024));

function nameOf(base64: string): ByteString {
  if (!/^[\w+/-]*=*$/.test(base64)) refuseRestore(`the key name ${describeValue(base64)} is not in base64`);
  if (base64.length > scratch.length) return Buffer.from(base64, 'base64').toString('latin1');
  return scratch.latin1Slice(0, scratch.write(base64, 'base64'));
}

function valueFor(plan: RestorePlan, name: ByteString, entry: SavedKey): PlannedKey['value'] {
  const payload = Buffer.from(entry[1], 'base64');
  if (!hasValidChecksum(payload)) refuseKey(name, 'is damaged: its checksum is wrong');
  const rdbVersion = versionOfPayload(payload);
  const fitsAsItIs = plan.takesPayloads && canReadRdbVersion(rdbVersion, plan.rdbVersion);
  const value = decodePayload(payload, plan.limits);
  if (value === null)
    return fitsAsItIs
      ? payload
      : refuseKey(
          name,
          `is damaged, or has a type that release ${plan.node.version} cannot load (RDB version ${rdbVersion}, type ${payload[0]})${payload[0] === RDB_TYPE.module2 ? '. Keys of modules need the option modules' : ''}`,
        );
  const shiftMs = shiftOf(plan, entry);
  if (fitsAsItIs && shiftMs === null) return payload;
  for (const version of plan.versions) {
    const problem = whyIncompatible(value, version);
    if (problem !== null) refuseKey(name, problem);
  }
  const ready = adaptToShard(value, payload, plan.format, shiftMs);
  if (plan.decoderId === undefined || typeof ready === 'string') return ready;
  return SavedValue.of(ready, entry[1], plan.format, shiftMs);
}

function refuseKey(name: ByteString, problem: string): never {
  return refuseRestore(`the key ${describeValue(fromByteString(name))} ${problem}`);
}

/**
 * Selects the function libraries for a master. A library that only some masters had goes to the current
 * owners of their slots, or to every master if there is none.
 */
function librariesFor(node: TestNode, saved: ClusterSnapshot, masters: DataMasters): ByteString[] {
  const inherited = (saved.masterFunctions ?? []).filter(({ slots }) => {
    // Two masters can claim one slot, so a master that still has exactly these slots goes first.
    const isSame = (master: TestNode): boolean => String(dataSlotsOf(master)) === String(slots);
    if (masters.nodes.some(isSame)) return isSame(node);
    const inherits = (master: TestNode): boolean => overlap(slots, dataSlotsOf(master));
    return inherits(node) || !masters.nodes.some(inherits);
  });
  return [...new Set([saved, ...inherited].flatMap(({ functions }) => codesOf(functions)))];
}

/** Whether two sets of slots overlap. Two empty sets count as overlapping, so masters without slots match. */
function overlap(one: SlotRanges, other: SlotRanges): boolean {
  if (one.length === 0) return other.length === 0;
  return one.some(([first, last]) => other.some(([from, to]) => first <= to && from <= last));
}

function codesOf(functions: string | null): ByteString[] {
  if (functions === null) return [];
  const payload = Buffer.from(functions, 'base64');
  try {
    if (hasValidChecksum(payload)) return [...readFunctionPayload(payload)];
  } catch (error) {
    if (!(error instanceof RdbFormatError)) throw error;
  }
  return refuseRestore('the function libraries are damaged');
}
