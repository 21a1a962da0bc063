/** The `unixsocket` of a test node. It stays when the node changes its address and gets new TCP ports. */
import { chmodSync, existsSync, lstatSync, unlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { RedisTestClusterError } from '../../base/error.js';
import type { ClientHost } from '../virtual-network/client-link.js';
import { ClientListener } from './client-listener.js';
import type { ClockController } from './clock-controller.js';
import { WorkQueue } from './work-queue.js';

/** The size of `sun_path` without its terminator. Node.js would truncate a longer path. */
const LONGEST_PATH = process.platform === 'linux' ? 107 : 103;

export class UnixSocket {
  readonly #path: string;
  readonly #mode: number;
  readonly #listener: ClientListener;
  readonly #work = new WorkQueue();

  /** @param mode the file's permissions; 0 leaves them to the umask. */
  constructor(clockController: ClockController, path: string, mode: number) {
    this.#path = path;
    this.#mode = mode;
    this.#listener = new ClientListener(clockController);
  }

  get connectionCount(): number {
    return this.#listener.connectionCount;
  }

  /** Accepts clients for this node. @throws RedisTestClusterError PORT_IN_USE, START_FAILED */
  open(node: ClientHost | null): Promise<void> {
    return this.#work.add(async () => {
      this.#listener.process = node;
      if (this.#listener.isOpen) return;
      await this.#listen().catch((cause: NodeJS.ErrnoException) => {
        const isTaken = cause.code === 'EADDRINUSE';
        const message = `cannot listen on the unixsocket ${this.#path}: ${cause.message}. Choose an unused path in a folder that exists, or remove the directive.`;
        throw new RedisTestClusterError(isTaken ? 'PORT_IN_USE' : 'START_FAILED', message, { cause });
      });
    });
  }

  /** Stops listening and keeps the open connections. */
  refuse(): void {
    this.#listener.refuse();
  }

  /** Ends refuse(). Unlike open(), it listens before it returns, and does nothing if the path is taken. */
  async admit(node: ClientHost | null): Promise<void> {
    if (existsSync(this.#path)) return;
    this.#listener.process = node;
    await this.#listen();
  }

  /** Removes the socket and closes its connections, unless another node has taken it over. */
  close(node: ClientHost | null): Promise<void> {
    return this.#work.add(async () => {
      if (this.#listener.process !== node) return;
      await this.#listener.close();
    });
  }

  async #listen(): Promise<void> {
    const path = this.#path;
    if (Buffer.byteLength(path) > LONGEST_PATH)
      throw new Error(`the path is longer than ${LONGEST_PATH} bytes`);
    if (existsSync(path) && (await isStaleSocket(path))) unlinkSync(path);
    await this.#listener.listenOn({ path });
    if (this.#mode !== 0) chmodSync(path, this.#mode);
  }
}

/**
 * Whether the path is a socket without a listener. Redis removes whatever is at the path, but a test node
 * must not delete a file or take another server's socket.
 */
async function isStaleSocket(path: string): Promise<boolean> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() !== true) return false;
  return await new Promise((resolve) => {
    const socket = connect({ path }, () => {
      socket.destroy();
      resolve(false);
    });
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
  });
}
