/**
 * Tracks a node's data from one load to the next: which writes it contains, and which would be lost with it.
 */

import type { Node } from '../../../../server/node/node.js';
import type { TestNode } from '../../nodes/test-node.js';
import type { NodeContents } from './contents.js';
import type { ScriptStep } from './recorded-write.js';
import { NO_WRITES, unionOfWrites, type WriteSet, writesUpToOffset } from './write-set.js';

/** The record of a replica (`by`) that was promoted in place of its master (`of`). */
export interface Promotion {
  readonly by: TestNode;
  readonly of: TestNode;
  readonly atMs: number;
  /** The sequence number of the last write before the promotion. */
  readonly sequence: number;
}

export class TrackedDataset {
  /** The server that holds this dataset. After a kill, it still has what the process had in memory. */
  readonly run: Node;
  /**
   * The writes that the node's data already contained at its start, from a file or from its master. Their
   * offsets may belong to another replication stream.
   */
  readonly origin: WriteSet;
  /**
   * Whether clients use this dataset as a master, so that every write in it counts as lost if it disappears.
   */
  leads: boolean;
  /**
   * The writes that need no further check for loss: a new master has them, or they were checked at its
   * promotion.
   */
  settled: WriteSet = NO_WRITES;
  /** The master that this dataset's node replicates, or last replicated. */
  master: TestNode | null = null;
  /** The dataset's keys, captured just before a full resynchronization flushed them. */
  flushed: NodeContents | undefined;
  /**
   * The data that this master had before each recent restart that lost data. It is kept to detect lost
   * deletions: a DEL from before the restart is lost only if a replica later brings the key back.
   */
  forgotten: readonly TrackedDataset[] = [];
  /** Identifies the series of writes executed on this dataset, and holds the position of the latest one. */
  readonly line = { offset: 0, sequence: 0 };
  /** The writes of the script that is running. */
  readonly steps: ScriptStep[] = [];
  #received: WriteSet;
  #source: TrackedDataset | null = null;
  /** The writes in the AOF; null while the AOF is on and has all of them. */
  #logged: WriteSet | null;

  /** @param logged the writes in the AOF on the node's disk. */
  constructor(run: Node, origin: WriteSet, logged: WriteSet) {
    this.run = run;
    this.origin = origin;
    this.leads = !run.isReplica;
    this.#received = origin;
    this.#logged = logged;
  }

  get content(): WriteSet {
    const streamed =
      this.#source === null
        ? NO_WRITES
        : writesUpToOffset(this.#source.content, this.run.replication.streamOffset);
    return unionOfWrites(this.#received, streamed, this.own);
  }

  /** The writes that clients executed directly on this dataset, without replicated or loaded ones. */
  get own(): WriteSet {
    return new Map([[this.line, { ...this.line }]]);
  }

  /** The writes that a restart would load from the AOF. */
  get logged(): WriteSet {
    this.watchAof();
    return this.#logged ?? this.content;
  }

  /**
   * Updates the record of which writes the AOF has. Call it before each change: the AOF may have been
   * switched on or off since the last one.
   */
  watchAof(): void {
    if (this.run.persistence.aof.state === 'on') this.#logged = null;
    else this.#logged ??= this.content;
  }

  /**
   * Sets the dataset whose replication stream this one receives from now on; null if there is no known one.
   */
  follow(source: TrackedDataset | null): void {
    this.#received = this.content;
    this.#source = source === null || source.#isFedBy(this) ? null : source;
  }

  #isFedBy(other: TrackedDataset): boolean {
    if (this === other) return true;
    return this.#source === null ? false : this.#source.#isFedBy(other);
  }
}
