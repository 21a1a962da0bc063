/**
 * Keeps the ids that XADD generates rising across resets. A reader that outlives a test asks for the entries
 * after the last id that it has seen, and an emptied stream could generate that id again, or a lower one.
 * A stream without a reader follows the clock, because retention by MINID compares its ids with the date.
 */

import type { GeneratedStreamIds } from '../../../server/commands/context.js';
import type { Session } from '../../../server/commands/session.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { millisecondsOf, type StreamId } from '../../../server/structures/stream-id.js';
import type { DeploymentState } from '../deployment-state.js';
import { StreamReaders } from './stream-readers.js';

/**
 * For which streams XADD's ids keep increasing across a reset: all that a client has read, only those with an
 * XREAD loop that outlives the test, or none.
 */
export type MonotonicIdMode = 'read' | 'followed' | 'none';

export class MonotonicStreamIds implements GeneratedStreamIds {
  readonly readers: StreamReaders;
  /** For each stream's key, the id from earlier tests that XADD's new ids must exceed. */
  readonly #ofEarlierTests = new Map<ByteString, StreamId>();
  /** The last id that XADD has generated in this test, by key. */
  readonly #ofThisTest = new Map<ByteString, StreamId>();
  readonly #readKeys = new Set<ByteString>();

  constructor(kit: DeploymentState) {
    this.readers = new StreamReaders(kit);
  }

  onRead(key: ByteString, session: Session): void {
    // node.command() is how a test inspects a stream, and its connection ends with the test.
    const isOfClient = session.isIntercepted || session.kind === 'script';
    if (isOfClient) this.#readKeys.add(key);
  }

  onBlockingRead(key: ByteString, session: Session, position: StreamId, nowMs: number): void {
    if (session.isIntercepted) this.readers.onRead(key, session, position, nowMs);
  }

  raise(key: ByteString, id: StreamId, nowMs: number): StreamId {
    const earlier = this.#ofEarlierTests.get(key);
    const raised = earlier === undefined || id > earlier ? id : earlier + 1n;
    // Remember the id for the next test only if it came from the clock. An id can also lie in the future
    // because an earlier XADD gave an explicit id, and the next test need not exceed that.
    const latestMs = Math.max(nowMs, Number(millisecondsOf(earlier ?? 0n)));
    if (millisecondsOf(raised) <= latestMs) this.#ofThisTest.set(key, raised);
    return raised;
  }

  /** Decides which ids the next test's entries must exceed. Call it at the end of a reset. */
  beginTest(rising: MonotonicIdMode): void {
    const earlier = this.#ofEarlierTests;
    for (const [key, id] of this.#ofThisTest) if (this.#readKeys.has(key)) earlier.set(key, id);
    if (rising !== 'read') {
      this.#readKeys.clear();
      earlier.clear();
    }
    if (rising === 'followed') this.readers.reportLimit();
    for (const { key, position } of this.readers.beginTest())
      if (rising !== 'none' && position > (earlier.get(key) ?? 0n)) earlier.set(key, position);
    this.#ofThisTest.clear();
  }
}
