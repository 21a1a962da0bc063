/**
 * A reader that outlives a test asks for the entries after the last id that it has seen. After a rewind, XADD would generate lower ids
 * than that. So a stream continues from the last id that was generated under its name, as one that was trimmed does.
 * A stream without a reader follows the clock, because retention by MINID compares its ids with the date.
 */

import type { GeneratedStreamIds } from '../../../server/commands/context.js';
import type { Session } from '../../../server/commands/session.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { millisecondsOf, type StreamId } from '../../../server/structures/stream-id.js';

export class StreamIds implements GeneratedStreamIds {
  readonly #ofEarlierTests = new Map<ByteString, StreamId>();
  /** Null for nodes that no hook resets, where it would only grow. */
  #ofThisTest: Map<ByteString, StreamId> | null = null;
  readonly #readKeys = new Set<ByteString>();

  onRead(key: ByteString, session: Session): void {
    // node.command() is how a test inspects a stream, and its connection ends with the test.
    const isOfClient = session.isIntercepted || session.kind === 'script';
    if (isOfClient && this.#ofThisTest !== null) this.#readKeys.add(key);
  }

  raise(key: ByteString, id: StreamId, nowMs: number): StreamId {
    const earlier = this.#ofEarlierTests.get(key);
    const raised = earlier === undefined || id > earlier ? id : earlier + 1n;
    // An id that follows an explicit one from the future does not come from the clock, so a rewind is not what takes it back.
    const latestMs = Math.max(nowMs, Number(millisecondsOf(earlier ?? 0n)));
    if (millisecondsOf(raised) <= latestMs) this.#ofThisTest?.set(key, raised);
    return raised;
  }

  /** @param keepsRising some client has outlived the last test. */
  beginTest(keepsRising: boolean, isInHook: boolean): void {
    const earlier = this.#ofEarlierTests;
    for (const [key, id] of this.#ofThisTest ?? []) if (this.#readKeys.has(key)) earlier.set(key, id);
    if (!keepsRising) {
      this.#readKeys.clear();
      earlier.clear();
    }
    if (isInHook || this.#ofThisTest !== null) this.#ofThisTest = new Map();
  }
}
