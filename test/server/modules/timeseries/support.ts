import { onTestFinished } from 'vitest';
import { type ServerOptions, startServer, type TestNode } from '../../../../src/index.js';

export const OPTIONS = { version: '8.8', modules: ['timeseries'], clock: 'manual' } as const;

/** Commands are separated by `; `. @returns the last reply, or its error as `-message`. */
export async function send(node: TestNode, lines: string): Promise<unknown> {
  let reply: unknown;
  for (const line of lines.split('; ')) {
    const [name = '', ...args] = line.split(' ');
    reply = await node.command(name, ...args).catch((error: Error) => `-${error.message}`);
  }
  return reply;
}

export async function start(options: ServerOptions = {}) {
  const server = await startServer({ ...OPTIONS, ...options });
  onTestFinished(() => server.stop());
  return { server, run: (lines: string) => send(server.primary, lines) };
}
