/**
 * A reader that outlives a test asks for the entries after the last id that it has seen. After a rewind, XADD would generate lower ids
 * than that. So a stream continues from the last id that was generated under its name, as one that was trimmed does.
 */

import { realNowMs } from '../../../runtime/natives.js';
import type { GeneratedStreamIds } from '../../../server/commands/context.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { millisecondsOf, type StreamId } from '../../../server/structures/stream-id.js';

export class StreamIds implements GeneratedStreamIds {
  readonly #ofEarlierTests = new Map<ByteString, StreamId>();
  /** Null for nodes that no hook resets, where it would only grow. */
  #ofThisTest: Map<ByteString, StreamId> | null = null;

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
    for (const [key, id] of this.#ofThisTest ?? []) earlier.set(key, id);
    const presentMs = Math.floor(realNowMs());
    for (const [key, id] of earlier) if (!keepsRising || millisecondsOf(id) < presentMs) earlier.delete(key);
    if (isInHook || this.#ofThisTest !== null) this.#ofThisTest = new Map();
  }
}
