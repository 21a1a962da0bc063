/** The parts of an RDB file besides values: versions, signature, opcodes and AUX fields (rdb.h). */

/** Redis 7.0 writes 10 and Redis 7.2 writes 11; each also reads older versions. */
export const RDB_VERSION_70 = 10;
export const RDB_VERSION_72 = 11;
/** Redis 7.4: hashes may have fields that expire. */
export const RDB_VERSION_74 = 12;
/** Redis 8.6: streams store idempotent producers, to detect duplicate entries. */
export const RDB_VERSION_86 = 13;
/** Redis 8.8: arrays, and stream entries released by XNACK. */
export const RDB_VERSION_88 = 14;
/** The RDB version of Valkey 9. Only Redis uses the versions above 11 and below this one. */
export const RDB_VERSION_VALKEY = 80;

/** The first nine bytes of a file. */
export function rdbSignatureOf(rdbVersion: number): string {
  const isValkey = rdbVersion >= RDB_VERSION_VALKEY;
  return (isValkey ? 'VALKEY' : 'REDIS') + String(rdbVersion).padStart(isValkey ? 3 : 4, '0');
}

/** Whether a node that writes RDB version `own` can read `rdbVersion`. */
export function canReadRdbVersion(rdbVersion: number, own: number, isRelaxed = false): boolean {
  // With `rdb-version-check relaxed`, Valkey 9 tries any version, and older releases try those of Valkey 9 and later.
  if (isRelaxed && rdbVersion >= 1 && Math.max(own, rdbVersion) >= RDB_VERSION_VALKEY) return true;
  if (rdbVersion < 1 || rdbVersion > own) return false;
  return own < RDB_VERSION_VALKEY || rdbVersion <= RDB_VERSION_72 || rdbVersion >= RDB_VERSION_VALKEY;
}

/** Files from this version on end with a checksum. */
export const FIRST_VERSION_WITH_CHECKSUM = 5;

export const OPCODE = {
  /** Valkey 9: a slot that was being imported. */
  slotImport: 243,
  /** How many keys a hash slot has. */
  slotInfo: 244,
  function: 245,
  functionPreview: 246,
  moduleAux: 247,
  idle: 248,
  frequency: 249,
  aux: 250,
  resizeDatabase: 251,
  expireTimeMs: 252,
  expireTimeSeconds: 253,
  selectDatabase: 254,
  end: 255,
} as const;

/**
 * The AUX field in which Valkey (since 8.0) sends replicas its migrating and importing slots; see
 * cluster/slots/open-slots-text.ts.
 */
export const AUX_OPEN_SLOTS = 'cluster-slot-states';

/**
 * The module id of auxiliary data that holds commands, such as FT.CREATE: the type name `rtc-defns`, encoding version
 * 0. A real server cannot load this data. It has our own format, because those of Redis's modules are not public.
 */
export const DEFINITIONS_MODULE_ID = 0xaed73e75e7e7b000n;

/** The point in the replication stream at which a snapshot was made. */
export interface ReplicationPoint {
  readonly streamDbIndex: number;
  readonly replicationId: string;
  readonly replicationOffset: number;
}

/** The range of value types and opcodes whose numbers Redis and Valkey do not share. */
const FIRST_UNSHARED = 22;
const LAST_UNSHARED = 243;

/** Whether a type or opcode has an unknown meaning, in a file that only the relaxed version check admits. */
export function isUnknownRdbType(type: number, rdbVersion: number, own: number): boolean {
  if (type < FIRST_UNSHARED || type > LAST_UNSHARED || canReadRdbVersion(rdbVersion, own)) return false;
  return Math.min(own, rdbVersion) < RDB_VERSION_VALKEY;
}

/** An atomic slot migration of Valkey that was filling these slots when the file was made. */
export interface SlotImportRecord {
  readonly name: string;
  readonly ranges: readonly (readonly [first: number, last: number])[];
}
