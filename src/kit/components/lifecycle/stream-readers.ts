/**
 * Tracks the position of each client that reads a stream with XREAD BLOCK. A reader is assumed to outlive
 * tests only once it has read or waited outside a test. An open connection is not enough evidence, because a
 * test may send a single XREAD on a connection that all tests share.
 */
import { warn } from '../../../runtime/warning.js';
import type { Session } from '../../../server/commands/session.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { MIN_STREAM_ID, millisecondsOf, type StreamId } from '../../../server/structures/stream-id.js';
import type { DeploymentState } from '../deployment-state.js';

/**
 * The most readers that are tracked, which bounds the memory for a client that reads ever new streams. The
 * least recent reader is dropped.
 */
const MAX_READERS = 1000;

interface Reader {
  readonly key: ByteString;
  /**
   * Identifies the reader's connection; null after a node has closed it. The next new connection that reads
   * the stream is then assumed to be this reader, reconnected.
   */
  connection: string | null;
  /** The reader gets only the entries after this id. */
  position: StreamId;
  isKept: boolean;
}

export class StreamReaders {
  readonly #kit: DeploymentState;
  /** The readers by connection and key, the least recent first. */
  readonly #readers = new Map<string, Reader>();
  #phase: 'start' | 'reset' | 'test' = 'start';
  /** The latest date of any read, which a rewind does not lower. */
  #latestMs = 0;
  /**
   * The state of the warning about too many readers. `exceeded` means that a reader has been dropped because
   * of MAX_READERS, and no warning has said so yet.
   */
  #limit: 'respected' | 'exceeded' | 'reported' = 'respected';

  constructor(kit: DeploymentState) {
    this.#kit = kit;
  }

  onRead(key: ByteString, session: Session, position: StreamId, nowMs: number): void {
    const connection = connectionOf(session);
    const name = `${connection} ${key}`;
    const earlier = this.#readers.get(name) ?? this.#takeDisconnected(key);
    this.#latestMs = Math.max(this.#latestMs, nowMs);
    this.#readers.delete(name);
    this.#readers.set(name, {
      key,
      connection,
      // Ignore the reader's position if its id is in the future: such a reader misses entries on a real
      // server too.
      position: millisecondsOf(position) <= this.#latestMs ? position : MIN_STREAM_ID,
      isKept: earlier?.isKept === true || !this.#isInTest,
    });
    if (this.#readers.size <= MAX_READERS) return;
    const [oldest = name] = this.#readers.keys();
    this.#readers.delete(oldest);
    if (this.#limit === 'respected') this.#limit = 'exceeded';
  }

  /** Warns once if a reader has been dropped. Call it when the next test depends on the readers' positions. */
  reportLimit(): void {
    if (this.#limit !== 'exceeded') return;
    this.#limit = 'reported';
    warn(
      `With startTime, the positions of at most ${MAX_READERS} stream readers are kept between tests, and this file has more. Each stream that a connection reads with XREAD BLOCK counts as one. A reader that outlives its test can miss the next test's entries. Start the readers in each test, or leave out startTime.`,
    );
  }

  onClosed(session: Session): void {
    const connection = connectionOf(session);
    for (const [name, reader] of this.#readers) {
      if (reader.connection !== connection) continue;
      if (reader.isKept && !session.isClosedByClient) reader.connection = null;
      else this.#readers.delete(name);
    }
  }

  /** Marks the stream readers that are still blocked at the end of a test as outliving it. */
  endTest(): void {
    this.#phase = 'reset';
    if (this.#readers.size === 0) return;
    const running = this.#kit.members.filter(({ isRunning }) => isRunning);
    for (const { session, wait } of running.flatMap(
      ({ backendNode }) => backendNode.node.blockedOnKeys.waiters,
    ))
      for (const key of wait.keys) {
        const reader = this.#readers.get(`${connectionOf(session)} ${key}`);
        if (reader !== undefined) reader.isKept = true;
      }
  }

  /** Marks the start of a test, and returns the readers that are kept between tests. */
  beginTest(): Pick<Reader, 'key' | 'position'>[] {
    this.#phase = 'test';
    return [...this.#readers.values()].filter(({ isKept }) => isKept);
  }

  get #isInTest(): boolean {
    const { owners, endedTests } = this.#kit.calls;
    // With a runner that does not report its tests, a test lasts from one reset to the next.
    return owners.size > 0 ? this.#phase !== 'reset' : this.#phase === 'test' && endedTests === 0;
  }

  #takeDisconnected(key: ByteString): Reader | undefined {
    for (const [name, reader] of this.#readers) {
      if (reader.key !== key || reader.connection !== null) continue;
      this.#readers.delete(name);
      return reader;
    }
    return undefined;
  }
}

/** Identifies a connection by its addresses, because a reset can give it a new Session object. */
function connectionOf({ address, localAddress }: Session): string {
  return `${address}>${localAddress}`;
}
