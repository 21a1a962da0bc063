import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { listenOnFreePort } from '../helpers.js';
import { POSTGRES_STARTUP, postgresMessages } from './messages.js';

/** Answers every request like PostgreSQL, in two parts with a pause between them. */
export function databaseServer(): Server {
  return createServer((socket) => {
    socket.on('error', () => undefined).setNoDelay();
    socket.on('data', () => {
      socket.write(postgresMessages('N'));
      setTimeout(() => socket.write(postgresMessages('Z')), 10);
    });
  });
}

export function pausingDatabase(): Promise<number> {
  return listenOnFreePort(databaseServer());
}

export async function sendRequest(socket: Socket, request: Buffer): Promise<void> {
  socket.write(request);
  for (let reply = ''; !reply.includes('Z'); ) reply = String(await once(socket, 'data'));
}

export async function openDatabaseSession(at: number | string, ...statements: string[]): Promise<Socket> {
  const socket = typeof at === 'string' ? connect(at) : connect(at, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  await sendRequest(socket, POSTGRES_STARTUP);
  for (const statement of statements) await sendRequest(socket, postgresMessages('Q', statement));
  return socket;
}
