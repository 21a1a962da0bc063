/** Helpers for tests of the relay. They attach only to clusters that the test has started. */
import type { Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { attachCluster } from '../../../src/index.js';
import { openSocket, socketClosed } from '../components/testkit.js';

export async function attach(...args: Parameters<typeof attachCluster>) {
  const cluster = await attachCluster(...args);
  onTestFinished(() => cluster.stop());
  return cluster;
}

/** Sends a pipeline, closes the sending side, and returns everything that comes back. */
export async function sendPipeline(
  { host, port }: { host?: string; port: number },
  pipeline: string | ((socket: Socket) => string),
) {
  const socket = await openSocket(port, host);
  let replies = '';
  socket.on('data', (chunk) => {
    replies += chunk.toString('latin1');
  });
  socket.end(typeof pipeline === 'function' ? pipeline(socket) : pipeline, 'latin1');
  await socketClosed(socket);
  return replies;
}

/** Inline commands, separated by semicolons. */
export function inlineCommands(commands: string) {
  return `${commands.replaceAll('; ', '\r\n')}\r\n`;
}

/** Removes the connection's id from replies to HELLO. */
export function withoutIds(replies: string) {
  return replies.replaceAll(/id\r\n:\d+/g, 'id');
}
