/**
 * The source's side of a Valkey slot migration, which CLUSTER MIGRATESLOTS starts. The source leads it
 * (cluster_migrateslots.c, "SOURCE").
 */

import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { encodeRequest, requestPieces } from '../../resp/request-encoder.js';
import { shiftTimestamp } from '../../time/seconds.js';
import { MANUAL_FAILOVER_PAUSE_FACTOR, MANUAL_FAILOVER_TIMEOUT_MS } from '../constants.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { Argv, MigrationHost, MigrationStream } from './migration-host.js';
import type { MigrationPausePoints } from './pause-points.js';
import { MigrationInputReader } from './request-reader.js';
import { hasSlot, type SlotRange, slotsInRanges } from './slot-ranges.js';
import { type JobOutcome, SlotMigrationJob } from './valkey-job.js';

const logsRemaining = since({ valkey: '9.1.0' });

/** The write pause does not time out within this time of a granted takeover, so that its announcement can arrive. */
const GRANT_MS = 2000;

export class SlotExport extends SlotMigrationJob {
  readonly operation = 'EXPORT';
  readonly #target: ClusterNode;
  readonly #onPauseEnded: () => void;
  readonly #reader = new MigrationInputReader(
    (line) => this.#step(() => this.#onAnswer(line)),
    (argv) => this.#onCommand(argv),
  );
  #stream: MigrationStream | null = null;
  #selectedDb: number | null = null;
  /** When this migration's write pause ends; 0 if there is none. */
  pausedUntilMs = 0;
  #snapshotEndsAtMs = 0;
  /** The snapshot and later writes, which wait until the snapshot ends. */
  #pending: ByteString[] = [];
  #bytesAfterSnapshot = 0;
  #belowSoftLimitAtS = this.nowS;

  constructor(
    host: MigrationHost,
    holds: MigrationPausePoints,
    target: ClusterNode,
    what: { readonly name: string; readonly ranges: readonly SlotRange[] },
    onPauseEnded: () => void,
  ) {
    const nodes = { source: host.state.myself.id, target: target.id };
    super(host, holds, { ...what, state: 'connecting' }, nodes, target);
    this.#target = target;
    this.#onPauseEnded = onPauseEnded;
  }

  /** The bytes of writes that wait for the snapshot to end, or for the target to read them. */
  get pendingBytes(): number {
    if (this.state === 'snapshotting') return this.#bytesAfterSnapshot;
    return Math.min(this.#bytesAfterSnapshot, this.#stream?.pendingBytes ?? 0);
  }

  start(): void {
    this.holds.onState(this, this.state);
    this.#step(() => this.#connect());
  }

  override shiftTime(byMs: number, byS: number): void {
    super.shiftTime(byMs, byS);
    this.pausedUntilMs = shiftTimestamp(this.pausedUntilMs, byMs);
    this.#snapshotEndsAtMs = shiftTimestamp(this.#snapshotEndsAtMs, byMs);
    this.#belowSoftLimitAtS += byS;
  }

  proceed(): void {
    if (this.isInProgress) this.#keepOutputLimit();
    if (!this.isInProgress) return;
    const silentS = this.nowS - this.acknowledgedAtS;
    if (this.state !== 'failover-granted' && silentS > this.host.config['repl-timeout']) {
      this.host.log(
        'warning',
        `Timing out slot migration ${this.description} after not receiving ack for too long`,
      );
      this.finish('failed', 'Timed out after too long with no interaction');
      return;
    }
    if (this.state === 'waiting-to-snapshot') this.#step(() => this.#beginSnapshot());
    else if (this.state === 'snapshotting') this.#step(() => this.#endSnapshot());
    else if (this.state === 'waiting-to-pause') this.#step(() => this.#pause());
    else if (this.state === 'failover-paused' && this.#isPauseOver) {
      this.host.log('warning', `Slot migration ${this.description} timed out during slot failover.`);
      this.finish('failed', 'Timed out before streaming completed');
    } else if (this.state === 'failover-granted' && this.#isPauseOver) {
      this.host.log(
        'warning',
        `Write loss risk! During slot migration ${this.description}, new owner did not broadcast ownership before we unpaused ourselves. Any writes we have recorded since unpausing may be lost!`,
      );
      this.finish(
        'failed',
        'Unpaused before migration completed (migration may have succeeded with lost writes)',
      );
    }
  }

  /** Sends the ACK that keeps the target from timing out. It is called once a second. */
  sendAck(): void {
    // Valkey's child process keeps the target from timing out by sending keys. Here, an ACK does that.
    if (this.state === 'snapshotting') this.#stream?.write(encodeValkeySyncSlots('ACK'));
    const isReady = this.state === 'waiting-to-snapshot' || this.state === 'replicating';
    if (isReady || this.state === 'waiting-to-pause' || this.state === 'failover-paused') this.#send('ACK');
  }

  /** Forwards a write to the target if its slot is being migrated. */
  feed(dbIndex: number, argv: Argv, slot: number): void {
    const isStreaming = this.#selectedDb !== null && this.isInProgress;
    if (!isStreaming || !hasSlot(this.ranges, slot)) return;
    if (dbIndex !== this.#selectedDb) {
      this.#selectedDb = dbIndex;
      this.#write(encodeRequest(['SELECT', String(dbIndex)]));
    }
    for (const piece of requestPieces(argv)) this.#write(piece);
    this.#keepOutputLimit();
  }

  onOwnershipChanged(): void {
    if (!this.isInProgress) return;
    const { myself, slots } = this.host.state;
    const owners = new Set<ClusterNode | null>();
    for (const slot of slotsInRanges(this.ranges)) owners.add(slots.ownerOf(slot));
    const [owner] = owners;
    if (owners.size === 1 && owner === myself && myself.isMaster) return;
    if (owners.size === 1 && owner === this.#target) {
      this.host.log('notice', `Slot migration ${this.description} slots are now owned by target node.`);
      this.finish('success');
      return;
    }
    this.host.log(
      'warning',
      `Slot migration ${this.description} contains slots that are no longer all owned by myself`,
    );
    this.finish('failed', 'Slots are no longer owned by myself');
  }

  finish(outcome: JobOutcome, message = ''): void {
    this.message = message;
    this.pausedUntilMs = 0;
    this.#onPauseEnded();
    this.enter(outcome);
    const stream = this.#stream;
    this.#stream = null;
    this.#pending = [];
    stream?.close();
    this.logOutcome();
  }

  #step(run: () => void): void {
    this.holds.step(this, () => {
      if (this.isInProgress) run();
    });
  }

  #connect(): void {
    const { host } = this;
    const port = host.config['tls-replication'] ? this.#target.tlsPort : this.#target.port;
    host.log(
      'notice',
      `Connecting slot migration ${this.description} (ip: ${this.#target.ip}, port ${port})`,
    );
    this.#stream = host.connect(this.#target.ip, port, {
      onConnected: () => this.#step(() => this.#onConnected()),
      onData: (chunk) => this.#reader.push(chunk),
      onClose: (reason) => this.#onClosed(reason ?? 'Connection reset by peer'),
    });
    if (this.#stream === null) this.#onClosed('Connection refused');
  }

  #onConnected(): void {
    this.host.log('notice', `Slot migration ${this.description} connection established.`);
    const auth = this.host.authCommand();
    if (auth === null) {
      this.enter('sending-establish-command');
      this.#step(() => this.#establish());
      return;
    }
    this.enter('sending-auth-command');
    this.#step(() => {
      this.#reader.expected++;
      this.#stream?.write(encodeRequest(auth));
      this.enter('reading-auth-response');
    });
  }

  #establish(): void {
    const ranges = this.ranges.flatMap(([first, last]) => [String(first), String(last)]);
    const source = this.host.state.myself.id;
    this.#reader.expected++;
    this.#stream?.write(
      encodeRequest([
        ...['CLUSTER', 'SYNCSLOTS', 'ESTABLISH', 'SOURCE', source, 'NAME', this.name],
        ...['SLOTSRANGE', ...ranges],
      ]),
    );
    this.enter('reading-establish-response');
  }

  #onAnswer(line: ByteString): void {
    if (this.state === 'reading-auth-response') {
      if (line.startsWith('-')) {
        this.finish('failed', `Failed to AUTH to target node: ${line}`);
        return;
      }
      this.host.log('notice', `Successfully authenticated slot migration ${this.description}`);
      this.enter('sending-establish-command');
      this.#step(() => this.#establish());
      return;
    }
    if (line.startsWith('-')) {
      this.finish('failed', `Received error during handshake to target: ${line}\r\n`);
      return;
    }
    this.enter('waiting-to-snapshot');
    // The first ACK takes the target out of `waiting-for-ack`.
    this.#send('ACK');
    this.#step(() => this.#beginSnapshot());
  }

  #beginSnapshot(): void {
    const { host } = this;
    if (this.state !== 'waiting-to-snapshot' || host.isChildRunning()) return;
    host.log('notice', `Beginning snapshot of slot migration ${this.description}.`);
    this.enter('snapshotting');
    this.#snapshotEndsAtMs = host.nowMs() + host.saveTimeMs(host.countKeys(this.ranges));
    // The snapshot is taken now, as a forked child would see the keys, and is sent after the save time.
    for (const argv of host.snapshot(this.ranges)) {
      if (argv[0] === 'SELECT') this.#selectedDb = Number(argv[1]);
      this.#pending.push(...requestPieces(argv));
    }
    this.#selectedDb ??= 0;
    this.#pending.push(encodeValkeySyncSlots('SNAPSHOT-EOF'));
    this.#step(() => this.#endSnapshot());
  }

  #endSnapshot(): void {
    if (this.state !== 'snapshotting' || this.host.nowMs() < this.#snapshotEndsAtMs) return;
    this.enter('replicating');
    this.host.log('notice', `Slot migration ${this.description} snapshot finished, starting streaming.`);
    const pending = this.#pending;
    this.#pending = [];
    for (const bytes of pending) this.#stream?.write(bytes);
  }

  #onCommand(argv: Argv): void {
    const what = argv[2]?.toLowerCase();
    // Any command counts as an ACK, even while a test holds the migration, so that it does not time out.
    this.acknowledgedAtS = this.nowS;
    if (what === 'ack' || argv[0]?.toLowerCase() === 'ping') return;
    this.#step(() => {
      if (what === 'request-pause') this.#onPauseRequested();
      else if (what === 'request-failover') this.#onTakeoverRequested();
      else this.finish('failed', 'Unknown SYNCSLOTS subcommand used');
    });
  }

  #onPauseRequested(): void {
    if (this.state === 'replicating') this.#pause();
    else this.finish('failed', 'Unexpected state machine transition');
  }

  /** Pauses writes so that the target can catch up, once few enough bytes are pending. */
  #pause(): void {
    const { host } = this;
    const mostBytes = host.config['slot-migration-max-failover-repl-bytes'] ?? 0;
    if (host.state.preventsMigrationPause || (mostBytes >= 0 && this.pendingBytes > mostBytes)) {
      if (this.state !== 'waiting-to-pause') this.enter('waiting-to-pause');
      return;
    }
    const timeoutMs = host.config['cluster-manual-failover-timeout'] ?? MANUAL_FAILOVER_TIMEOUT_MS;
    host.log(
      'notice',
      `Pausing writes${logsRemaining(host.state.version) ? ` (remaining_repl_size is ${this.pendingBytes})` : ''} to allow slot migration ${this.description} to finalize failover.`,
    );
    this.#pauseUntil(host.nowMs() + timeoutMs * MANUAL_FAILOVER_PAUSE_FACTOR);
    this.#send('PAUSED');
    this.enter('failover-paused');
  }

  #onTakeoverRequested(): void {
    if (this.state !== 'failover-paused') {
      this.finish('failed', 'Unexpected state machine transition');
      return;
    }
    if (this.#isPauseOver) {
      this.finish('failed', 'Unpaused before failover completed');
      return;
    }
    const heardByMs = this.host.nowMs() + GRANT_MS;
    if (this.pausedUntilMs < heardByMs) this.#pauseUntil(heardByMs);
    this.#send('FAILOVER-GRANTED');
    this.enter('failover-granted');
  }

  #pauseUntil(untilMs: number): void {
    this.pausedUntilMs = untilMs;
    this.host.pauseWrites(untilMs);
  }

  get #isPauseOver(): boolean {
    return this.pausedUntilMs < this.host.nowMs() || !this.host.isPaused;
  }

  #onClosed(reason: string): void {
    this.#stream = null;
    if (!this.isInProgress) return;
    if (this.state === 'connecting') {
      this.finish('failed', `Unable to connect to target node: ${reason}`);
      return;
    }
    this.host.log('notice', `Slot migration ${this.description} connection lost`);
    // The target may have taken over, so writes stay paused until it announces that or the pause times out.
    if (this.state === 'failover-granted') return;
    this.finish(
      'failed',
      'Connection lost to target. Check CLUSTER GETSLOTMIGRATIONS on the target node for more information.',
    );
  }

  #send(subcommand: string): void {
    this.#write(encodeValkeySyncSlots(subcommand));
  }

  #write(bytes: ByteString): void {
    if (this.state === 'snapshotting') this.#pending.push(bytes);
    else this.#stream?.write(bytes);
    this.#bytesAfterSnapshot += bytes.length;
  }

  /** Closes the connection if it exceeds the client-output-buffer-limit of replicas. */
  #keepOutputLimit(): void {
    const { hard, soft, softSeconds } = this.host.config['client-output-buffer-limit'].replica;
    const bytes = this.pendingBytes;
    if (soft === 0 || bytes < soft) this.#belowSoftLimitAtS = this.nowS;
    if ((hard === 0 || bytes < hard) && this.nowS - this.#belowSoftLimitAtS <= softSeconds) return;
    this.host.log(
      'warning',
      `Slot migration ${this.description} closed for overcoming of output buffer limits.`,
    );
    this.#stream?.close();
    this.#onClosed('');
  }
}

export function encodeValkeySyncSlots(subcommand: string): ByteString {
  return encodeRequest(['CLUSTER', 'SYNCSLOTS', subcommand]);
}
