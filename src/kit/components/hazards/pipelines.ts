/** Finds pipelines that ioredis refuses on a cluster. Separate commands that arrive together look the same, so this is advice. */

import type { ClusterHazard } from '../../../api/types/hazards.js';
import type { Session } from '../../../server/commands/session.js';
import { slotOfKey } from '../../../server/keyspace/slot-of-key.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { exampleKeyText } from './hazard-tally.js';

/**
 * Matches the client libraries that refuse a pipeline across masters; others split it by node. The empty name
 * matches too, because libraries report no name before Redis 7.2.
 */
const REFUSING_LIBRARY = /^(?:$|ioredis|iovalkey)/;
const REMEDY =
  'Advice: these commands arrived together. If they are an ioredis pipeline(), it throws on a cluster when its keys are on several masters. Send them with Promise.all() and enableAutoPipelining.';

export class PipelineHazards {
  /**
   * The first key of the chunk of commands that each connection has sent together. Null once the chunk has
   * been reported.
   */
  readonly #firstKeys = new Map<Session, ByteString | null>();

  /**
   * Records a command's key. It returns a hazard if commands that arrived together span slots, once per
   * pipeline.
   */
  add(session: Session, command: string, key: ByteString): ClusterHazard | null {
    if (!REFUSING_LIBRARY.test(session.libName)) return null;
    const first = this.#firstKeys.get(session);
    if (first === undefined) {
      // A node runs all commands of a chunk synchronously.
      if (this.#firstKeys.size === 0) void Promise.resolve().then(() => this.#firstKeys.clear());
      this.#firstKeys.set(session, key);
    }
    if (first == null || slotOfKey(first) === slotOfKey(key)) return null;
    this.#firstKeys.set(session, null);
    const keys = [first, key].map(exampleKeyText);
    return { kind: 'pipeline', command, count: 1, keys, remedy: REMEDY, advice: true };
  }
}
