/** Moves keys between nodes and checks the nodes that a topology change is given. */

import type { CommandArgument } from '../../../../api/types/nodes.js';
import { invalid } from '../../../../base/arguments.js';
import { RedisTestClusterError } from '../../../../base/error.js';
import type { RealTimePump } from '../../../../server/io/real-time-pump.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { pipelineOn, runOn } from '../../../testkit/nodes/operator.js';
import type { TestNode } from '../../../testkit/nodes/test-node.js';
import { isStarting } from '../../replication.js';

/** The MIGRATE timeout that redis-cli uses. */
const MIGRATE_TIMEOUT_MS = 60_000;

/** MIGRATE of some keys, in every database that has one of them. @param options such as REPLACE. */
export async function migrateKeys(
  pump: RealTimePump,
  from: TestNode,
  to: TestNode,
  keys: readonly ByteString[],
  ...options: readonly string[]
): Promise<void> {
  const { ip: host, port } = to.instance.addressForNodes;
  const names = keys.map((key) => Buffer.from(key, 'latin1'));
  const migrate = (dbIndex: number, login: readonly CommandArgument[]): CommandArgument[] => [
    ...['MIGRATE', host, port, '', dbIndex, MIGRATE_TIMEOUT_MS],
    ...[...options, ...login, 'KEYS', ...names],
  ];
  const databases = databasesWith(from, keys);
  await withLogin(pump, to, (login) =>
    pipelineOn(from, pump, [
      migrate(0, login),
      ...databases
        .filter((index) => index > 0)
        .flatMap((index) => [['SELECT', index], migrate(index, login)]),
    ]),
  );
}

/** Deletes keys of a slot that the node is importing, in every database. */
export async function deleteKeys(
  pump: RealTimePump,
  node: TestNode,
  keys: readonly ByteString[],
): Promise<void> {
  const commands = [...new Set([0, ...databasesWith(node, keys)])].flatMap((index) => [
    ['SELECT', index],
    ...keys.flatMap((key) => [['ASKING'], ['DEL', Buffer.from(key, 'latin1')]]),
  ]);
  await pipelineOn(node, pump, commands);
}

function databasesWith(node: TestNode, keys: readonly ByteString[]): readonly number[] {
  return (
    node.instance.filledDatabases ??
    (node.isRunning ? (node.instance.builtIn?.node.keyspace.databases ?? []) : [])
      .filter((database) => keys.some((key) => database.isStored(key)))
      .map(({ index }) => index)
  );
}

/** Sends CLUSTER SETSLOT for all slots in one pipeline. */
export async function setSlots(
  pump: RealTimePump,
  node: TestNode,
  slots: readonly number[],
  ...action: readonly string[]
): Promise<void> {
  const commands = slots.map((slot) => ['CLUSTER', 'SETSLOT', slot, ...action]);
  await pipelineOn(node, pump, commands);
}

/** Tells a master that the slots belong to another one, which may leave it without any. */
export async function tellNewOwner(
  pump: RealTimePump,
  node: TestNode,
  slots: readonly number[],
  owner: TestNode,
): Promise<void> {
  try {
    await setSlots(pump, node, slots, 'NODE', owner.id);
  } catch (error) {
    // Ignore the error if the node has become a replica. That happens when it learns from the cluster bus
    // that it has lost its last slot.
    if (node.role !== 'master') return;
    // Valkey answers NOREPLICAS if the node's replicas have left for the new owner of its last slot. Repeat
    // SETSLOT in a transaction then, where it does not wait for replicas.
    const hasLostReplicas = node.replicas.length === 0 && (error as Error).message.startsWith('NOREPLICAS');
    if (!hasLostReplicas) throw error;
    await pipelineOn(node, pump, [
      ['MULTI'],
      ['CLUSTER', 'SETSLOT', ...slots.slice(-1), 'NODE', owner.id],
      ['EXEC'],
    ]);
  }
}

/** Keys of a slot that a node has, those that have expired and are not gone yet included. */
export function keysOfSlot(
  node: TestNode,
  slot: number,
  most: number = Number.POSITIVE_INFINITY,
): ByteString[] {
  return node.isRunning ? node.instance.keysInSlot(slot, most) : [];
}

/**
 * Throws if the source cannot list its keys. Otherwise it would look empty, and the target would take the
 * slot without them.
 */
export function assertCanGiveKeys(source: TestNode): void {
  assertIsRunning(source);
  if (source.state === 'paused') throw refusal(source, 'is paused; resume() it first');
  if (isStarting(source)) throw refusal(source, "is loading its data; call waitFor('ok') first");
}

export function assertIsRunning(node: TestNode): void {
  if (!node.isRunning) throw refusal(node, 'is not running; restart() it first');
}

export function refusal(node: TestNode, words: string): RedisTestClusterError {
  return new RedisTestClusterError(node.isRunning ? 'COMMAND_FAILED' : 'STOPPED', `${node.name} ${words}`);
}

/** @throws RedisTestClusterError INVALID_ARGUMENT unless the node is a running master. */
export function checkMaster(call: string, option: string, node: TestNode): TestNode {
  if (node.state !== 'running') invalid(call, `${option}: ${node.name} is ${node.state}`);
  if (node.role !== 'master')
    invalid(call, `${option} must be a master; ${node.name} is a replica of ${node.master?.name ?? 'none'}`);
  return node;
}

let temporaryUsers = 0;

/**
 * Calls `run` with the AUTH arguments that MIGRATE needs to log in to `node`. The test's ACL rules may keep
 * the default user of a built-in node from running RESTORE. A temporary user is then created for the call.
 * Real servers that we start have a permanent user of ours instead.
 */
async function withLogin(
  pump: RealTimePump,
  node: TestNode,
  run: (login: readonly CommandArgument[]) => Promise<unknown>,
): Promise<unknown> {
  const login = node.instance.login.map((word) => Buffer.from(word, 'latin1'));
  const user = node.instance.builtIn?.node.acl.defaultUser;
  if (user === undefined || (user.enabled && user.isUnrestricted && (user.noPassword || login.length > 0)))
    return await run(login.length === 0 ? [] : [login.length === 1 ? 'AUTH' : 'AUTH2', ...login]);
  const name = `redis-test-cluster-${++temporaryUsers}`;
  const password = crypto.randomUUID();
  await runOn(node, pump, 'ACL', 'SETUSER', name, 'on', `>${password}`, '~*', '+@all');
  try {
    return await run(['AUTH2', name, password]);
  } finally {
    if (node.state === 'running') await runOn(node, pump, 'ACL', 'DELUSER', name);
  }
}
