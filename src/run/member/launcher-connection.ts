/** A thread's connection to the launcher. It also works while the thread is blocked, except on Windows. */
import { connect, type Socket } from 'node:net';
import { socketIdsOf } from '../../runtime/internals/callbacks.js';
import { realReadSync, realWriteSync } from '../../runtime/real-files.js';
import { launcherSocketPath, type MessageToLauncher } from './protocol.js';

const { stringify } = JSON;

export class LauncherConnection {
  /** The async id under which the socket's read callbacks run. */
  readonly asyncId: number;
  readonly #socket: Socket;
  readonly #fd: number;
  readonly #inbox = Buffer.alloc(16);

  /** @param onClosed is called when the launcher has ended. */
  constructor(folder: string, onQuestion: () => void, onClosed: () => void) {
    const callback = (): boolean => {
      onQuestion();
      return true;
    };
    this.#socket = connect({ path: launcherSocketPath(folder), onread: { buffer: this.#inbox, callback } });
    this.#socket
      .on('error', () => undefined)
      .once('close', onClosed)
      .unref();
    ({ fd: this.#fd, asyncId: this.asyncId } = socketIdsOf(this.#socket));
  }

  get isConnecting(): boolean {
    return this.#socket.connecting;
  }

  get worksWhileBlocked(): boolean {
    return this.#fd >= 0;
  }

  send(message: MessageToLauncher): void {
    const text = `${stringify(message)}\n`;
    if (this.#socket.destroyed) return;
    if (this.#fd < 0) {
      this.#socket.write(text);
      return;
    }
    for (let sent = 0, size = Buffer.byteLength(text), bytes: Buffer | undefined; sent < size; )
      try {
        if (sent > 0) bytes ??= Buffer.from(text);
        sent += bytes === undefined ? realWriteSync(this.#fd, text) : realWriteSync(this.#fd, bytes, sent);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return;
      }
  }

  /** Reads from the socket synchronously, and returns whether the launcher has sent a poll. */
  takeQuestion(): boolean {
    try {
      return !this.#socket.destroyed && realReadSync(this.#fd, this.#inbox) > 0;
    } catch {
      // A non-blocking read throws if no data is available.
      return false;
    }
  }
}
