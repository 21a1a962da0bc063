/** The buffers of a client's socket in memory: how much it can write, and read, while its node is frozen or cannot be reached. */
import {
  BUFFER_BYTES,
  receiveWindowBytes,
  sendBufferBytes,
} from '../../../server/virtual-network/socket-buffers.js';

/** The state of the network path between a client and its node. */
export interface NetworkPathState {
  steadyMs(): number;
  losesPackets(): boolean;
  isFrozen(): boolean;
  /**
   * Calls `onChange` when packet loss may have begun or ended, and after a pause.
   * @returns a function that ends this.
   */
  watch(onChange: () => void): () => void;
}

export class ClientSocketBuffers {
  /** The largest write that did not have to wait, in bytes. */
  largestWrite = 0;
  readonly #path: NetworkPathState;
  #largestRead = 0;
  #awaitsRetransmission = false;
  /** The bytes written since the node stopped reading. */
  #stalledBytes = 0;
  #onRoom: (() => void) | null = null;
  /**
   * How much buffered data the client can still read while the node cannot send; null unless it is reading
   * such data.
   */
  #backlog: { bytesLeft: number; readonly onMore: () => void } | null = null;
  #unwatch: (() => void) | null = null;

  constructor(path: NetworkPathState) {
    this.#path = path;
  }

  /**
   * Sets whether lost data awaits retransmission. It occupies the send buffer until then, even after a heal.
   */
  setAwaitsRetransmission(awaits: boolean): void {
    if (awaits === this.#awaitsRetransmission) return;
    this.#awaitsRetransmission = awaits;
    this.#onChange();
  }

  /**
   * Returns how many of the written bytes fit into the buffers now.
   * @param onRoom is called when the remaining bytes, if any, may fit.
   */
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
   * Called when the client resumes reading and bytes are waiting. From a frozen or blackholed node it gets
   * only what the kernels had buffered.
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
