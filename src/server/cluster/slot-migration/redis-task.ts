/**
 * The base class for both ends of an atomic slot migration in Redis 8.4 and later: a "task" of CLUSTER MIGRATION
 * STATUS. https://redis.io/docs/latest/commands/cluster-migration/
 */
import { encodeRequest } from '../../resp/request-encoder.js';
import type { Argv, MigrationHost } from './migration-host.js';
import type { MigrationPausePoints } from './pause-points.js';
import { formatSlotRanges, type SlotRange } from './slot-ranges.js';

export type TaskState =
  // States of the destination
  | 'connecting'
  | 'auth-reply'
  | 'handshake-reply'
  | 'syncslots-reply'
  | 'accumulate-buffer'
  | 'wait-stream-eof'
  | 'takeover'
  // States of the source
  | 'send-bulk-and-stream'
  | 'send-stream'
  | 'handoff'
  | 'stream-eof'
  // Outcomes on both sides
  | 'completed'
  | 'failed'
  | 'canceled';

const OUTCOMES: ReadonlySet<TaskState> = new Set(['completed', 'failed', 'canceled']);

const CHANNEL_STATES: Partial<Record<TaskState, string>> = {
  'accumulate-buffer': 'rdbchannel-transfer',
  'send-bulk-and-stream': 'rdbchannel-transfer',
  'wait-stream-eof': 'completed',
  takeover: 'completed',
  'send-stream': 'completed',
  handoff: 'completed',
  'stream-eof': 'completed',
};

export interface MigrationTaskSpec {
  readonly id: string;
  readonly ranges: readonly SlotRange[];
  /** The node ids of the source and the destination. */
  readonly source: string;
  readonly destination: string;
}

export abstract class MigrationTask {
  abstract readonly operation: 'import' | 'migrate';
  what: MigrationTaskSpec;
  createdAtMs: number;
  startedAtMs: number;
  /** When the task ended; -1 until then. */
  endedAtMs = -1;
  state: TaskState;
  lastError = '';
  retries = 0;
  /** How long this task paused writes; 0 until it ends. */
  writePauseMs = 0;
  protected readonly host: MigrationHost;
  protected readonly holds: MigrationPausePoints;

  constructor(host: MigrationHost, holds: MigrationPausePoints, what: MigrationTaskSpec, state: TaskState) {
    this.host = host;
    this.holds = holds;
    this.what = what;
    this.state = state;
    this.createdAtMs = host.nowMs();
    this.startedAtMs = this.createdAtMs;
  }

  /** Whether the task is over. A failed import is not, because it is retried. */
  get isFinished(): boolean {
    return OUTCOMES.has(this.state) && !(this.state === 'failed' && this.operation === 'import');
  }

  abstract proceed(): void;
  abstract onOwnershipChanged(): void;
  /** Fails the task. CLUSTER MIGRATION STATUS shows `reason`. */
  abstract fail(reason: string): void;
  abstract cancel(cause: string): void;

  shiftTime(byMs: number): void {
    this.createdAtMs += byMs;
    this.startedAtMs += byMs;
    if (this.endedAtMs !== -1) this.endedAtMs += byMs;
  }

  /**
   * Sets the last error. As in Redis, it includes the state of the RDB channel, a second connection for the snapshot.
   */
  protected setError(reason: string): void {
    this.lastError = `${reason} (state: ${this.state}, rdb_channel_state: ${CHANNEL_STATES[this.state] ?? 'none'})`;
  }

  protected enter(state: TaskState): void {
    this.state = state;
    if (this.isFinished) this.endedAtMs = this.host.nowMs();
    this.host.state.host.emit({
      kind: 'slot-migration',
      name: this.what.id,
      operation: this.operation === 'migrate' ? 'export' : 'import',
      slots: formatSlotRanges(this.what.ranges),
      state,
      message: this.lastError,
    });
    if (OUTCOMES.has(state)) this.holds.forget(this);
    else this.holds.onState(this, state);
  }

  /** Runs the next step, unless the task has ended or failed. If a test has paused the task, the step waits. */
  protected step(run: () => void): void {
    this.holds.step(this, () => {
      if (!OUTCOMES.has(this.state)) run();
    });
  }

  protected log(text: string): void {
    const name = this.operation === 'import' ? 'Import' : 'Migrate';
    this.host.log('notice', `${name} task ${this.what.id} ${text}`);
  }
}

export function encodeSyncSlots(...words: readonly string[]): string {
  return encodeRequest(['CLUSTER', 'SYNCSLOTS', ...words]);
}

/** The word after CLUSTER SYNCSLOTS in lowercase; null for any other command. */
export function syncSlotsSubcommandOf(argv: Argv): string | null {
  const isSync = argv[0]?.toLowerCase() === 'cluster' && argv[1]?.toLowerCase() === 'syncslots';
  return isSync ? (argv[2]?.toLowerCase() ?? '') : null;
}
