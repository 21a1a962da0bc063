/** Snapshots of built-in nodes. Their keyspaces are read and written directly, at one instant, with no client's command in between. */

import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { RedisTestClusterError } from '../../../../base/error.js';
import { countWithNoun } from '../../../../base/words.js';
import type { KnownCommand } from '../../../../server/commands/known-command.js';
import { valueLimitsOf } from '../../../../server/commands/value-limits.js';
import type { ClockController } from '../../../../server/io/clock-controller.js';
import { EXPIRY_BYTES } from '../../../../server/keyspace/memory-size.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import { ClientSession } from '../../../../server/node/clients/client-session.js';
import type { Node } from '../../../../server/node/node.js';
import { createDumpPayload } from '../../../../server/rdb/dump-payload.js';
import { releaseOf } from '../../../../server/releases/releases.js';
import { asBuffer, type ByteString, bytesToByteString } from '../../../../server/resp/byte-string.js';
import { CLUSTER_DOWN, LOADING, NO_REPLICAS } from '../../../../server/resp/errors/index.js';
import { LONGEST_STRING } from '../../../../server/resp/longest-string.js';
import { dictTableBytes } from '../../../../server/structures/allocation-size.js';
import type { TestNode } from '../../nodes/test-node.js';
import { assembleSnapshot, type DumpedKey, libraryPayload, type MasterDump } from './assemble.js';
import { missingDatabaseAdvice, refuseRestore } from './format.js';
import { type DataMasters, moreDatabasesAdvice } from './masters.js';
import { planRestore, type RestorePlan, type RestoreTarget } from './plan.js';
import { canBypassReplication, isBypassUnobservable } from './replication-bypass.js';
import { SavedValue } from './saved-value.js';
import { estimatedKeyBytes, storeKeys } from './store-keys.js';
import { decoderIdOf, hasTimestamps } from './values.js';

const BUSY = 'BUSY it is running a script or sleeping';

export function snapshotBuiltIn(masters: DataMasters): ClusterSnapshot {
  return assembleSnapshot(
    masters,
    masters.nodes.map((master) => dump(master)),
  );
}

/**
 * Saves the data for a rollback.
 * @returns a function that restores the data, even if the nodes refuse a client's writes. Call it inside
 * `clockController.input()`.
 */
export function saveForRollback(
  masters: DataMasters,
  clockController: ClockController,
): (masters: DataMasters) => void {
  const untouched = new Map<ByteString, SavedValue>();
  const saved = assembleSnapshot(
    masters,
    masters.nodes.map((master) => dump(master, untouched)),
  );
  return (present) =>
    fill(
      planRestore(
        saved,
        present,
        present.nodes.map((master) => targetOf(master, true)),
        untouched,
      ),
      clockController,
    );
}

/**
 * Reads the keys, function libraries and search indexes of one master.
 * @param untouched collects the values that have not been decoded since the last restore. Their payloads are
 * reused.
 */
function dump(master: TestNode, untouched?: Map<ByteString, SavedValue>): MasterDump {
  const { keyspace, functions, modules, clock, isInScript } = master.process.node;
  if (isInScript) fail('snapshot()', master, BUSY);
  const nowMs = clock.nowMs();
  const keys: DumpedKey[] = [];
  for (const database of keyspace.databases) {
    for (const name of database.keys()) {
      if (database.isExpired(name) || keyspace.hidden.hides(name)) continue;
      const packed = database.peekPacked(name);
      const isUntouched = untouched !== undefined && packed instanceof SavedValue;
      if (isUntouched) untouched.set(name, packed);
      const { value, atMs } = isUntouched
        ? { value: packed.origin.saved, atMs: packed.shiftMs === null ? null : nowMs - packed.shiftMs }
        : dumpValue(master, packed?.unpack() ?? (database.peekStored(name) as StoredValue), nowMs);
      const expiresAtMs = database.expiresAtMs(name);
      keys.push({
        db: database.index,
        name,
        value,
        ttlMs: expiresAtMs === null ? null : expiresAtMs - nowMs,
        atMs,
      });
    }
  }
  return { node: master, keys, libraries: functions?.codes ?? [], definitions: modules.definitions };
}

function dumpValue(master: TestNode, value: StoredValue, nowMs: number): Pick<DumpedKey, 'value' | 'atMs'> {
  const payload = asBuffer(createDumpPayload(value, releaseOf(master.process.node.version).rdbVersion));
  if (payload.length > 0.75 * LONGEST_STRING)
    fail('snapshot()', master, 'a value is larger than 384 MB, the most that fits a string in base64');
  return { value: payload.toString('base64'), atMs: hasTimestamps(value) ? nowMs : null };
}

/**
 * Replaces the data of built-in nodes with a snapshot. Call it inside `clockController.input()`.
 * @param isBetweenTests whether the nodes have just been reset, so that no fault is active.
 */
export function restoreBuiltIn(
  masters: DataMasters,
  saved: ClusterSnapshot,
  clockController: ClockController,
  isBetweenTests = false,
): void {
  const plans = planRestore(
    saved,
    masters,
    masters.nodes.map((master) => targetOf(master, isBetweenTests)),
  );
  for (const plan of plans) {
    checkDatabases(plan, saved);
    checkDefinitions(plan);
    const problem =
      writeProblem(plan) ??
      memoryProblem(plan) ??
      plan.node.process.node.functions?.problemWith(plan.libraries);
    if (problem != null) fail('restore()', plan.node, problem);
  }
  fill(plans, clockController);
}

function fill(plans: readonly RestorePlan[], clockController: ClockController): void {
  for (const plan of plans) plan.node.process.deliver(() => empty(plan.node.process.node, plan));
  for (const plan of plans) storeKeys(plan, clockController);
}

function targetOf(node: TestNode, isBetweenTests: boolean): RestoreTarget {
  const running = node.process.node;
  // Values that have to be encoded for the stream gain nothing from staying packed, unless tests share them.
  const takesPacked = isBetweenTests || (canBypassReplication(node) && isBypassUnobservable(node));
  return {
    node,
    rdbVersion: releaseOf(node.version).rdbVersion,
    nowMs: running.nowMs(),
    limits: valueLimitsOf(running),
    takesPayloads: false,
    isBetweenTests,
    ...(takesPacked && { decoderId: decoderIdOf(running) }),
  };
}

function checkDatabases({ node, databases }: RestorePlan, saved: ClusterSnapshot): void {
  const { length } = node.process.node.keyspace.databases;
  for (const db of databases.keys())
    if (db >= length)
      refuseRestore(
        `the snapshot has keys in database ${db}, but ${node.name} (release ${node.version}) has ${countWithNoun(length, 'database')}. ${moreDatabasesAdvice(node)}`,
        missingDatabaseAdvice(saved),
      );
}

function checkDefinitions({ node, definitions }: RestorePlan): void {
  for (const definition of definitions) {
    const problem = node.process.node.modules.problemWith(definition);
    if (problem !== null)
      refuseRestore(`the snapshot has a search index that ${node.name} cannot create: ${problem}`);
  }
}

/** Why the master would not take the writes from a client. */
function writeProblem({ node: master, databases }: RestorePlan): string | null {
  const { node } = master.process;
  if (node.halted || node.isInScript) return BUSY;
  if (node.loading) return LOADING.text;
  if (node.pause.active !== null) return 'writes are paused by CLIENT PAUSE, a failover or a slot migration';
  if (node.slotMigrations?.isActive === true)
    return 'an atomic slot migration is in progress; finish or abort it first';
  if (databases.size > 0 && node.cluster?.state.ok === false) return CLUSTER_DOWN.text;
  if (!node.replication.hasEnoughGoodReplicas()) return NO_REPLICAS.text;
  return node.persistence.writeRefusal?.text ?? null;
}

/**
 * Returns an OOM message if the keys would exceed maxmemory. With an eviction policy, they would otherwise be
 * accepted and then evicted.
 */
function memoryProblem({ node, databases }: RestorePlan): string | null {
  const { config, memory, keyspace } = node.process.node;
  const { maxmemory } = config.values;
  if (maxmemory === 0 || databases.size === 0) return null;
  let bytes = memory.usedBytes - memory.uncountedBytes - keyspace.memoryBytes;
  for (const keys of databases.values()) {
    bytes += dictTableBytes(keys.length);
    for (const key of keys) bytes += estimatedKeyBytes(key) + (key.ttlMs === null ? 0 : EXPIRY_BYTES);
  }
  return bytes > maxmemory ? `OOM it would use ${bytes} bytes, and maxmemory is ${maxmemory}` : null;
}

function fail(call: string, { name }: TestNode, problem: string): never {
  throw new RedisTestClusterError(
    'COMMAND_FAILED',
    `${call}: ${name} refuses: ${problem.replace(/\.$/, '')}. Nothing was changed.`,
    { node: name },
  );
}

function empty(node: Node, { libraries, definitions }: RestorePlan): void {
  const session = new ClientSession(node.clients, 0, 'normal', null);
  const run = (...argv: ByteString[]): unknown =>
    node.executor.execute(session, node.commands.original.resolve(argv) as KnownCommand, argv);
  run('FLUSHALL');
  for (const argv of node.modules.restoreCommands(definitions)) run(...argv);
  if (libraries.length > 0) run('FUNCTION', 'RESTORE', bytesToByteString(libraryPayload(libraries)), 'FLUSH');
  else if (node.functions?.libraryCount && node.commands.original.get('function')) run('FUNCTION', 'FLUSH');
}
