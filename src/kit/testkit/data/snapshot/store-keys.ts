/**
 * Stores the planned keys on a built-in master and its replicas. Between tests, replicas that are in sync get
 * them directly. Offsets, backlogs and AOFs are then the same as if the keys had been replicated.
 */
import { requestLength } from '../../../../server/commands/connection/describe-client.js';
import type { RealTimePump } from '../../../../server/io/real-time-pump.js';
import { keyBytes, valueBytes } from '../../../../server/keyspace/memory-size.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import type { Node } from '../../../../server/node/node.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { argvOf, type Bulk } from '../../../../server/resp/long-bytes.js';
import type { Plan, PlannedKey } from './plan.js';
import { SavedValue, streamPayloadOf } from './saved-value.js';
import { addTime, decoderIdOf } from './values.js';

/**
 * The size of a batch of keys. After each batch, replicas read their stream, so that it does not overflow
 * their output buffers.
 */
const BATCH_BYTES = 50_000;

/** Keys of one database that a master stores in one step. */
interface Batch {
  readonly plan: Plan;
  readonly db: number;
  readonly keys: readonly PlannedKey[];
  readonly usesSet: boolean;
  readonly usesMset: boolean;
}

export function storeKeys(plan: Plan, { clock }: RealTimePump): void {
  const { process } = plan.node;
  const { node } = process;
  // After rename-command, SET may mean another command.
  const usesSet = node.commands === node.commands.original;
  const hasOutsideReplica = [...node.sessions.values()].some(
    ({ isReplica, isIntercepted }) => isReplica && isIntercepted,
  );
  // An MSET across slots must not reach a real server, as a replica or through an AOF.
  const usesMset = usesSet && !node.config.values.appendonly && !hasOutsideReplica;
  const isDirect = plan.decoderId !== undefined && usesSet && !hasOutsideReplica && canBypassStream(plan);
  for (const [db, all] of plan.databases) {
    if (isDirect) {
      process.deliver(() => node.replication.select(db));
      clock.runDue();
    }
    for (const keys of batchesOf(all)) {
      const batch = { plan, db, keys, usesSet, usesMset };
      if (isDirect && isInSync(plan)) storeOnShard(batch);
      else process.deliver(() => storeAndPropagate(node, batch));
      clock.runDue();
    }
  }
}

/** The estimated memory of a key with its value. */
export function plannedBytes({ name, value }: PlannedKey): number {
  return keyBytes(name) + (value instanceof SavedValue ? value.bytes : valueBytes(value as StoredValue));
}

function batchesOf(keys: readonly PlannedKey[]): PlannedKey[][] {
  const batches: PlannedKey[][] = [];
  let [first, bytes] = [0, 0];
  for (let index = 0; index < keys.length; index++) {
    bytes += plannedBytes(keys[index] as PlannedKey);
    if (bytes < BATCH_BYTES && index < keys.length - 1) continue;
    batches.push(keys.slice(first, index + 1));
    [first, bytes] = [index + 1, 0];
  }
  return batches;
}

/**
 * Whether restored keys can be stored on the replicas directly, instead of being sent as commands in the
 * replication stream. That requires the commands to have no side effects there, such as MONITOR output.
 */
function canBypassStream({ node: master, decoderId }: Plan): boolean {
  const { replicas } = master;
  if (replicas.length === 0) return !master.process.node.config.values.appendonly;
  return replicas.every(({ state, process }) => {
    if (state !== 'running') return false;
    const { monitors, keyspaceEvents, replication, config } = process.node;
    return (
      decoderIdOf(process.node) === decoderId &&
      monitors.isEmpty &&
      // SET and MSET publish other events than RESTORE.
      !keyspaceEvents.asksFor('$') &&
      !keyspaceEvents.asksFor('g') &&
      replication.replicas.length === 0 &&
      config.values['replica-ignore-maxmemory'] &&
      config.values['cluster-slot-stats-enabled'] === 'no'
    );
  });
}

/** Whether every replica has executed all that the master has sent. */
function isInSync({ node: { process, replicas } }: Plan): boolean {
  const { replicas: links, streamOffset } = process.node.replication;
  return (
    links.length === replicas.length &&
    links.every(({ state, heldFrom }) => state === 'online' && heldFrom === null) &&
    replicas
      .map((replica) => replica.process.node.replication)
      .every((replication) => replication.isMasterLinkUp() && replication.streamOffset === streamOffset)
  );
}

function storeAndPropagate(node: Node, batch: Batch): void {
  store(node, batch);
  for (const argv of commandsOf(batch)) node.propagation.add(batch.db, argv);
}

function storeOnShard(batch: Batch): void {
  const master = batch.plan.node;
  const lengths: number[] = [];
  const calls = new Map<string, number>();
  // These commands are only counted and measured, not run, so outdated timestamps in their payloads do not
  // matter.
  for (const argv of commandsOf(batch, ({ origin }) => origin.payload)) {
    const name = argv[0] as string;
    lengths.push(requestLength(argv));
    calls.set(name, (calls.get(name) ?? 0) + 1);
  }
  // Order the keys as a replica would receive them, with those of the MSET last, because KEYS shows the
  // insertion order.
  const { keys } = batch;
  const asReplicated = {
    ...batch,
    keys: keys.filter((key) => !isInMset(batch, key)).concat(keys.filter((key) => isInMset(batch, key))),
  };
  // The master comes last, because it serves its blocked clients at once and replicates what they do.
  for (const { process } of [...master.replicas, master]) {
    const { node } = process;
    process.deliver(() => {
      store(node, node.isReplica ? asReplicated : batch);
      node.replication.skipWrites(lengths, () => commandsOf(batch));
      if (node.isReplica)
        for (const [name, count] of calls) node.executor.countSkipped(name.toLowerCase(), count);
      if (node.config.values.appendonly)
        for (const argv of commandsOf(batch)) node.persistence.feed(batch.db, argv);
    });
  }
}

/** Does what RESTORE does for each key. */
function store(node: Node, { plan, db, keys }: Batch): void {
  const database = node.keyspace.database(db);
  for (const { name, value, ttlMs } of keys) {
    database.restore(
      name,
      value as StoredValue | SavedValue,
      ttlMs === null ? null : addTime(plan.nowMs, ttlMs),
    );
    node.notify('g', 'restore', name, db);
  }
}

function isInMset({ usesMset }: Batch, { value, ttlMs }: PlannedKey): boolean {
  return usesMset && ttlMs === null && typeof value === 'string';
}

/** The cheapest commands that pass the keys on to replicas and the AOF. */
function commandsOf(
  { plan, keys, usesSet, usesMset }: Batch,
  payloadOf = (value: SavedValue): Bulk => value.payload,
): ByteString[][] {
  const commands: ByteString[][] = [];
  const mset = ['MSET'];
  for (const { name, value, ttlMs } of keys) {
    const atMs = ttlMs === null ? '0' : String(addTime(plan.nowMs, ttlMs));
    if (typeof value !== 'string' || !usesSet) {
      const payload =
        value instanceof SavedValue ? payloadOf(value) : streamPayloadOf(value as StoredValue, plan.format);
      commands.push(argvOf(['RESTORE', name, atMs, payload, 'ABSTTL', 'REPLACE']));
    } else if (ttlMs !== null) commands.push(['SET', name, value, 'PXAT', atMs]);
    else if (usesMset) mset.push(name, value);
    else commands.push(['SET', name, value]);
  }
  if (mset.length > 1) commands.push(mset);
  return commands;
}
