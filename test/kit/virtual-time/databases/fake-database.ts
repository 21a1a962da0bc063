import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { listening } from '../helpers.js';
import { POSTGRES_STARTUP, postgres } from './messages.js';

/** Answers every request like PostgreSQL, in two parts with a pause between them. */
export function databaseServer(): Server {
  return createServer((socket) => {
    socket.on('error', () => undefined).setNoDelay();
    socket.on('data', () => {
      socket.write(postgres('N'));
      setTimeout(() => socket.write(postgres('Z')), 10);
    });
  });
}

export function pausingDatabase(): Promise<number> {
  return listening(databaseServer());
}

export async function ask(socket: Socket, request: Buffer): Promise<void> {
  socket.write(request);
  for (let reply = ''; !reply.includes('Z'); ) reply = String(await once(socket, 'data'));
}

export async function session(at: number | string, ...statements: string[]): Promise<Socket> {
  const socket = typeof at === 'string' ? connect(at) : connect(at, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  await ask(socket, POSTGRES_STARTUP);
  for (const statement of statements) await ask(socket, postgres('Q', statement));
  return socket;
}
