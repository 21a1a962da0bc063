/** Commands that the test kit itself sends to nodes, as an operator's redis-cli would: each on a connection of its own. */

import { invalid } from '../../../base/arguments.js';
import { RedisTestClusterError } from '../../../base/error.js';
import type { RealTimePump } from '../../../io/real-time-pump.js';
import type { Database } from '../../../keyspace/database.js';
import type { CommandArgument, CommandReply } from '../../../protocol/types/nodes.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { CommandClient } from '../../../testkit/nodes/command-client.js';
import type { TestNode } from '../../../testkit/nodes/test-node.js';

/** That of redis-cli, ms. */
export const MIGRATE_TIMEOUT_MS = 60_000;

/** @returns the reply. @throws as pipelineOn */
export async function runOn(
  node: TestNode,
  pump: RealTimePump,
  ...args: readonly CommandArgument[]
): Promise<CommandReply> {
  const [reply] = await pipelineOn(node, pump, [args]);
  return reply as CommandReply;
}

/**
 * Not on the connection of command(): that one may be in the middle of something.
 * @throws RedisTestClusterError COMMAND_FAILED, also when the node is paused and would never answer; STOPPED.
 */
export async function pipelineOn(
  node: TestNode,
  pump: RealTimePump,
  commands: readonly (readonly CommandArgument[])[],
): Promise<CommandReply[]> {
  if (node.state === 'paused')
    throw new RedisTestClusterError(
      'COMMAND_FAILED',
      `${node.name} is paused and answers nothing; resume() it`,
    );
  const client = new CommandClient(node.instance, pump, { isOperator: true });
  try {
    return await client.runAll(commands);
  } finally {
    client.close();
  }
}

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
  const migrate = (dbIndex: number): CommandArgument[] => [
    ...['MIGRATE', host, port, '', dbIndex, MIGRATE_TIMEOUT_MS],
    ...[...options, ...loginOf(to), 'KEYS', ...names],
  ];
  const others = databasesOf(from).filter(
    (database) => database.index > 0 && keys.some((key) => database.isStored(key)),
  );
  await pipelineOn(from, pump, [
    migrate(0),
    ...others.flatMap(({ index }) => [['SELECT', index], migrate(index)]),
  ]);
}

/** Keys of a slot that a node has, those that have expired and are not gone yet included. */
export function keysOfSlot(
  node: TestNode,
  slot: number,
  most: number = Number.POSITIVE_INFINITY,
): ByteString[] {
  return node.isRunning ? node.instance.keysInSlot(slot, most) : [];
}

function databasesOf(node: TestNode): readonly Database[] {
  return node.isRunning ? (node.instance.builtIn?.node.keyspace.databases ?? []) : [];
}

/** @throws RedisTestClusterError INVALID_ARGUMENT unless it is a running master. */
export function checkMaster(call: string, option: string, node: TestNode): TestNode {
  if (node.state !== 'running') invalid(call, `${option}: ${node.name} is ${node.state}`);
  if (node.role !== 'master')
    invalid(call, `${option} must be a master; ${node.name} is a replica of ${node.master?.name ?? 'none'}`);
  return node;
}

/** The arguments with which MIGRATE logs in where the node wants a password; none where it does not. */
function loginOf(node: TestNode): readonly CommandArgument[] {
  const login = node.instance.login.map((word) => Buffer.from(word, 'latin1'));
  return login.length === 0 ? [] : [login.length === 1 ? 'AUTH' : 'AUTH2', ...login];
}
