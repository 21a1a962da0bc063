/**
 * Shares the socket state that the bytes of a connection between two processes do not show. The client
 * records its keep-alive setting and its close, and the node's process records simulated timeouts. The
 * records have a file of their own, which is read only after a fault.
 */
import { openSync } from 'node:fs';
import { withRealFiles } from '../../runtime/real-files.js';
import type { RemoteSocketState } from '../../server/virtual-network/redirect-hooks.js';
import type { KeepAlive } from '../../server/virtual-network/tcp-timeouts.js';
import { JournalFile } from './journal.js';

interface State {
  keepAlive: KeepAlive | null;
  isClosed: boolean;
  hasTimedOut: boolean;
}

/** A change to the state of a connection. A record without `change` announces a new connection. */
type Note = readonly [clientPort: number, nodePort: number, change?: Partial<State>];

export class SharedSocketState {
  readonly #path: string;
  /** The shared file. It is undefined before its first use, and null if it is closed or cannot be opened. */
  #file: JournalFile<Note> | null | undefined;
  readonly #open = new Map<string, State>();

  constructor(journalPath: string) {
    this.#path = `${journalPath}-sockets`;
  }

  add(...note: Note): void {
    this.#opened()?.append(note);
  }

  /** Returns the shared state of a connection, or undefined if no client has recorded it or it is closed. */
  find(clientPort: number, nodePort: number): RemoteSocketState | undefined {
    this.#opened()?.catchUp();
    const state = this.#open.get(`${clientPort}>${nodePort}`);
    if (state === undefined) return undefined;
    return {
      read: () => {
        this.#file?.catchUp();
        return state;
      },
      noteTimeout: () => this.add(clientPort, nodePort, { hasTimedOut: true }),
    };
  }

  close(): void {
    this.#file?.close();
    this.#file = null;
  }

  #opened(): JournalFile<Note> | null {
    if (this.#file !== undefined) return this.#file;
    try {
      this.#file = new JournalFile(withRealFiles(() => openSync(this.#path, 'a+', 0o600)));
      this.#file.onEntry((note) => this.#apply(note));
    } catch {
      // The file cannot be opened if this process has outlived the temporary folder of its test file.
      this.#file = null;
    }
    return this.#file;
  }

  #apply([clientPort, nodePort, change]: Note): void {
    const key = `${clientPort}>${nodePort}`;
    if (change === undefined) this.#open.set(key, { keepAlive: null, isClosed: false, hasTimedOut: false });
    else Object.assign(this.#open.get(key) ?? {}, change);
    if (change?.isClosed === true) this.#open.delete(key);
  }
}
