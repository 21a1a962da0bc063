/** The source's side of a Redis slot migration. redis-migrations.ts describes the steps. */
import { lengthOfPieces } from '../../resp/pieces.js';
import { requestPieces } from '../../resp/request-encoder.js';
import { shiftTimestamp } from '../../time/seconds.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { Argv, MigrationCommandReceiver, MigrationHost, MigrationSession } from './migration-host.js';
import type { MigrationPausePoints } from './pause-points.js';
import {
  encodeSyncSlots,
  MigrationTask,
  type MigrationTaskSpec,
  syncSlotsSubcommandOf,
} from './redis-task.js';
import { formatSlotRanges, hasSlot, slotsInRanges } from './slot-ranges.js';

const DEFAULT_MAX_LAG = 1024 * 1024;
const DEFAULT_PAUSE_MS = 10_000;

export class ExportTask extends MigrationTask implements MigrationCommandReceiver {
  readonly operation = 'migrate';
  readonly #destination: ClusterNode;
  readonly #session: MigrationSession;
  readonly #onPauseEnded: () => void;
  #selectedDb = 0;
  #snapshotEndsAtMs = 0;
  /** The snapshot's commands and later writes, which wait until the snapshot ends. */
  #pending: Argv[] = [];
  /** The number of commands sent. `#sizes` has the size of each, from which the lag is computed. */
  #offset = 0;
  readonly #sizes: number[] = [];
  #acknowledged = 0;
  #pausedAtMs = 0;
  /** Since when the destination has been silent. It sends ACKs regularly once it has the snapshot. */
  #silentSinceMs = 0;

  constructor(
    host: MigrationHost,
    holds: MigrationPausePoints,
    destination: ClusterNode,
    what: MigrationTaskSpec,
    session: MigrationSession,
    onPauseEnded: () => void,
  ) {
    super(host, holds, what, 'send-bulk-and-stream');
    this.#destination = destination;
    this.#session = session;
    this.#onPauseEnded = onPauseEnded;
    session.migration = this;
  }

  get isPausing(): boolean {
    return this.#pausedAtMs !== 0;
  }

  start(): void {
    const { host } = this;
    const keys = host.countKeys(this.what.ranges);
    this.log(`started for slots: ${formatSlotRanges(this.what.ranges)} (keys at start: ${keys})`);
    this.#snapshotEndsAtMs = host.nowMs() + host.saveTimeMs(keys);
    // The snapshot is taken now, as a forked child would see the keys.
    for (const argv of host.snapshot(this.what.ranges)) {
      if (argv[0] === 'SELECT') this.#selectedDb = Number(argv[1]);
      this.#pending.push(argv);
    }
    this.enter('send-bulk-and-stream');
    this.step(() => this.#endSnapshot());
  }

  override shiftTime(byMs: number): void {
    super.shiftTime(byMs);
    this.#snapshotEndsAtMs = shiftTimestamp(this.#snapshotEndsAtMs, byMs);
    this.#pausedAtMs = shiftTimestamp(this.#pausedAtMs, byMs);
    this.#silentSinceMs = shiftTimestamp(this.#silentSinceMs, byMs);
  }

  proceed(): void {
    if (this.isFinished) return;
    if (this.state === 'send-bulk-and-stream') this.step(() => this.#endSnapshot());
    const longestMs = this.host.config['cluster-slot-migration-write-pause-timeout'] ?? DEFAULT_PAUSE_MS;
    if (this.isPausing && this.host.nowMs() - this.#pausedAtMs >= longestMs)
      this.fail('Server paused timeout');
    // A migration that a test has paused at either end must not time out.
    if (!this.holds.isEmpty) this.#silentSinceMs = this.host.nowMs();
    const silentMs = this.host.nowMs() - this.#silentSinceMs;
    if (this.state === 'send-stream' && silentMs > this.host.config['repl-timeout'] * 1000)
      this.fail('Main channel - Connection timeout');
  }

  feed(dbIndex: number, argv: Argv, slot: number): void {
    if (this.isFinished || !hasSlot(this.what.ranges, slot)) return;
    if (dbIndex !== this.#selectedDb) {
      this.#selectedDb = dbIndex;
      this.#send(['SELECT', String(dbIndex)]);
    }
    this.#send(argv);
  }

  receive(argv: Argv): void {
    if (syncSlotsSubcommandOf(argv) !== 'ack') return;
    this.#silentSinceMs = this.host.nowMs();
    this.#acknowledged = Number(argv[4] ?? 0);
    if (this.state === 'send-stream') this.step(() => this.#prepareHandoff());
    else if (this.state === 'handoff') this.step(() => this.#endStream());
  }

  onClosed(): void {
    // The destination may have taken over, so writes stay paused until it announces that or the pause times out.
    if (this.state === 'stream-eof') return;
    this.fail(
      this.state === 'send-bulk-and-stream'
        ? 'Main and RDB channel clients are disconnected.'
        : 'Main channel - Connection is closed',
    );
  }

  onOwnershipChanged(): void {
    if (this.isFinished) return;
    const { myself, slots } = this.host.state;
    const owners = new Set<ClusterNode | null>();
    for (const slot of slotsInRanges(this.what.ranges)) owners.add(slots.ownerOf(slot));
    const [owner] = owners;
    if (owners.size === 1 && owner === myself && myself.isMaster) return;
    if (owners.size === 1 && owner === this.#destination) {
      this.log(`completed for slots: ${formatSlotRanges(this.what.ranges)}`);
      this.#end();
      if (myself.isMaster) this.host.trim(this.what.ranges);
      this.enter('completed');
      return;
    }
    this.cancel('slots configuration updated');
  }

  fail(reason: string): void {
    if (this.isFinished) return;
    this.setError(reason);
    this.log(`failed: ${this.lastError}`);
    this.#end();
    this.enter('failed');
  }

  cancel(cause: string): void {
    if (this.isFinished) return;
    this.setError(`Cancelled due to ${cause}`);
    this.#end();
    this.enter('canceled');
  }

  #end(): void {
    if (this.isPausing) this.writePauseMs = this.host.nowMs() - this.#pausedAtMs;
    this.#pausedAtMs = 0;
    this.#onPauseEnded();
    this.#pending = [];
    if (this.#session.migration !== this) return;
    this.#session.migration = null;
    this.#session.close('slot migration');
  }

  #endSnapshot(): void {
    if (this.state !== 'send-bulk-and-stream' || this.host.nowMs() < this.#snapshotEndsAtMs) return;
    const pending = this.#pending;
    this.#pending = [];
    this.#silentSinceMs = this.host.nowMs();
    this.enter('send-stream');
    for (const argv of pending) this.#send(argv);
    this.#session.sendRaw(encodeSyncSlots('SNAPSHOT-EOF'));
  }

  #send(argv: Argv): void {
    if (this.state === 'send-bulk-and-stream') {
      this.#pending.push(argv);
      return;
    }
    this.#offset++;
    const pieces = requestPieces(argv);
    this.#sizes.push(lengthOfPieces(pieces));
    for (const piece of pieces) this.#session.sendRaw(piece);
  }

  /** Bytes that the destination has not acknowledged yet. */
  get #lag(): number {
    const open = this.#offset - this.#acknowledged;
    return open === 0 ? 0 : this.#sizes.slice(-open).reduce((sum, size) => sum + size, 0);
  }

  #prepareHandoff(): void {
    const { host } = this;
    if (this.#lag > (host.config['cluster-slot-migration-handoff-max-lag-bytes'] ?? DEFAULT_MAX_LAG)) return;
    this.log('preparing to handoff');
    const longestMs = host.config['cluster-slot-migration-write-pause-timeout'] ?? DEFAULT_PAUSE_MS;
    this.#pausedAtMs = host.nowMs();
    host.pauseWrites(host.nowMs() + longestMs);
    this.enter('handoff');
    this.step(() => this.#endStream());
  }

  #endStream(): void {
    if (this.state !== 'handoff' || this.#lag > 0) return;
    this.#session.sendRaw(encodeSyncSlots('STREAM-EOF'));
    this.enter('stream-eof');
  }
}
