/** The buffers of a client's socket in memory: how much it can write, and read, while its node is frozen or cannot be reached. */
import {
  BUFFER_BYTES,
  receiveWindowBytes,
  sendBufferBytes,
} from '../../server/virtual-network/socket-buffers.js';

/** The way between a client and its node. */
export interface ClientPath {
  steadyMs(): number;
  losesPackets(): boolean;
  isFrozen(): boolean;
  /** Calls `onChange` when a loss may have begun or ended, and after a pause. @returns a function that ends this. */
  watch(onChange: () => void): () => void;
}

export class ClientBuffers {
  /** The largest write that did not have to wait, in bytes. */
  largestWrite = 0;
  readonly #path: ClientPath;
  #largestRead = 0;
  #awaitsRetransmission = false;
  /** Since the node has stopped taking the client's data. */
  #stalledBytes = 0;
  #onRoom: (() => void) | null = null;
  /** Since the client has begun to read a backlog while the node cannot send. */
  #backlog: { bytesLeft: number; readonly onMore: () => void } | null = null;
  #unwatch: (() => void) | null = null;

  constructor(path: ClientPath) {
    this.#path = path;
  }

  /** Lost data keep their place in the buffer after a heal, until they have been sent again. */
  setAwaitsRetransmission(awaits: boolean): void {
    if (awaits === this.#awaitsRetransmission) return;
    this.#awaitsRetransmission = awaits;
    this.#onChange();
  }

  /** @param onRoom is called when the rest may fit, if there is one. @returns how many of the bytes the buffers take now. */
  write(bytes: number, onRoom: () => void): number {
    if (!this.#isStalled) {
      this.largestWrite = Math.max(this.largestWrite, bytes);
      return bytes;
    }
    this.#unwatch ??= this.#path.watch(this.#onChange);
    const capacity = this.#isUnacknowledged ? sendBufferBytes(this.largestWrite) : BUFFER_BYTES;
    const taken = Math.min(bytes, Math.max(0, capacity - this.#stalledBytes));
    this.#stalledBytes += taken;
    if (taken < bytes) this.#onRoom = onRoom;
    return taken;
  }

  /**
   * The client reads again, and bytes have waited for that. From a frozen or dark node it gets only what the kernels had taken.
   * @param onMore is called when the rest can follow.
   */
  onBacklog(onMore: () => void): void {
    if (this.#backlog !== null || !this.#isStalled) return;
    this.#unwatch ??= this.#path.watch(this.#onChange);
    const bytesLeft = this.#isUnacknowledged ? receiveWindowBytes(this.#largestRead) : BUFFER_BYTES;
    this.#backlog = { bytesLeft, onMore };
  }

  /** @returns how many of the bytes the client gets now. */
  read(bytes: number): number {
    const taken = Math.min(bytes, this.#backlog?.bytesLeft ?? bytes);
    if (this.#backlog !== null) this.#backlog.bytesLeft -= taken;
    this.#largestRead = Math.max(this.#largestRead, taken);
    return taken;
  }

  close(): void {
    this.#backlog = null;
    this.#endStall();
  }

  get #isUnacknowledged(): boolean {
    return this.#awaitsRetransmission || this.#path.losesPackets();
  }

  get #isStalled(): boolean {
    return this.#isUnacknowledged || this.#path.isFrozen();
  }

  readonly #onChange = (): void => {
    if (!this.#isStalled) this.#endStall();
    else if (!this.#isUnacknowledged) this.#resumeWrite();
  };

  #endStall(): void {
    this.#unwatch?.();
    this.#unwatch = null;
    this.#stalledBytes = 0;
    this.#resumeWrite();
    this.#backlog?.onMore();
    this.#backlog = null;
  }

  #resumeWrite(): void {
    const onRoom = this.#onRoom;
    this.#onRoom = null;
    onRoom?.();
  }
}
