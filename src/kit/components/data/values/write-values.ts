/** setData() on any backend: ordinary commands on connections of its own. Loaded at its first use. */
import { slotForKey } from '../../../../../fixtures/keys.js';
import type { WritableEntry } from '../../../../api/data/entry.js';
import { refuseKey, toEntries } from '../../../../api/data/to-entries.js';
import type { SetDataOptions } from '../../../../api/types/data.js';
import { describeValue, throwInvalidArgument } from '../../../../base/arguments.js';
import { toMilliseconds } from '../../../../base/duration.js';
import { JsonError } from '../../../../server/modules/json/errors.js';
import { parseJsonDocument } from '../../../../server/modules/json/parse-json.js';
import { toByteString } from '../../../../server/resp/byte-string.js';
import type { Kit } from '../../kit.js';
import { clusterStateOf } from '../../nodes/cluster-state-of.js';
import type { TestNode } from '../../nodes/test-node.js';
import { type CommandArgv, type KeyRequest, KeyRouter } from './key-router.js';
import { writeCommandsOf } from './write-commands.js';

const CALL = 'setData()';
/** The real time after which the wait for the replicas of real servers gives up. */
const REPLICA_WAIT_MS = 10_000;
/** Enough arguments for the arity of every command that setData() sends. */
const DRY_RUN_ARGUMENTS = 5;

export async function setData(kit: Kit, data: object, { ttl, db = 0 }: SetDataOptions): Promise<void> {
  kit.assertRunning();
  const ttlMs = ttl === undefined ? null : toMilliseconds(ttl, 'setData(ttl)');
  if (ttlMs !== null && (ttlMs < 1 || ttlMs > Number.MAX_SAFE_INTEGER))
    throwInvalidArgument(
      CALL,
      `ttl must be from 1 to ${Number.MAX_SAFE_INTEGER} ms, got ${describeValue(ttl)}`,
    );
  const entries = toEntries(data);
  for (const entry of entries) if (entry.type === 'json') checkJson(kit, entry);
  const writes = entries.map((entry) => ({ key: entry.key, commands: writeCommandsOf(entry, ttlMs) }));
  kit.clockController.sync();
  const router = new KeyRouter(CALL, kit, db);
  try {
    router.outcome = 'Nothing was written.';
    await dryRun(kit, router, writes);
    router.outcome = 'Some of the keys may have been written.';
    await router.send(
      writes.map((write) =>
        write.commands.length === 1
          ? write
          : { ...write, commands: [['MULTI'], ...write.commands, ['EXEC']] },
      ),
    );
  } finally {
    router.close();
  }
  kit.lifecycle.afterSetData?.(db, entries);
  await kit.time.settle();
  if (kit.backend.kind !== 'built-in') await untilReplicated(kit);
}

function checkJson({ nodes }: Kit, { key, value }: Extract<WritableEntry, { type: 'json' }>): void {
  const commands = nodes.masters[0]?.backendNode.builtIn?.node.commands.original;
  if (commands !== undefined && commands.get('json.set') === undefined)
    refuseKey(key, 'a JSON document needs the JSON module; start the nodes with modules: true');
  try {
    parseJsonDocument(toByteString(value));
  } catch (error) {
    if (error instanceof JsonError) refuseKey(key, `the JSON module refuses the document: ${error.message}`);
    throw error;
  }
}

/**
 * Finds out what the masters would refuse, before anything is written. A server checks its state, its
 * commands and the permissions when it queues a command, so a discarded transaction shows that.
 */
async function dryRun(kit: Kit, router: KeyRouter, writes: readonly KeyRequest[]): Promise<void> {
  const triedByMaster = new Map<TestNode, Set<unknown>>();
  const trials: KeyRequest[] = [];
  for (const { key, commands } of writes) {
    const master = router.ownerOf(key);
    router.assertUp(master, key);
    checkLengths(master, { key, commands });
    const tried = triedByMaster.get(master) ?? new Set();
    triedByMaster.set(master, tried);
    // One key per master suffices, unless a key may be on another node, or an ACL rule may forbid it.
    const isMigrating = clusterStateOf(master)?.slots.migratingTo.has(slotForKey(key)) === true;
    const names = isMigrating || kit.backend.kind === 'attached' ? new Set() : tried;
    const untried = commands.filter(([name]) => !names.has(name) && names.add(name));
    if (isMigrating) trials.push({ key, commands: [['EXISTS', key]] });
    if (untried.length > 0)
      trials.push({ key, commands: [['MULTI'], ...untried.map(shortened), ['DISCARD']] });
  }
  // MULTI must succeed before the trials are sent, because they would otherwise be executed.
  for (const master of triedByMaster.keys()) await router.run(master, [['MULTI'], ['DISCARD']]);
  await router.send(trials);
}

function shortened(command: CommandArgv): CommandArgv {
  return command.slice(0, DRY_RUN_ARGUMENTS);
}

/** A server would close the connection at an argument that is too long, after it has run the earlier writes. */
function checkLengths(master: TestNode, { key, commands }: KeyRequest): void {
  const limit = master.backendNode.node.config.values['proto-max-bulk-len'];
  for (const command of commands)
    for (const argument of command)
      if (
        (typeof argument === 'string' || typeof argument === 'object') &&
        Buffer.byteLength(argument) > limit
      )
        refuseKey(key, `a string is longer than proto-max-bulk-len, which is ${limit} bytes`);
}

/** Waits for the real replicas that no fault keeps behind. Built-in ones get a write in the same instant. */
async function untilReplicated({ nodes, links, time }: Kit): Promise<void> {
  const offsets = new Map(
    nodes.masters.map((master) => [master, master.backendNode.node.replication.offset()]),
  );
  const isBehind = (replica: TestNode): boolean => {
    const { master, state } = replica;
    if (state !== 'running' || master?.state !== 'running' || links.disturbs('replication', master, replica))
      return false;
    const { replication } = replica.backendNode.node;
    return replication.isMasterLinkUp() && replication.offset() < (offsets.get(master) ?? 0);
  };
  if (nodes.replicas.some(isBehind))
    await time.runUntil(() => !nodes.replicas.some(isBehind), { timeout: REPLICA_WAIT_MS });
}
