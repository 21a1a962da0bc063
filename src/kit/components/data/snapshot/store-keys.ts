/**
 * Stores the planned keys on a built-in master and its replicas. Where it can, it gives them to the replicas
 * directly. Offsets, backlogs and AOFs are then the same as if the keys had been replicated.
 */
import { requestLengthOfBulks } from '../../../../server/commands/connection/describe-client.js';
import type { ClockController } from '../../../../server/io/clock-controller.js';
import { keyBytes, valueBytes } from '../../../../server/keyspace/memory-size.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import type { Node } from '../../../../server/node/node.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { argvOf, type Bulk } from '../../../../server/resp/long-bytes.js';
import type { PlannedKey, RestorePlan } from './plan.js';
import {
  areReplicasInSync,
  canBypassReplication,
  countReplicationTraffic,
  hasExternalReplica,
  hasRenamedCommands,
  observableSizeBytes,
} from './replication-bypass.js';
import { SavedValue, streamPayloadOf } from './saved-value.js';
import { shiftExpiry } from './values.js';

/**
 * The size of a batch of keys. After each batch, replicas read their stream, so that it does not overflow
 * their output buffers.
 */
const BATCH_BYTES = 50_000;

/** Within a test, values that take more memory are decoded at once, so that no command times out on them. */
export const MAX_PACKED_BYTES = 4_000_000;

/** Keys of one database that a master stores in one step. */
interface Batch {
  readonly plan: RestorePlan;
  readonly db: number;
  readonly keys: readonly PlannedKey[];
  readonly usesSet: boolean;
  readonly usesMset: boolean;
}

/** The commands that would replicate a batch. */
interface Traffic {
  /** The size of each command in bytes. */
  readonly lengths: readonly number[];
  readonly bytes: number;
  /** The number of commands with each name. */
  readonly calls: ReadonlyMap<string, number>;
}

export function storeKeys(plan: RestorePlan, { clock }: ClockController): void {
  const { node: master, isBetweenTests } = plan;
  const { process } = master;
  const { node } = process;
  const usesSet = !hasRenamedCommands(node);
  // An MSET across slots must not reach a real server, as a replica or through an AOF.
  const usesMset = usesSet && !node.config.values.appendonly && !hasExternalReplica(node);
  const isDirect = plan.decoderId !== undefined && canBypassReplication(master);
  for (const [db, all] of plan.databases) {
    if (isDirect && isBetweenTests) {
      process.deliver(() => node.replication.select(db));
      clock.runDue();
    }
    const batches = batchesOf(all);
    for (const keys of batches) {
      const batch = { plan, db, keys, usesSet, usesMset };
      // Within a test, the first batch brings the SELECT, and the last one leaves its command in CLIENT LIST.
      const mayBypass = isBetweenTests || (keys !== batches[0] && keys !== batches.at(-1));
      const traffic = isDirect && mayBypass && areReplicasInSync(master) ? trafficOf(batch) : null;
      if (traffic !== null && (isBetweenTests || traffic.bytes < observableSizeBytes(master)))
        storeOnShard(batch, traffic);
      else process.deliver(() => storeAndPropagate(node, batch));
      clock.runDue();
    }
  }
}

/** The estimated memory of a key with its value. */
export function estimatedKeyBytes({ name, value }: PlannedKey): number {
  return keyBytes(name) + (value instanceof SavedValue ? value.bytes : valueBytes(value as StoredValue));
}

function batchesOf(keys: readonly PlannedKey[]): PlannedKey[][] {
  const batches: PlannedKey[][] = [];
  let [first, bytes] = [0, 0];
  for (let index = 0; index < keys.length; index++) {
    bytes += estimatedKeyBytes(keys[index] as PlannedKey);
    if (bytes < BATCH_BYTES && index < keys.length - 1) continue;
    batches.push(keys.slice(first, index + 1));
    [first, bytes] = [index + 1, 0];
  }
  return batches;
}

function storeAndPropagate(node: Node, batch: Batch): void {
  store(node, batch);
  for (const argv of commandsOf(batch)) node.propagation.add(batch.db, argv);
}

function trafficOf(batch: Batch): Traffic {
  const lengths: number[] = [];
  const calls = new Map<string, number>();
  // These commands are only counted and measured, so a payload needs nothing but its length.
  for (const bulks of requestsOf(batch, ({ origin }) => ({ length: origin.payloadLength }))) {
    const name = bulks[0] as string;
    lengths.push(requestLengthOfBulks(bulks));
    calls.set(name, (calls.get(name) ?? 0) + 1);
  }
  return { lengths, bytes: lengths.reduce((sum, length) => sum + length), calls };
}

function storeOnShard(batch: Batch, { lengths, bytes, calls }: Traffic): void {
  const master = batch.plan.node;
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
      if (!batch.plan.isBetweenTests) countReplicationTraffic(node, lengths.length, bytes);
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
    const isLarge = !plan.isBetweenTests && value instanceof SavedValue && value.bytes > MAX_PACKED_BYTES;
    database.restore(
      name,
      isLarge ? value.unpack() : (value as StoredValue | SavedValue),
      ttlMs === null ? null : shiftExpiry(plan.nowMs, ttlMs),
    );
    node.notify('g', 'restore', name, db);
  }
}

function isInMset({ usesMset }: Batch, { value, ttlMs }: PlannedKey): boolean {
  return usesMset && ttlMs === null && typeof value === 'string';
}

/** The cheapest commands that pass the keys on to replicas and the AOF. */
function commandsOf(batch: Batch): ByteString[][] {
  return requestsOf(batch, ({ payload }) => payload).map(argvOf);
}

/** The arguments of commandsOf(), with the result of `payloadOf` in place of each packed value's payload. */
function requestsOf<Payload>(
  { plan, keys, usesSet, usesMset }: Batch,
  payloadOf: (value: SavedValue) => Payload,
): (Bulk | Payload)[][] {
  const commands: (Bulk | Payload)[][] = [];
  const mset = ['MSET'];
  for (const { name, value, ttlMs } of keys) {
    const atMs = ttlMs === null ? '0' : String(shiftExpiry(plan.nowMs, ttlMs));
    if (typeof value !== 'string' || !usesSet) {
      const payload =
        value instanceof SavedValue ? payloadOf(value) : streamPayloadOf(value as StoredValue, plan.format);
      commands.push(['RESTORE', name, atMs, payload, 'ABSTTL', 'REPLACE']);
    } else if (ttlMs !== null) commands.push(['SET', name, value, 'PXAT', atMs]);
    else if (usesMset) mset.push(name, value);
    else commands.push(['SET', name, value]);
  }
  if (mset.length > 1) commands.push(mset);
  return commands;
}
