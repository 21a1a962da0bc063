/**
 * The base class for both ends of a slot migration in Valkey 9 (slotMigrationJob of cluster_migrateslots.c).
 */
import type { ClusterNode } from '../membership/cluster-node.js';
import type { MigrationHost } from './migration-host.js';
import type { MigrationPausePoints } from './pause-points.js';
import { formatSlotRanges, type SlotRange } from './slot-ranges.js';

export type JobOutcome = 'success' | 'failed' | 'cancelled';

export type ExportState =
  | 'connecting'
  | 'sending-auth-command'
  | 'reading-auth-response'
  | 'sending-establish-command'
  | 'reading-establish-response'
  | 'waiting-to-snapshot'
  | 'snapshotting'
  | 'replicating'
  | 'waiting-to-pause'
  | 'failover-paused'
  | 'failover-granted';

export type ImportState =
  | 'waiting-for-ack'
  | 'receiving-snapshot'
  | 'waiting-for-paused'
  | 'failover-requested'
  | 'failover-granted'
  | 'cleaning-up'
  | 'occurring-on-primary';

export type JobState = ExportState | ImportState | JobOutcome;

export interface JobSourceAndTarget {
  readonly source: string;
  readonly target: string;
}

const OUTCOMES: ReadonlySet<string> = new Set<JobOutcome>(['success', 'failed', 'cancelled']);

export abstract class SlotMigrationJob {
  abstract readonly operation: 'EXPORT' | 'IMPORT';
  readonly name: string;
  readonly ranges: readonly SlotRange[];
  /**
   * The ids of the source and the target; null for an import that this node follows as a replica, or has loaded from a
   * file.
   */
  nodes: JobSourceAndTarget | null;
  /** The job's timestamps, in Unix seconds. */
  createdAtS: number;
  updatedAtS: number;
  acknowledgedAtS: number;
  message = '';
  state: JobState;
  protected readonly host: MigrationHost;
  protected readonly holds: MigrationPausePoints;
  readonly #other: ClusterNode | null;

  constructor(
    host: MigrationHost,
    holds: MigrationPausePoints,
    what: { readonly name: string; readonly ranges: readonly SlotRange[]; readonly state: JobState },
    nodes: JobSourceAndTarget | null,
    other: ClusterNode | null,
  ) {
    this.host = host;
    this.holds = holds;
    this.name = what.name;
    this.ranges = what.ranges;
    this.state = what.state;
    this.nodes = nodes;
    this.#other = other;
    this.createdAtS = this.nowS;
    this.updatedAtS = this.createdAtS;
    this.acknowledgedAtS = this.createdAtS;
  }

  /** Whether the job has ended, and is only kept for CLUSTER GETSLOTMIGRATIONS. */
  get isFinished(): boolean {
    return OUTCOMES.has(this.state);
  }

  /** Whether this migration can still move its slots. */
  get isInProgress(): boolean {
    return !this.isFinished && this.state !== 'cleaning-up';
  }

  /** The job as log lines describe it. */
  get description(): string {
    const kind = this.operation === 'EXPORT' ? 'target_node' : 'source_node';
    const name = this.#other?.nodename ?? '';
    const human = name === '' ? '' : `, ${kind}_human_name: ${name}`;
    return `{name: ${this.name}, operation: ${this.operation.toLowerCase()}, ${kind}_id: ${this.#other?.id ?? 'unknown'}${human}, slots: ${formatSlotRanges(this.ranges)}}`;
  }

  /** Advances the job. The cron calls it, and beforeSleep() on request. */
  abstract proceed(): void;
  abstract onOwnershipChanged(): void;
  /** Ends the job, and releases its connection and any write pause. A failed import may first clean up. */
  abstract finish(outcome: JobOutcome, message?: string): void;

  /** @param byS the same shift, for the timestamps that are in whole seconds. */
  shiftTime(_byMs: number, byS: number): void {
    this.createdAtS += byS;
    this.updatedAtS += byS;
    this.acknowledgedAtS += byS;
  }

  protected get nowS(): number {
    return Math.floor(this.host.nowMs() / 1000);
  }

  protected enter(state: JobState): void {
    const { host } = this;
    host.log('notice', `Slot migration ${this.description} state transition: ${this.state} -> ${state}`);
    this.updatedAtS = this.nowS;
    this.state = state;
    host.state.host.emit({
      kind: 'slot-migration',
      name: this.name,
      operation: this.operation === 'EXPORT' ? 'export' : 'import',
      slots: formatSlotRanges(this.ranges),
      state,
      message: this.message,
    });
    if (this.isFinished) this.holds.forget(this);
    else this.holds.onState(this, state);
  }

  protected logOutcome(): void {
    this.host.log(
      this.state === 'failed' ? 'warning' : 'notice',
      `Slot migration ${this.description} finished. State: ${this.state}, Message: ${this.message}`,
    );
  }
}
