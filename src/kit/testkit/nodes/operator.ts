/** Commands that the test kit sends as an operator would, each on its own connection. */

import type { BufferReply, CommandArgument, CommandReply } from '../../../api/types/nodes.js';
import { RedisTestClusterError } from '../../../base/error.js';
import type { RealTimePump } from '../../../server/io/real-time-pump.js';
import { awaitReply } from '../time/await-reply.js';
import { CommandClient } from './command-client.js';
import type { TestNode } from './test-node.js';

/**
 * Runs one command on a new connection to the node, and returns its reply.
 * @throws the same errors as pipelineOn().
 */
export async function runOn(
  node: TestNode,
  pump: RealTimePump,
  ...args: readonly CommandArgument[]
): Promise<CommandReply> {
  const [reply] = await pipelineOn(node, pump, [args]);
  return reply as CommandReply;
}

/** Like runOn(), but returns strings as Buffers. */
export async function bytesFrom(
  node: TestNode,
  pump: RealTimePump,
  ...args: readonly CommandArgument[]
): Promise<BufferReply> {
  const [reply] = await asOperator(node, pump, (client) => client.runAllForBytes([args]));
  return reply as BufferReply;
}

/**
 * Runs a pipeline on a new connection, because that of node.command() may be blocked or in a transaction.
 * @throws RedisTestClusterError COMMAND_FAILED, also when the node is paused and would never answer; STOPPED.
 */
export function pipelineOn(
  node: TestNode,
  pump: RealTimePump,
  commands: readonly (readonly CommandArgument[])[],
): Promise<CommandReply[]> {
  return asOperator(node, pump, (client) => client.runAll(commands));
}

async function asOperator<Replies>(
  node: TestNode,
  pump: RealTimePump,
  send: (client: CommandClient) => Promise<Replies>,
): Promise<Replies> {
  if (node.state === 'paused')
    throw new RedisTestClusterError('COMMAND_FAILED', `${node.name} is paused; resume() it first`);
  const client = new CommandClient(node.instance, pump, { isOperator: true });
  try {
    return await awaitReply(node.instance, pump, send(client));
  } finally {
    client.close();
  }
}
