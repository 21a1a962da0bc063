/**
 * The atomic slot migrations of a node of Valkey 9: CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS, CANCELSLOTMIGRATIONS and
 * SYNCSLOTS. https://valkey.io/topics/atomic-slot-migration/
 *
 * The source connects to the target, and sends a snapshot of the slots and then each write to them. The target asks it
 * to pause writes, so that none is lost, and then asks for the slots. Once the source grants them, the target claims
 * them with the greatest config epoch. The source resumes writes when it sees that claim.
 */

import type { SlotMigrationsApi } from '../cluster-host.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { MigrationHost, MigrationSession } from './migration-host.js';
import { MigrationPausePoints, type MigrationStatus, NO_MIGRATION } from './pause-points.js';
import { hasSlot, type SlotRange } from './slot-ranges.js';
import { SlotExport } from './valkey-export.js';
import { SlotImport } from './valkey-import.js';
import type { JobOutcome, SlotMigrationJob } from './valkey-job.js';

const NAME_LENGTH = 40;
const DEFAULT_LOG_LENGTH = 1000;

export interface ExportRequest {
  readonly ranges: readonly SlotRange[];
  readonly target: ClusterNode;
}

export class ValkeyMigrations implements SlotMigrationsApi {
  readonly family = 'valkey';
  readonly holds = new MigrationPausePoints();
  readonly #host: MigrationHost;
  /** The jobs, newest first. */
  readonly #jobs: SlotMigrationJob[] = [];
  #lastAckS = 0;

  constructor(host: MigrationHost) {
    this.#host = host;
  }

  get jobs(): readonly SlotMigrationJob[] {
    return this.#jobs;
  }

  get isActive(): boolean {
    return this.#jobs.some((job) => !job.isFinished);
  }

  get isAnyExporting(): boolean {
    return this.#exports.some((job) => !job.isFinished);
  }

  /** The unfinished imports. */
  get imports(): readonly SlotMigrationJob[] {
    return this.#jobs.filter((job) => job.operation === 'IMPORT' && !job.isFinished);
  }

  get isAnyImporting(): boolean {
    return this.imports.length > 0;
  }

  isExporting(slot: number): boolean {
    return this.#exports.some((job) => !job.isFinished && hasSlot(job.ranges, slot));
  }

  isImporting(slot: number): boolean {
    return this.#jobs.some(
      (job) => job.operation === 'IMPORT' && !job.isFinished && hasSlot(job.ranges, slot),
    );
  }

  /** The status of the slot's latest migration, for tests. */
  latestOf(slot: number): MigrationStatus {
    const job = this.#jobs.find(({ ranges }) => hasSlot(ranges, slot));
    if (job === undefined) return NO_MIGRATION;
    const { state, isFinished, message } = job;
    return { state, isFinished, hasMoved: state === 'success', reason: message };
  }

  isGranted(slot: number): boolean {
    const job = this.#exports.find((each) => each.isInProgress && hasSlot(each.ranges, slot));
    return job?.state === 'failover-granted';
  }

  /** CLUSTER MIGRATESLOTS. The log names `requester`. */
  migrate(requests: readonly ExportRequest[], requester: string): void {
    const jobs = requests.map(({ ranges, target }) => {
      const name = this.#host.state.host.random.hex(NAME_LENGTH);
      return new SlotExport(this.#host, this.holds, target, { name, ranges }, () => this.#endPause());
    });
    for (const job of jobs.reverse()) {
      this.#jobs.unshift(job);
      this.#host.log(
        'notice',
        `Slot migration initiated through CLUSTER MIGRATESLOTS command: ${job.description} (user request from '${requester}')`,
      );
      job.start();
    }
  }

  /** CLUSTER CANCELSLOTMIGRATIONS */
  cancelExports(): void {
    for (const job of this.#exports) if (job.isInProgress) job.finish('cancelled');
  }

  /** CLUSTER SYNCSLOTS ESTABLISH. `session` is null if the import comes from a master or a saved file. */
  establish(
    source: ClusterNode | null,
    name: string,
    ranges: readonly SlotRange[],
    session: MigrationSession | null,
  ): void {
    const hide = (): void => this.#host.hide(this.imports.flatMap((job) => job.ranges));
    this.#jobs.unshift(new SlotImport(this.#host, this.holds, source, { name, ranges }, session, hide));
    hide();
  }

  /** Replaces all imports with those of a loaded RDB file, and drops the finished jobs. */
  onLoaded(imports: readonly Pick<SlotMigrationJob, 'name' | 'ranges'>[]): void {
    for (const job of this.imports) job.finish('failed', 'A new RDB is being loaded');
    this.#dropOld(0);
    for (const { name, ranges } of imports) this.establish(null, name, ranges, null);
  }

  /** CLUSTER SYNCSLOTS FINISH, from our master. @returns false when there is no such migration. */
  finish(name: string, outcome: JobOutcome, message: string): boolean {
    const job = this.#jobs.find((each) => each.name === name);
    job?.finish(outcome, message);
    return job !== undefined;
  }

  /** Passes a write to the exports that cover its slot. */
  feed(dbIndex: number, argv: readonly string[], slot: number): void {
    for (const job of this.#exports) job.feed(dbIndex, argv, slot);
  }

  /** FLUSHALL and FLUSHDB fail all running migrations, which are quick to repeat without the data. */
  onFlush(): void {
    for (const job of this.#jobs) if (job.isInProgress) job.finish('failed', 'Data was flushed');
  }

  onOwnershipChanged(): void {
    for (const job of this.#jobs) job.onOwnershipChanged();
  }

  proceed(): void {
    this.#dropOld(this.#host.config['cluster-slot-migration-log-max-len'] ?? DEFAULT_LOG_LENGTH);
    if (!this.isActive) return;
    const nowS = Math.floor(this.#host.nowMs() / 1000);
    const isAckDue = nowS !== this.#lastAckS;
    this.#lastAckS = nowS;
    for (const job of this.#jobs) {
      job.proceed();
      if (isAckDue && (job instanceof SlotExport || job instanceof SlotImport)) job.sendAck();
    }
  }

  shiftTime(byMs: number): void {
    const nowMs = this.#host.nowMs();
    const byS = Math.floor(nowMs / 1000) - Math.floor((nowMs - byMs) / 1000);
    for (const job of this.#jobs) job.shiftTime(byMs, byS);
  }

  get #exports(): SlotExport[] {
    return this.#jobs.filter((job) => job instanceof SlotExport);
  }

  #endPause(): void {
    if (this.#exports.every((job) => job.pausedUntilMs === 0)) this.#host.endPause();
  }

  #dropOld(most: number): void {
    let surplus = this.#jobs.length - most;
    for (let index = this.#jobs.length - 1; index >= 0 && surplus > 0; index--) {
      if (this.#jobs[index]?.isFinished !== true) continue;
      this.#jobs.splice(index, 1);
      surplus--;
    }
  }
}
