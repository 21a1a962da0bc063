/** A Valkey slot migration on the target and its replicas (cluster_migrateslots.c, "TARGET"). */

import { ownValue } from '../../../base/own-values.js';
import { encodeRequest } from '../../resp/request-encoder.js';
import { BeforeSleepFlag } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type {
  Argv,
  ImportCommandRunner,
  MigrationCommandReceiver,
  MigrationHost,
  MigrationSession,
} from './migration-host.js';
import type { MigrationPausePoints } from './pause-points.js';
import { type SlotRange, slotsInRanges } from './slot-ranges.js';
import { takeOverSlots } from './takeover.js';
import { type JobOutcome, SlotMigrationJob } from './valkey-job.js';

interface ImportWhat {
  readonly name: string;
  readonly ranges: readonly SlotRange[];
}

const FAILURES = {
  'out-of-memory': 'Ran out of memory (OOM) during slot import',
  failed: 'Failed to process command during slot migration. Check logs for more information',
} as const;

/** Keys are stored and replicated as they arrive, hidden until the takeover, and deleted if the import fails. */
export class SlotImport extends SlotMigrationJob implements MigrationCommandReceiver {
  readonly operation = 'IMPORT';
  readonly #source: ClusterNode | null;
  readonly #session: MigrationSession | null;
  readonly clientFlag = 'i';
  readonly #onEnded: () => void;
  #importer: ImportCommandRunner | null = null;
  /** The commands that arrived while the dataset could not be changed. */
  #waiting: Argv[] = [];
  #lastInputS: number;

  /**
   * @param session the source's connection; null if the migration comes from our master's replication stream or a saved
   * file.
   */
  constructor(
    host: MigrationHost,
    holds: MigrationPausePoints,
    source: ClusterNode | null,
    what: ImportWhat,
    session: MigrationSession | null,
    onEnded: () => void,
  ) {
    const nodes = source === null ? null : { source: source.id, target: host.state.myself.id };
    const state = session === null ? 'occurring-on-primary' : 'waiting-for-ack';
    super(host, holds, { ...what, state }, nodes, source);
    this.#source = source;
    this.#session = session;
    this.#onEnded = onEnded;
    this.#lastInputS = this.nowS;
    host.log('notice', `New slot import job created: ${this.description}.`);
    if (session !== null) session.migration = this;
    holds.onState(this, state);
  }

  receive(argv: Argv): void {
    this.#lastInputS = this.nowS;
    const isControl = argv[0]?.toLowerCase() === 'cluster' && argv[1]?.toLowerCase() === 'syncslots';
    if (this.#waiting.length > 0 || (!isControl && this.host.isDatasetHeld)) {
      this.#waiting.push(argv);
      return;
    }
    if (!isControl) {
      this.#importer ??= this.host.createImporter(true);
      const result = this.#importer(argv);
      if (result !== 'done') this.finish('failed', FAILURES[result]);
      return;
    }
    const what = argv[2]?.toLowerCase();
    if (what === 'ack') this.acknowledgedAtS = this.nowS;
    if (what === 'capa' || (what === 'ack' && this.state !== 'waiting-for-ack')) return;
    this.#step(() => this.#onControl(what));
  }

  onClosed(): void {
    if (!this.isInProgress) return;
    this.host.log('notice', `Slot migration ${this.description} connection lost`);
    this.finish(
      'failed',
      'Connection lost to source. Check CLUSTER GETSLOTMIGRATIONS on the source node for more information.',
    );
  }

  override shiftTime(byMs: number, byS: number): void {
    super.shiftTime(byMs, byS);
    this.#lastInputS += byS;
  }

  proceed(): void {
    const { host } = this;
    if (host.isLoading) return;
    if (this.state === 'occurring-on-primary' && host.state.myself.isMaster)
      this.finish('failed', 'Process restarted');
    if (!host.isDatasetHeld) {
      for (const argv of this.#waiting.splice(0)) if (this.isInProgress) this.receive(argv);
      if (this.state === 'cleaning-up') this.#cleanUp();
    }
    if (this.state === 'failover-granted') this.#step(() => this.#takeOver());
    if (!this.isInProgress || this.state === 'occurring-on-primary') return;
    if (this.nowS - this.#lastInputS <= this.host.config['repl-timeout']) return;
    this.host.log(
      'warning',
      `Timing out slot migration ${this.description} after not receiving ack for too long`,
    );
    this.finish('failed', 'Timed out after too long with no interaction');
  }

  sendAck(): void {
    if (this.#session?.migration === this && this.state !== 'waiting-for-ack') this.#send('ACK');
  }

  onOwnershipChanged(): void {
    const { myself, slots } = this.host.state;
    if (this.isFinished) return;
    if (!myself.isMaster) {
      if (this.state === 'occurring-on-primary') return;
      // This node has become a replica, so its new master decides how the import ends.
      this.enter('occurring-on-primary');
      this.nodes = null;
      this.#leaveSession();
      return;
    }
    if (!this.isInProgress) return;
    if (this.state === 'occurring-on-primary') {
      this.finish('failed', 'A failover occurred during slot import');
      return;
    }
    for (const slot of slotsInRanges(this.ranges)) {
      const owner = slots.ownerOf(slot);
      if (owner === this.#source) continue;
      this.finish(
        'failed',
        owner === myself
          ? 'Slots were unexpectedly assigned to myself during import'
          : 'Slots are no longer owned by source node',
      );
      return;
    }
  }

  finish(outcome: JobOutcome, message = ''): void {
    this.message = message;
    if (outcome === 'success' || !this.host.state.myself.isMaster) this.#end(outcome);
    else if (this.host.isLoading) this.#cleanUp();
    else {
      // Replicas are told of the failure only after the imported keys are deleted.
      this.enter('cleaning-up');
      this.host.state.doBeforeSleep(BeforeSleepFlag.HANDLE_SLOT_MIGRATION);
      this.#leaveSession();
    }
  }

  #cleanUp(): void {
    const { myself, slots, host } = this.host.state;
    this.host.log('notice', `Cleaning up slot migration ${this.description} after failed`);
    for (const slot of slotsInRanges(this.ranges))
      if (slots.ownerOf(slot) !== myself) host.keys.deleteKeysInSlot(slot);
    this.#end('failed');
  }

  #end(outcome: JobOutcome): void {
    this.enter(outcome);
    this.#onEnded();
    this.#leaveSession();
    this.logOutcome();
    if (!this.host.state.myself.isMaster || this.host.isLoading) return;
    const state = outcome === 'success' ? 'SUCCESS' : 'FAILED';
    const end = ['CLUSTER', 'SYNCSLOTS', 'FINISH', 'STATE', state, 'NAME', this.name];
    this.host.propagate([...end, 'MESSAGE', this.message]);
  }

  #leaveSession(): void {
    this.#waiting = [];
    const session = this.#session;
    if (session === null || session.migration !== this) return;
    session.migration = null;
    session.close('slot migration');
  }

  #step(run: () => void): void {
    this.holds.step(this, () => {
      if (this.isInProgress) run();
    });
  }

  #onControl(what: string | undefined): void {
    const states = {
      ack: 'waiting-for-ack',
      'snapshot-eof': 'receiving-snapshot',
      paused: 'waiting-for-paused',
      'failover-granted': 'failover-requested',
    };
    const expected = ownValue(states, what ?? '');
    if (expected === undefined) {
      this.finish('failed', 'Unknown SYNCSLOTS subcommand used');
    } else if (this.state !== expected) {
      this.finish('failed', 'Unexpected state machine transition');
    } else if (what === 'ack') {
      this.enter('receiving-snapshot');
    } else if (what === 'snapshot-eof') {
      this.host.log(
        'notice',
        `Slot migration ${this.description} successfully received slot snapshot. Beginning incremental stream...`,
      );
      this.#send('REQUEST-PAUSE');
      this.enter('waiting-for-paused');
    } else if (what === 'paused') {
      this.#send('REQUEST-FAILOVER');
      this.enter('failover-requested');
    } else {
      this.enter('failover-granted');
      this.#step(() => this.#takeOver());
    }
  }

  #takeOver(): void {
    if (this.host.state.preventsMigrationFailover) return;
    takeOverSlots(this.host.state, this.ranges);
    this.host.log(
      'notice',
      `Slot migration ${this.description} completed successfully. This node is now the owner of the slots`,
    );
    this.finish('success');
  }

  #send(subcommand: string): void {
    this.#session?.sendRaw(encodeRequest(['CLUSTER', 'SYNCSLOTS', subcommand]));
  }
}
