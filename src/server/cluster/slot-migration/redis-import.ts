/** The destination's side of a Redis slot migration, which CLUSTER MIGRATION IMPORT starts. */
import { encodeRequest } from '../../resp/request-encoder.js';
import { shiftTimestamp } from '../../time/seconds.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { Argv, MigrationHost, MigrationStream } from './migration-host.js';
import type { MigrationPausePoints } from './pause-points.js';
import {
  encodeSyncSlots,
  MigrationTask,
  type MigrationTaskSpec,
  syncSlotsSubcommandOf,
  type TaskState,
} from './redis-task.js';
import { MigrationInputReader } from './request-reader.js';
import { formatSlotRanges, slotsInRanges } from './slot-ranges.js';
import { takeOverSlots } from './takeover.js';

const RETRY_AFTER_MS = 1000;
/** Linux gives up connecting after six retransmissions of the SYN. */
const CONNECT_TIMEOUT_MS = 131_000;

/** Imported keys are kept outside the dataset until the takeover, so they are invisible and a failed task leaves nothing. */
export class ImportTask extends MigrationTask {
  readonly operation = 'import';
  #source: ClusterNode;
  #stream: MigrationStream | null = null;
  #reader: MigrationInputReader;
  #received: Argv[] = [];
  /** The offset that ACK reports. Both ends count commands, not bytes. */
  #offset = 0;
  #retryAtMs = 0;
  #lastInputMs = 0;

  constructor(
    host: MigrationHost,
    holds: MigrationPausePoints,
    source: ClusterNode,
    what: MigrationTaskSpec,
  ) {
    super(host, holds, what, 'connecting');
    this.#source = source;
    this.#reader = this.#newReader();
    this.log(`created: src=${what.source}, dest=${what.destination}, slots=${formatSlotRanges(what.ranges)}`);
  }

  start(): void {
    this.log(`started for slots: ${formatSlotRanges(this.what.ranges)}`);
    this.startedAtMs = this.host.nowMs();
    this.enter('connecting');
    this.step(() => this.#connect());
  }

  override shiftTime(byMs: number): void {
    super.shiftTime(byMs);
    this.#retryAtMs = shiftTimestamp(this.#retryAtMs, byMs);
    this.#lastInputMs = shiftTimestamp(this.#lastInputMs, byMs);
  }

  proceed(): void {
    if (this.isFinished) return;
    if (this.#stream === null) {
      if (this.#retryAtMs !== 0 && this.host.nowMs() >= this.#retryAtMs) this.#retry();
      return;
    }
    // A migration that a test has paused at either end must not time out.
    if (!this.holds.isEmpty) this.#lastInputMs = this.host.nowMs();
    if (this.#hasTimedOut) {
      this.#failChannel(
        this.state === 'connecting'
          ? 'Failed to sync with source node: Connection timed out'
          : 'Connection timeout',
      );
      return;
    }
    // The source uses the acknowledged offset to decide when to pause writes.
    if (this.state === 'wait-stream-eof') this.#acknowledge();
    else if (this.state === 'takeover') this.step(() => this.#takeOver());
  }

  onOwnershipChanged(): void {
    if (this.isFinished) return;
    const { myself, slots } = this.host.state;
    if (!myself.isMaster) {
      this.cancel('switching to replica');
      return;
    }
    const [owner, ...others] = new Set(
      [...slotsInRanges(this.what.ranges)].map((slot) => slots.ownerOf(slot)),
    );
    if (owner === this.#source && others.length === 0) return;
    if (owner == null || owner === myself || others.length > 0) {
      this.cancel('slots configuration updated');
      return;
    }
    // The next attempt uses the slot's new owner. After a failover, the current attempt lasts as long as its connection.
    const isFailover = owner.shardId === this.#source.shardId;
    this.#source = owner;
    this.what = { ...this.what, source: owner.id };
    if (this.state !== 'failed' && !isFailover) this.#onClosed();
  }

  /** Ends this attempt and schedules a retry. */
  fail(reason: string): void {
    if (this.isFinished) return;
    this.setError(reason);
    this.log(`failed, and is tried again: ${this.lastError}`);
    this.#leave();
    this.enter('failed');
    this.#retryAtMs = this.host.nowMs() + RETRY_AFTER_MS;
  }

  cancel(cause: string): void {
    if (this.isFinished) return;
    this.setError(`Cancelled due to ${cause}`);
    this.#leave();
    this.enter('canceled');
  }

  #retry(): void {
    this.#retryAtMs = 0;
    this.retries++;
    this.start();
  }

  #leave(): void {
    const stream = this.#stream;
    this.#stream = null;
    this.#received = [];
    this.#offset = 0;
    this.#reader = this.#newReader();
    stream?.close();
  }

  #newReader(): MigrationInputReader {
    return new MigrationInputReader(
      (line) => this.step(() => this.#onAnswer(line)),
      (argv) => this.#onCommand(argv),
    );
  }

  #connect(): void {
    const { host } = this;
    this.#lastInputMs = host.nowMs();
    const port = host.config['tls-replication'] ? this.#source.tlsPort : this.#source.port;
    this.#stream = host.connect(this.#source.ip, port, {
      onConnected: () => this.step(() => this.#onConnected()),
      onData: (chunk) => {
        this.#lastInputMs = host.nowMs();
        this.#reader.push(chunk);
      },
      onClose: () => {
        this.#stream = null;
        this.#onClosed();
      },
    });
    if (this.#stream === null) this.fail('Main channel - Connection refused');
  }

  /** Whether the source has been silent for too long. As in Redis, the handshake has no timeout. */
  get #hasTimedOut(): boolean {
    const silentMs = this.host.nowMs() - this.#lastInputMs;
    if (this.state === 'connecting') return silentMs > CONNECT_TIMEOUT_MS;
    if (this.state !== 'accumulate-buffer' && this.state !== 'wait-stream-eof') return false;
    return silentMs > this.host.config['repl-timeout'] * 1000;
  }

  #onClosed(): void {
    this.#failChannel('Connection is closed');
  }

  #failChannel(reason: string): void {
    this.fail(`${this.state === 'accumulate-buffer' ? 'RDB' : 'Main'} channel - ${reason}`);
  }

  #onConnected(): void {
    const auth = this.host.authCommand();
    if (auth === null) {
      this.#introduce();
      return;
    }
    this.#ask(encodeRequest(auth), 'auth-reply');
  }

  /** Identifies this node. Knowing the source's shard id shows that it belongs to the cluster. */
  #introduce(): void {
    const { myself } = this.host.state;
    this.#ask(
      encodeSyncSlots('CONF', 'NODE-ID', myself.id, 'SHARD-ID', this.#source.shardId),
      'handshake-reply',
    );
  }

  #ask(request: string, state: TaskState): void {
    this.#reader.expected++;
    this.#stream?.write(request);
    this.enter(state);
  }

  #onAnswer(line: string): void {
    if (line.startsWith('-')) {
      const asked = this.state === 'auth-reply' ? 'AUTH' : 'CLUSTER SYNCSLOTS SYNC';
      this.fail(
        `Main channel - Failed to sync with source node: Error reply to ${asked} from the source: ${line}`,
      );
    } else if (this.state === 'auth-reply') {
      this.#introduce();
    } else if (this.state === 'handshake-reply') {
      const ranges = this.what.ranges.flatMap(([first, last]) => [String(first), String(last)]);
      this.#ask(encodeSyncSlots('SYNC', this.what.id, ...ranges), 'syncslots-reply');
    } else {
      this.enter('accumulate-buffer');
    }
  }

  #onCommand(argv: Argv): void {
    const word = syncSlotsSubcommandOf(argv);
    if (word === null) {
      this.#received.push(argv);
      this.#offset++;
    } else if (word === 'snapshot-eof') {
      this.step(() => {
        this.enter('wait-stream-eof');
        this.step(() => this.#acknowledge());
      });
    } else if (word === 'stream-eof') {
      this.step(() => {
        this.enter('takeover');
        this.step(() => this.#takeOver());
      });
    } else if (word === 'fail') {
      this.step(() => this.fail(`Source failed: ${argv[3] ?? ''}`));
    }
  }

  #acknowledge(): void {
    this.#stream?.write(encodeSyncSlots('ACK', this.state, String(this.#offset)));
  }

  #takeOver(): void {
    if (this.host.isDatasetHeld) return;
    const keys = this.host.countKeys(this.what.ranges);
    const run = this.host.createImporter(false);
    for (const argv of this.#received) run(argv);
    takeOverSlots(this.host.state, this.what.ranges);
    this.lastError = '';
    this.#leave();
    const imported = this.host.countKeys(this.what.ranges) - keys;
    this.log(`completed for slots: ${formatSlotRanges(this.what.ranges)} (imported ${imported} keys)`);
    this.enter('completed');
  }
}
