/** Snapshots of built-in nodes. Their keyspaces are read and written directly, at one instant, with no client's command in between. */

import type { ClusterSnapshot } from '../../../../api/types/snapshot.js';
import { RedisTestClusterError } from '../../../../base/error.js';
import { counted } from '../../../../base/words.js';
import type { KnownCommand } from '../../../../server/commands/known-command.js';
import { valueLimitsOf } from '../../../../server/commands/value-limits.js';
import type { RealTimePump } from '../../../../server/io/real-time-pump.js';
import { EXPIRY_BYTES, storedBytes } from '../../../../server/keyspace/memory-size.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import { ClientSession } from '../../../../server/node/clients/client-session.js';
import type { Node } from '../../../../server/node/node.js';
import { createDumpPayload } from '../../../../server/rdb/dump-payload.js';
import { isReadable, RDB_VERSION_72 } from '../../../../server/rdb/rdb-file.js';
import { releaseOf } from '../../../../server/releases/releases.js';
import { asBuffer, type ByteString, bytesToByteString } from '../../../../server/resp/byte-string.js';
import { CLUSTER_DOWN, LOADING, NO_REPLICAS } from '../../../../server/resp/errors/index.js';
import { argvOf, bytesToBulk } from '../../../../server/resp/long-bytes.js';
import { LONGEST_STRING } from '../../../../server/resp/longest-string.js';
import { dictTableBytes } from '../../../../server/structures/allocation-size.js';
import type { TestNode } from '../../nodes/test-node.js';
import { assemble, type DumpedKey, libraryPayload, type MasterDump } from './assemble.js';
import { refuseRestore } from './format.js';
import type { Masters } from './masters.js';
import { type Plan, type PlannedKey, planRestore, type Target } from './plan.js';
import { addTime, holdsTimes } from './values.js';

/** After this much, replicas read their stream, so that it does not overflow their output buffers. */
const BATCH_BYTES = 50_000;
const BUSY = 'BUSY it is running a script or sleeping';

export function snapshotBuiltIn(masters: Masters): ClusterSnapshot {
  return assemble(masters, masters.nodes.map(dump));
}

function dump(master: TestNode): MasterDump {
  const { keyspace, functions, modules, version, clock, isInScript } = master.process.node;
  if (isInScript) fail('snapshot()', master, BUSY);
  const nowMs = clock.nowMs();
  const keys: DumpedKey[] = [];
  for (const database of keyspace.databases) {
    for (const [name, value] of database.entries()) {
      if (database.isExpired(name) || keyspace.hidden.hides(name)) continue;
      const payload = asBuffer(createDumpPayload(value, releaseOf(version).rdbVersion));
      if (payload.length > 0.75 * LONGEST_STRING)
        fail('snapshot()', master, 'a value is larger than 384 MB, the most that fits a string in base64');
      const expiresAtMs = database.expiresAtMs(name);
      keys.push({
        db: database.index,
        name,
        value: payload.toString('base64'),
        ttlMs: expiresAtMs === null ? null : expiresAtMs - nowMs,
        atMs: holdsTimes(value) ? nowMs : null,
      });
    }
  }
  return { node: master, keys, libraries: functions?.codes ?? [], definitions: modules.definitions };
}

/** Call it within an input of the pump. */
export function restoreBuiltIn(masters: Masters, saved: ClusterSnapshot, pump: RealTimePump): void {
  const plans = planRestore(saved, masters, masters.nodes.map(targetOf));
  for (const plan of plans) {
    checkDatabases(plan);
    checkDefinitions(plan);
    const problem =
      writeProblem(plan) ??
      memoryProblem(plan) ??
      plan.node.process.node.functions?.problemWith(plan.libraries);
    if (problem != null) fail('restore()', plan.node, problem);
  }
  fill(plans, pump);
}

/** The same for data that these nodes have held. It also comes back if they would now refuse a client's writes. */
export function putBackBuiltIn(masters: Masters, saved: ClusterSnapshot, pump: RealTimePump): void {
  fill(planRestore(saved, masters, masters.nodes.map(targetOf)), pump);
}

function fill(plans: readonly Plan[], pump: RealTimePump): void {
  for (const plan of plans) plan.node.process.deliver(() => empty(plan.node.process.node, plan));
  for (const plan of plans) {
    for (const [db, keys] of plan.databases) {
      for (const batch of batchesOf(keys)) {
        plan.node.process.deliver(() => store(plan, db, batch));
        pump.clock.runDue();
      }
    }
  }
}

function targetOf(node: TestNode): Target {
  const running = node.process.node;
  const { rdbVersion } = releaseOf(node.version);
  return { node, rdbVersion, nowMs: running.nowMs(), limits: valueLimitsOf(running), takesPayloads: false };
}

function checkDatabases({ node, databases }: Plan): void {
  const { keyspace, cluster } = node.process.node;
  const { length } = keyspace.databases;
  const remedy =
    cluster === null
      ? 'Raise the directive databases'
      : 'Use startServer(), or Valkey 9 with cluster-databases';
  for (const db of databases.keys())
    if (db >= length)
      refuseRestore(
        `the snapshot has keys in database ${db}, but ${node.name} (release ${node.version}) has ${counted(length, 'database')}. ${remedy}`,
      );
}

function checkDefinitions({ node, definitions }: Plan): void {
  for (const definition of definitions) {
    const problem = node.process.node.modules.problemWith(definition);
    if (problem !== null)
      refuseRestore(`the snapshot has a search index that ${node.name} cannot create: ${problem}`);
  }
}

/** Why the master would not take the writes from a client. */
function writeProblem({ node: master, databases }: Plan): string | null {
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

/** With an eviction policy the keys would be accepted, and then be lost. */
function memoryProblem({ node, databases }: Plan): string | null {
  const { config, memory, keyspace } = node.process.node;
  const { maxmemory } = config.values;
  if (maxmemory === 0 || databases.size === 0) return null;
  let bytes = memory.usedBytes - memory.uncountedBytes - keyspace.memoryBytes;
  for (const keys of databases.values()) {
    bytes += dictTableBytes(keys.length);
    for (const { name, value, ttlMs } of keys)
      bytes += storedBytes(name, value as StoredValue) + (ttlMs === null ? 0 : EXPIRY_BYTES);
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

function empty(node: Node, { libraries, definitions }: Plan): void {
  const session = new ClientSession(node.clients, 0, 'normal', null);
  const run = (...argv: ByteString[]): unknown =>
    node.executor.execute(session, node.commands.original.resolve(argv) as KnownCommand, argv);
  run('FLUSHALL');
  for (const argv of node.modules.restoreCommands(definitions)) run(...argv);
  if (libraries.length > 0) run('FUNCTION', 'RESTORE', bytesToByteString(libraryPayload(libraries)), 'FLUSH');
  else if (node.functions?.libraryCount && node.commands.original.get('function')) run('FUNCTION', 'FLUSH');
}

function batchesOf(keys: readonly PlannedKey[]): PlannedKey[][] {
  const batches: PlannedKey[][] = [];
  let [first, bytes] = [0, 0];
  for (let index = 0; index < keys.length; index++) {
    const { name, value } = keys[index] as PlannedKey;
    bytes += storedBytes(name, value as StoredValue);
    if (bytes < BATCH_BYTES && index < keys.length - 1) continue;
    batches.push(keys.slice(first, index + 1));
    [first, bytes] = [index + 1, 0];
  }
  return batches;
}

/** Does what RESTORE does for each key, and passes the keys on to replicas and the AOF in the cheapest form. */
function store({ node: master, versions, nowMs }: Plan, db: number, keys: readonly PlannedKey[]): void {
  const { node } = master.process;
  const database = node.keyspace.database(db);
  const inShard = versions.map((version) => releaseOf(version).rdbVersion);
  const rdbVersion =
    inShard.find((candidate) => inShard.every((own) => isReadable(candidate, own))) ?? RDB_VERSION_72;
  // After rename-command, SET may mean another command.
  const usesSet = node.commands === node.commands.original;
  // An MSET across slots must not reach a real server, as a replica or through an AOF.
  const usesMset =
    !node.config.values.appendonly &&
    ![...node.sessions.values()].some(({ isReplica, isIntercepted }) => isReplica && isIntercepted);
  const mset = ['MSET'];
  for (const { name, value: planned, ttlMs } of keys) {
    const value = planned as StoredValue;
    const atMs = ttlMs === null ? 0 : addTime(nowMs, ttlMs);
    database.set(name, value);
    if (atMs !== 0) database.setExpiry(name, atMs);
    database.signalModified(name);
    node.notify('g', 'restore', name, db);
    if (typeof value !== 'string' || !usesSet) {
      const payload = bytesToBulk(createDumpPayload(value, rdbVersion, false));
      node.propagation.add(db, argvOf(['RESTORE', name, String(atMs), payload, 'ABSTTL', 'REPLACE']));
    } else if (atMs !== 0) node.propagation.add(db, ['SET', name, value, 'PXAT', String(atMs)]);
    else if (usesMset) mset.push(name, value);
    else node.propagation.add(db, ['SET', name, value]);
  }
  if (mset.length > 1) node.propagation.add(db, mset);
}
