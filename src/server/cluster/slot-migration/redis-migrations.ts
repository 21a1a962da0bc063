/**
 * The atomic slot migrations of a node of Redis 8.4 and later: CLUSTER MIGRATION and SYNCSLOTS.
 *
 * The destination connects to the source, which sends a snapshot of the slots and then each write to them. Once the
 * destination lags little, the source pauses writes, so that the destination can catch up completely. The destination
 * then claims the slots with the greatest config epoch. When the source sees that claim, it resumes writes and deletes
 * its keys.
 */

import type { SlotMigrationsApi } from '../cluster-host.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { MigrationHost, MigrationSession } from './migration-host.js';
import { MigrationPausePoints, type MigrationStatus, NO_MIGRATION } from './pause-points.js';
import { ExportTask } from './redis-export.js';
import { ImportTask } from './redis-import.js';
import type { MigrationTask } from './redis-task.js';
import { hasSlot, type SlotRange } from './slot-ranges.js';

const ID_LENGTH = 40;
/** How many finished tasks STATUS reports by default. */
const DEFAULT_MAX_FINISHED = 32;

export class RedisMigrations implements SlotMigrationsApi {
  readonly family = 'redis';
  readonly holds = new MigrationPausePoints();
  readonly #host: MigrationHost;
  /** The tasks, newest first. */
  readonly #tasks: MigrationTask[] = [];
  /** The connections that may send SYNCSLOTS, with the id of the node behind each. */
  readonly #peers = new WeakMap<MigrationSession, string>();

  constructor(host: MigrationHost) {
    this.#host = host;
  }

  get tasks(): readonly MigrationTask[] {
    return this.#tasks;
  }

  /** The unfinished task. A node has at most one. */
  get current(): MigrationTask | undefined {
    return this.#tasks.find((task) => !task.isFinished);
  }

  get isActive(): boolean {
    return this.current !== undefined;
  }

  /** Cancels an import that waits for a retry. @returns false if another task is running. */
  makeWayFor(what: 'import' | 'migration'): boolean {
    if (this.current?.state === 'failed') this.current.cancel(`new ${what} requested`);
    return !this.isActive;
  }

  get isAnyExporting(): boolean {
    return this.#isAny('migrate');
  }

  get isAnyImporting(): boolean {
    return this.#isAny('import');
  }

  isMoving(slot: number): boolean {
    return this.#tasks.some((task) => !task.isFinished && hasSlot(task.what.ranges, slot));
  }

  /** The status of the slot's latest migration, for tests. */
  latestOf(slot: number): MigrationStatus {
    const task = this.#tasks.find(({ what }) => hasSlot(what.ranges, slot));
    if (task === undefined) return NO_MIGRATION;
    const { state, isFinished, lastError } = task;
    return { state, isFinished, hasMoved: state === 'completed', reason: lastError };
  }

  /** Redis grants no slots in advance: config epochs decide, as for any claim. */
  isGranted(): boolean {
    return false;
  }

  /** CLUSTER MIGRATION IMPORT. @returns the id of the task. */
  import(source: ClusterNode, ranges: readonly SlotRange[]): string {
    const { myself, host } = this.#host.state;
    const id = host.random.hex(ID_LENGTH);
    const what = { id, ranges, source: source.id, destination: myself.id };
    const task = new ImportTask(this.#host, this.holds, source, what);
    this.#add(task);
    task.start();
    return id;
  }

  /** CLUSTER MIGRATION CANCEL, for all tasks if `id` is null. @returns the number cancelled. */
  cancel(id: string | null): number {
    const tasks = this.#tasks.filter((task) => !task.isFinished && (id === null || task.what.id === id));
    for (const task of tasks) task.cancel('user request');
    return tasks.length;
  }

  /** CLUSTER SYNCSLOTS CONF: the peer identifies itself. @returns false if it is not part of the cluster. */
  introduce(session: MigrationSession, nodeId: string, shardId: string): boolean {
    const { myself, nodes } = this.#host.state;
    if (nodes.get(nodeId) === undefined || shardId !== myself.shardId) return false;
    this.#peers.set(session, nodeId);
    return true;
  }

  isPeer(session: MigrationSession): boolean {
    return this.#peers.has(session);
  }

  /** CLUSTER SYNCSLOTS SYNC. @returns the function to run after the reply is sent; null if the node is no longer known. */
  export(session: MigrationSession, id: string, ranges: readonly SlotRange[]): (() => void) | null {
    const { myself, nodes } = this.#host.state;
    const destination = nodes.get(this.#peers.get(session) ?? '');
    if (destination === undefined) return null;
    const what = { id, ranges, source: myself.id, destination: destination.id };
    const task = new ExportTask(this.#host, this.holds, destination, what, session, () => this.#endPause());
    this.#add(task);
    return () => task.start();
  }

  feed(dbIndex: number, argv: readonly string[], slot: number): void {
    for (const task of this.#tasks) if (task instanceof ExportTask) task.feed(dbIndex, argv, slot);
  }

  onFlush(dbIndex: number | null): void {
    this.current?.cancel(dbIndex === null ? 'flushall' : 'flushdb');
  }

  onPause(cause: 'client pause requested' | 'manual failover'): void {
    this.current?.cancel(cause);
  }

  onOwnershipChanged(): void {
    for (const task of this.#tasks) task.onOwnershipChanged();
  }

  proceed(): void {
    for (const task of this.#tasks) task.proceed();
  }

  shiftTime(byMs: number): void {
    for (const task of this.#tasks) task.shiftTime(byMs);
  }

  infoLines(): readonly string[] {
    const active = this.#tasks.filter((task) => !task.isFinished).length;
    return [
      `cluster_slot_migration_active_tasks:${active}`,
      // This implementation deletes migrated keys at once, so the trim counters stay 0.
      'cluster_slot_migration_active_trim_running:0',
      'cluster_slot_migration_active_trim_current_job_keys:0',
      'cluster_slot_migration_active_trim_current_job_trimmed:0',
      'cluster_slot_migration_stats_active_trim_started:0',
      'cluster_slot_migration_stats_active_trim_completed:0',
      'cluster_slot_migration_stats_active_trim_cancelled:0',
    ];
  }

  #isAny(operation: MigrationTask['operation']): boolean {
    return this.#tasks.some((task) => task.operation === operation && !task.isFinished);
  }

  #add(task: MigrationTask): void {
    this.#tasks.unshift(task);
    const finished = this.#tasks.filter((each) => each.isFinished);
    const kept = this.#host.config['cluster-slot-migration-max-archived-tasks'] ?? DEFAULT_MAX_FINISHED;
    for (const old of finished.slice(kept)) this.#tasks.splice(this.#tasks.indexOf(old), 1);
  }

  #endPause(): void {
    if (!this.#tasks.some((task) => task instanceof ExportTask && task.isPausing)) this.#host.endPause();
  }
}
