/** These helpers are shared by the tests in this folder. */
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import { type Cluster, type ClusterOptions, type ErrorCode, startCluster } from '../../../src/index.js';

/** Virtual time at which these clusters are ready. */
export const START_TIME = Date.UTC(2030, 0, 1);

/** Starts a cluster with a manual clock, which is stopped when the test ends. */
export async function startWithManualClock(options: ClusterOptions = {}): Promise<Cluster> {
  return await startTestCluster({ clock: 'manual', seed: 1, startTime: START_TIME, ...options });
}

/** Starts a cluster that is stopped when the test ends. */
export async function startTestCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

/** Returns a matcher for an error of the library, for `rejects.toMatchObject` and the like. */
export function errorMatching(code: ErrorCode, words?: string | RegExp): object {
  return {
    name: 'RedisTestClusterError',
    code,
    ...(words === undefined
      ? {}
      : {
          message: typeof words === 'string' ? expect.stringContaining(words) : expect.stringMatching(words),
        }),
  };
}

/** Takes a port of this machine until the test ends. @param port 0 = any. */
export async function occupyPort(port: number, host = '127.0.0.1'): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ port, host }, resolve);
  });
  onTestFinished(() => closeServer(server));
  return (server.address() as AddressInfo).port;
}

function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
  });
}

/** Whether a server listens at that address. */
export function isListening(port: number, host = '127.0.0.1'): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}

/** A connected socket that ends with the test. */
export function openSocket(port: number, host = '127.0.0.1'): Promise<Socket> {
  const socket = connect({ port, host, noDelay: true });
  onTestFinished(() => {
    socket.destroy();
  });
  return new Promise((resolve, reject) => {
    socket.once('connect', () => resolve(socket));
    socket.once('error', reject);
  });
}

/** Resolves when the socket is closed, whatever the reason. */
export function socketClosed(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    socket.on('error', () => undefined);
    // A socket that nobody reads from does not see its end.
    socket.resume();
    if (socket.closed) resolve();
    else socket.once('close', () => resolve());
  });
}

/** Reads the next `length` characters from the socket. */
export function readFromSocket(socket: Socket, length: number): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const onData = (chunk: Buffer): void => {
      text += chunk.toString('latin1');
      if (text.length < length) return;
      socket.off('data', onData);
      socket.off('close', onClose);
      resolve(text);
    };
    const onClose = (): void => reject(new Error(`the connection closed after ${JSON.stringify(text)}`));
    socket.on('data', onData);
    socket.once('close', onClose);
  });
}
