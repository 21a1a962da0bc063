/**
 * A minimal Node.js server that answers +OK to every request without parsing it. It measures the cost of the sockets
 * alone.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { cpuMs } from '../measure.js';
import type { ServerAnswer } from './server.js';

const ASTERISK = 42;

export async function serveBare(): Promise<void> {
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on('data', (chunk: Buffer) => {
      let requests = 0;
      for (let at = chunk.indexOf(ASTERISK); at >= 0; at = chunk.indexOf(ASTERISK, at + 1)) requests++;
      socket.write('+OK\r\n'.repeat(requests), 'latin1');
    });
    socket.on('error', () => undefined);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const say = (): void => {
    const answer: ServerAnswer = { port, cpuMs: cpuMs() };
    process.send?.(answer);
  };
  process.on('message', say);
  say();
  await once(process, 'disconnect');
  process.exit();
}
