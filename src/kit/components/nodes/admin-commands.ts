/** Commands that the test kit sends as an operator would, each on its own connection. */

import type { BufferReply, CommandArgument, CommandReply } from '../../../api/types/nodes.js';
import { RedisTestClusterError } from '../../../base/error.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { awaitReply } from '../time/await-reply.js';
import { CommandClient } from './command-client.js';
import type { TestNode } from './test-node.js';

/**
 * Runs one command on a new connection to the node, and returns its reply.
 * @throws the same errors as pipelineOnNode().
 */
export async function runOnNode(
  node: TestNode,
  clockController: ClockController,
  ...args: readonly CommandArgument[]
): Promise<CommandReply> {
  const [reply] = await pipelineOnNode(node, clockController, [args]);
  return reply as CommandReply;
}

/** Like runOnNode(), but returns strings as Buffers. */
export async function runOnNodeForBytes(
  node: TestNode,
  clockController: ClockController,
  ...args: readonly CommandArgument[]
): Promise<BufferReply> {
  const [reply] = await asOperator(node, clockController, (client) => client.runAllForBytes([args]));
  return reply as BufferReply;
}

/**
 * Runs a pipeline on a new connection, because that of node.command() may be blocked or in a transaction.
 * @throws RedisTestClusterError COMMAND_FAILED, also when the node is paused and would never answer; STOPPED.
 */
export function pipelineOnNode(
  node: TestNode,
  clockController: ClockController,
  commands: readonly (readonly CommandArgument[])[],
): Promise<CommandReply[]> {
  return asOperator(node, clockController, (client) => client.runAll(commands));
}

async function asOperator<Replies>(
  node: TestNode,
  clockController: ClockController,
  send: (client: CommandClient) => Promise<Replies>,
): Promise<Replies> {
  if (node.state === 'paused')
    throw new RedisTestClusterError('COMMAND_FAILED', `${node.name} is paused; resume() it first`);
  const client = new CommandClient(node.backendNode, clockController, { isOperator: true });
  try {
    return await awaitReply(node.backendNode, clockController, send(client));
  } finally {
    client.close();
  }
}
