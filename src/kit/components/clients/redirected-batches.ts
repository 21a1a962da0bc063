/** Remembers whether the latest MOVED has hit a MULTI or a pipeline, to explain a failed test. */

import { LIBRARIES } from '../../../runtime/libraries.js';
import type { Session } from '../../../server/commands/session.js';
import type { TestNode } from '../nodes/test-node.js';
import { selectConnections } from './connections.js';

/** A MULTI or pipeline in which a command got MOVED. */
export interface RedirectedBatch {
  /** The node that has sent the MOVED. */
  readonly node: TestNode;
  /** The text of the MOVED. */
  readonly reply: string;
  readonly isTransaction: boolean;
  /** Whether the sender was connected like a cluster client of node-redis. */
  readonly isOnEveryMaster: boolean;
  /** Whether a client has asked the node for the slot map since. */
  hasReloadedSlotMap(): boolean;
}

export class RedirectedBatches {
  /** Null if the latest MOVED was the reply to a single command or to ioredis, or if there was none. */
  latest: RedirectedBatch | null = null;
  readonly #masters: () => readonly TestNode[];
  /** The connection of the latest command, and the number of the socket read that brought it. */
  #sender: Session | undefined;
  #read: number | undefined;
  /** Whether the latest command arrived together with the one before it. */
  #isPipelined = false;

  constructor(masters: () => readonly TestNode[]) {
    this.#masters = masters;
  }

  onCommand(session: Session): void {
    this.#isPipelined = session === this.#sender && session.reads === this.#read;
    this.#sender = session;
    this.#read = session.reads;
  }

  onMoved(node: TestNode, session: Session, reply: string): void {
    const isTransaction = session.transaction !== null;
    const isBatch = isTransaction || (this.#isPipelined && session === this.#sender);
    // ioredis never sends a batch across masters. It gets MOVED when it tries other nodes during an outage.
    if (!isBatch || LIBRARIES.ioredis.libName.test(session.libName)) {
      this.latest = null;
      return;
    }
    // node-redis 6 reloads its slot map from the node that has redirected it. Versions 4 and 5 do not, and
    // are recognised by their connections, which may be closed by the time that the test fails.
    const slotMaps = node.counters.commands('CLUSTER SLOTS');
    this.latest = {
      node,
      reply,
      isTransaction,
      isOnEveryMaster: this.#isNodeRedisOnEveryMaster(node, session),
      hasReloadedSlotMap: () => node.counters.commands('CLUSTER SLOTS') > slotMaps,
    };
  }

  /**
   * A cluster client of node-redis opens one connection to each master. If `node` has more than another
   * master, the session may belong to a client for a single server.
   */
  #isNodeRedisOnEveryMaster(node: TestNode, { libName }: Session): boolean {
    if (node.role !== 'master' || !LIBRARIES['@redis/client'].libName.test(libName)) return false;
    const countAt = (master: TestNode): number =>
      selectConnections([master], {}).filter(({ session }) => session.libName === libName).length;
    const own = countAt(node);
    return this.#masters().every((master) => master.slots.length === 0 || countAt(master) >= own);
  }
}
