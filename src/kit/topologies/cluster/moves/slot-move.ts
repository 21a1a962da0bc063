/** Migrates a hash slot from one master to another, step by step, in the order of redis-cli --cluster reshard. */

import { checkCalls } from '../../../../api/check-calls.js';
import type { SlotMovePoint, SlotMoveState } from '../../../../api/types/topology.js';
import { invalid } from '../../../../base/arguments.js';
import { type ByteString, fromByteString, toByteString } from '../../../../server/resp/byte-string.js';
import type { TestNode } from '../../../testkit/nodes/test-node.js';
import type { ClusterKit } from '../cluster-topology.js';
import { keysOfSlot, migrateKeys, setSlots } from './node-commands.js';

/**
 * A slot migration. It stays paused until step(), continue() or abort(). With `await using`, an unfinished
 * migration is aborted at the end of the block.
 * @example
 * await using move = await cluster.migrateSlot({ key: 'cart', to: target, pauseAt: { keys: ['{cart}:1'] } });
 * await expect(redis.mget('{cart}:1', '{cart}:2')).rejects.toThrow('TRYAGAIN');
 * await move.continue();
 */
export class SlotMove implements AsyncDisposable {
  static {
    checkCalls(SlotMove, 'move.', (move) => move.#kit.calls);
  }

  readonly slot: number;
  /** The original owner. */
  readonly source: TestNode;
  /** The new owner. */
  readonly target: TestNode;
  readonly #kit: ClusterKit;
  readonly #batch: number;
  readonly #resetCount: number;
  #state: SlotMoveState = 'importing';
  #moved: ByteString[] = [];
  /** Overlapping calls run one after the other. */
  #work: Promise<void> = Promise.resolve();

  /** @internal `batch` is the number of keys per MIGRATE. */
  constructor(kit: ClusterKit, slot: number, source: TestNode, target: TestNode, batch: number) {
    this.#kit = kit;
    this.slot = slot;
    this.source = source;
    this.target = target;
    this.#batch = batch;
    this.#resetCount = kit.topology.resetCount;
  }

  get state(): SlotMoveState {
    const wasReset = this.#kit.topology.resetCount !== this.#resetCount;
    return wasReset && this.#state !== 'done' ? 'aborted' : this.#state;
  }

  /** True when it is done or aborted. */
  get isFinished(): boolean {
    return this.state === 'done' || this.state === 'aborted';
  }

  /** The number of keys migrated so far. */
  get moved(): number {
    return this.#moved.length;
  }

  /** Those keys, in the order of migration. */
  get movedKeys(): readonly string[] {
    return this.#moved.map(fromByteString);
  }

  /** The number of keys still on the source. */
  get left(): number {
    return this.#keysOf(this.source).length;
  }

  /** @hidden The first step. */
  async begin(): Promise<void> {
    await this.#setSlot(this.target, 'IMPORTING', this.source.id);
    await this.#kit.time.advance(0);
  }

  /**
   * Takes the next step. From `migrating` on, each step moves one batch of keys; when none is left, the slot changes
   * its owner. It has no effect once the migration is finished.
   * @returns the new state.
   * @throws RedisTestClusterError COMMAND_FAILED when a node refuses. The state is then unchanged.
   */
  async step(): Promise<SlotMoveState> {
    await this.#inTurn(() => this.#step());
    return this.#state;
  }

  /** Continues to that point, or to the end if it has been passed. */
  async continueTo(point: SlotMovePoint): Promise<void> {
    await this.#inTurn(async () => {
      const isBeforeHandover = ['importing', 'migrating', 'keys'].includes(this.#state);
      if (typeof point === 'object' && isBeforeHandover) await this.#moveKeys(point.keys);
      else while (this.#state !== point && !this.isFinished) await this.#step();
    });
  }

  /** Completes the migration. */
  async continue(): Promise<void> {
    await this.#inTurn(async () => {
      while (!this.isFinished) await this.#step();
    });
  }

  /**
   * Rolls the migration back: migrated keys return, and the slot is stable on both nodes. If the target owns the
   * slot already, it is migrated back. Stopped nodes are skipped.
   * @throws RedisTestClusterError INVALID_ARGUMENT when it is done; COMMAND_FAILED when a node refuses.
   */
  async abort(): Promise<void> {
    await this.#inTurn(async () => {
      if (this.#state === 'aborted') return;
      if (this.#state === 'done')
        invalid(
          'abort()',
          `slot ${this.slot} has moved to ${this.target.name}; move it back with migrateSlot()`,
        );
      if (this.#state === 'node-dst' || this.#state === 'node-src') await this.#moveBack();
      else await this.#closeBoth();
      await this.#kit.time.advance(0);
      this.#state = 'aborted';
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.isFinished && !this.#kit.isStopped) await this.abort();
  }

  async #step(): Promise<void> {
    switch (this.#state) {
      case 'importing':
        await this.#setSlot(this.source, 'MIGRATING', this.target.id);
        this.#state = 'migrating';
        break;
      case 'migrating':
      case 'keys': {
        const next = this.#keysOf(this.source, this.#batch);
        if (next.length > 0) {
          await this.#migrate(next);
          this.#state = 'keys';
          break;
        }
        await this.#setSlot(this.target, 'NODE', this.target.id);
        this.#state = 'node-dst';
        break;
      }
      case 'node-dst':
        await this.#tellSource();
        this.#state = 'node-src';
        break;
      case 'node-src':
        for (const node of this.#kit.members) {
          if (node === this.source || node === this.target) continue;
          if (node.state === 'running' && node.role === 'master')
            await this.#setSlot(node, 'NODE', this.target.id);
        }
        this.#state = 'done';
        break;
      case 'done':
      case 'aborted':
        return;
    }
    await this.#kit.time.advance(0);
  }

  /** @param wanted how many, or which. All that are there when there are fewer. */
  async #moveKeys(wanted: number | readonly string[]): Promise<void> {
    if (this.#state === 'importing') await this.#step();
    if (typeof wanted !== 'number') {
      const present = new Set(this.#keysOf(this.source));
      const named = wanted.map(toByteString);
      const absent = named.filter((key) => !present.has(key));
      if (absent.length > 0)
        invalid(
          'migrateSlot()',
          `pauseAt: ${this.source.name} has no key ${absent.map(fromByteString).join(', ')} in slot ${this.slot}`,
        );
      await this.#migrate(named);
    } else {
      while (this.moved < wanted) {
        const next = this.#keysOf(this.source, Math.min(this.#batch, wanted - this.moved));
        if (next.length === 0) break;
        await this.#migrate(next);
      }
    }
    this.#state = 'keys';
    await this.#kit.time.advance(0);
  }

  async #migrate(keys: readonly ByteString[]): Promise<void> {
    try {
      await migrateKeys(this.#kit.pump, this.source, this.target, keys);
      this.#moved.push(...keys);
    } catch (error) {
      // Some may have gone before one was refused.
      const left = new Set(this.#keysOf(this.source));
      this.#moved.push(...keys.filter((key) => !left.has(key)));
      throw error;
    }
  }

  /** If that was its last slot and the target's update came first, it is a replica by now and would refuse. */
  async #tellSource(): Promise<void> {
    if (this.source.isRunning && this.source.role === 'replica') return;
    await this.#setSlot(this.source, 'NODE', this.target.id);
  }

  /** First the source, which otherwise sends the keys that come back away again. */
  async #closeBoth(): Promise<void> {
    const isOpen = ({ state }: TestNode): boolean => state === 'running';
    if (isOpen(this.source)) await this.#setSlot(this.source, 'STABLE');
    if (!isOpen(this.target)) return;
    if (isOpen(this.source)) await this.#returnKeys();
    await this.#setSlot(this.target, 'STABLE');
  }

  async #returnKeys(): Promise<void> {
    for (;;) {
      const keys = this.#keysOf(this.target, this.#batch);
      if (keys.length === 0) break;
      await migrateKeys(this.#kit.pump, this.target, this.source, keys, 'REPLACE');
    }
    this.#moved = [];
  }

  async #moveBack(): Promise<void> {
    if (this.#state === 'node-dst') await this.#tellSource();
    if (this.source.role === 'replica')
      invalid(
        'abort()',
        `slot ${this.slot} was the last one of ${this.source.name}, which is a replica of ${this.target.name} now; continue() instead`,
      );
    await this.#setSlot(this.source, 'IMPORTING', this.target.id);
    await this.#setSlot(this.target, 'MIGRATING', this.source.id);
    await this.#returnKeys();
    for (const node of [this.source, this.target]) await this.#setSlot(node, 'NODE', this.source.id);
  }

  #setSlot(node: TestNode, ...action: readonly string[]): Promise<void> {
    return setSlots(this.#kit.pump, node, [this.slot], ...action);
  }

  #keysOf(node: TestNode, most?: number): ByteString[] {
    return keysOfSlot(node, this.slot, most);
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#work.then(() => {
      this.#kit.assertRunning();
      this.#state = this.state;
      return work();
    });
    this.#work = done.catch(() => undefined);
    return done;
  }
}
