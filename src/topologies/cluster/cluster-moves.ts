/** Moves of a cluster's topology, as an operator makes them: slots that migrate, failovers. */

import { slotForKey } from '../../../fixtures/keys.js';
import { invalid } from '../../base/arguments.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import { checkValue } from '../../protocol/check-value.js';
import { movePoint } from '../../protocol/methods/topology.js';
import type {
  AtomicMigrateOptionsOf,
  FailoverOptions,
  MigrateSlotOptionsOf,
} from '../../protocol/types/topology.js';
import type { ClientFaults } from '../../testkit/faults/client-faults.js';
import type { LinkFaults } from '../../testkit/faults/link-faults.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { Time } from '../../testkit/time/time.js';
import { AtomicMove } from './moves/atomic-move.js';
import { Failover, type FailoverResult } from './moves/failover.js';
import { planFailover } from './moves/failover-plan.js';
import { checkMaster } from './moves/node-commands.js';
import { SlotMove, type SlotMoveOwner } from './moves/slot-move.js';

/** Options of `migrateSlot()`. Give either `slot` or `key`. */
export type MigrateSlotOptions = MigrateSlotOptionsOf<TestNode>;

/** Options of `migrateSlot()` for an atomic migration. */
export type AtomicMigrateOptions = AtomicMigrateOptionsOf<TestNode>;

const DEFAULT_BATCH = 10;

/** What moves need of their cluster. */
export interface MovesOwner {
  readonly pump: RealTimePump;
  readonly nodes: readonly TestNode[];
  readonly links: LinkFaults;
  readonly clients: ClientFaults;
  readonly time: Pick<Time, 'now' | 'settle' | 'advance' | 'runUntil' | 'waitFor' | 'waitInRealTime'>;
  assertRunning(): void;
  nodeForSlot(slot: number): TestNode;
  /** Resolves when the move before this one has come to its end for all nodes. */
  untilCalm(): Promise<void>;
}

export class ClusterMoves {
  readonly #owner: MovesOwner;
  /** For all that moves slots. */
  readonly slotMoveOwner: SlotMoveOwner;
  #resetCount = 0;

  constructor(owner: MovesOwner) {
    this.#owner = owner;
    const { pump, nodes, time } = owner;
    this.slotMoveOwner = {
      pump,
      nodes,
      assertRunning: () => owner.assertRunning(),
      deliverDue: () => time.advance(0),
      resetCount: () => this.#resetCount,
    };
  }

  /** Paused migrations end with reset(). Their handles must not act on the new nodes. */
  onReset(): void {
    this.#resetCount++;
  }

  async migrateSlotAtomically(options: AtomicMigrateOptions): Promise<AtomicMove> {
    const call = 'migrateSlot()';
    if ((options as MigrateSlotOptions).batch !== undefined)
      invalid(call, 'batch does not apply to an atomic migration');
    const move = new AtomicMove(this.slotMoveOwner, this.#owner.time, this.#endsOf(call, options));
    try {
      await move.begin(options.pauseAt);
    } catch (error) {
      await move.abort().catch(() => undefined);
      throw error;
    }
    return move;
  }

  async migrateSlot(options: MigrateSlotOptions): Promise<SlotMove> {
    const call = 'migrateSlot()';
    await this.#owner.untilCalm();
    const { pauseAt, batch = DEFAULT_BATCH } = options;
    const { slot: moving, source, target } = this.#endsOf(call, options);
    if (pauseAt !== undefined) checkValue(call, movePoint(), pauseAt, 'pauseAt');
    const move = new SlotMove(this.slotMoveOwner, moving, source, target, batch);
    await move.begin();
    try {
      if (pauseAt === undefined) await move.continue();
      else await move.continueTo(pauseAt);
    } catch (error) {
      // Nobody has the handle.
      if (move.state !== 'node-dst' && move.state !== 'node-src') await move.abort().catch(() => undefined);
      throw error;
    }
    return move;
  }

  async failover(target: TestNode, options: FailoverOptions = {}): Promise<FailoverResult> {
    await this.#owner.untilCalm();
    return await new Failover(this.#owner, planFailover(target, options)).run();
  }

  #endsOf(
    call: string,
    { slot, key, to }: Pick<MigrateSlotOptions, 'slot' | 'key' | 'to'>,
  ): Pick<SlotMove, 'slot' | 'source' | 'target'> {
    if ((slot === undefined) === (key === undefined)) invalid(call, 'takes either a slot or a key');
    const moving = slot ?? slotForKey(key as string);
    const source = this.#owner.nodeForSlot(moving);
    const target = checkMaster(call, 'to', to);
    if (source === target) invalid(call, `${target.name} has slot ${moving} already`);
    if (source.state !== 'running')
      invalid(call, `${source.name}, which has slot ${moving}, is ${source.state}`);
    return { slot: moving, source, target };
  }
}
