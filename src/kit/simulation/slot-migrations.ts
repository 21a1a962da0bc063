/**
 * Migrates slots with the commands of redis-cli --cluster reshard, one command at a time while faults come
 * and go. If the server version supports it, about half of the migrations are atomic. One that fails is left
 * as it is, and repaired in the end as redis-cli --cluster fix does.
 */

import type { TestNode } from '../components/nodes/test-node.js';
import { WireErrorReply, type WireReply } from './clients/wire-reply.js';
import type { SimulationContext } from './context.js';
import { type Invariant, type LoggedEvent, requireClusterState } from './invariants/invariant.js';
import { oneChanceIn, pick } from './pick.js';
import type { RepairContext } from './repairs.js';

interface Move {
  readonly slot: number;
  readonly source: TestNode;
  readonly target: TestNode;
  /** The remaining steps of the migration. The first step is repeated until it removes itself. */
  readonly steps: (() => void)[];
  /** Whether the migration is waiting for the reply to a command. */
  isWaiting: boolean;
  /** Whether a fault or an error interrupted the migration, so that the slot's keys may be on any node. */
  isDisturbed: boolean;
}

const MAX_MOVES = 2;
const KEYS_OF_BATCH = '3';
/** How often the final repair looks for keys that were left on the wrong node. */
const MAX_REPAIRS = 10;
/** The timeout of MIGRATE. It is shorter than redis-cli's, because MIGRATE blocks the source node. */
const MIGRATE_TIMEOUT_MS = '500';

export class SimulatedMigrations implements Invariant {
  readonly #run: SimulationContext;
  readonly #moves = new Set<Move>();
  readonly #toRepair = new Set<number>();

  constructor(run: SimulationContext) {
    this.#run = run;
  }

  /** Starts to migrate a random slot. */
  begin(): void {
    const { cluster, slotsInUse, openSlots, movedSlots, random, note } = this.#run;
    if ([...this.#moves].filter(({ isDisturbed }) => !isDisturbed).length >= MAX_MOVES) return;
    const slot = pick(slotsInUse, random);
    const source = this.#ownerOf(slot);
    const targets = this.#masters.filter(
      (node) => node !== source && requireClusterState(node).myself.slots.count > 0,
    );
    if (source === undefined || targets.length === 0 || openSlots.has(slot)) return;
    const target = pick(targets, random);
    note(`slot ${slot} begins to move from ${source.name} to ${target.name}`);
    const move: Move = { slot, source, target, steps: [], isWaiting: false, isDisturbed: false };
    const isAtomic =
      familyOf(source) !== undefined && familyOf(source) === familyOf(target) && oneChanceIn(2, random);
    move.steps.push(...(isAtomic ? this.#atomicSteps(move) : this.#keyByKeySteps(move)));
    this.#moves.add(move);
    openSlots.add(slot);
    movedSlots.add(slot);
    if (
      cluster.faults.length > 0 ||
      cluster.nodes.some((node) => node.state !== 'running' || !requireClusterState(node).ok)
    )
      this.#disturb(move);
  }

  /**
   * Advances migrations by a step at random, even interrupted ones, because an operator does not notice every
   * fault.
   */
  afterRound(): void {
    for (const move of [...this.#moves])
      if (!move.isWaiting && oneChanceIn(2, this.#run.random)) move.steps[0]?.();
  }

  onFault(): void {
    for (const move of this.#moves) this.#disturb(move);
  }

  onEvent(_node: TestNode, { kind }: LoggedEvent): void {
    if (kind === 'promoted' || kind === 'became-replica' || kind === 'state-changed') this.onFault();
  }

  /**
   * Closes all open slots and moves their keys to their owners. All nodes must be running.
   * @param untilAgreed waits until all nodes agree on the owners of the slots.
   */
  async repair({ ask }: RepairContext, untilAgreed: () => Promise<void>): Promise<void> {
    this.#moves.clear();
    // Cancel atomic imports, which Redis would retry forever.
    for (const node of this.#masters) {
      const { slotMigrations } = node.process.node;
      if (slotMigrations?.family === 'redis' && slotMigrations.isAnyImporting)
        await ask(node, 'CLUSTER', 'MIGRATION', 'CANCEL', 'ALL');
    }
    for (const slot of this.#toRepair) {
      for (const node of this.#masters) await ask(node, 'CLUSTER', 'SETSLOT', slot, 'STABLE');
    }
    // Repeat until no key is misplaced. A master that waits for another one in MIGRATE may be replaced
    // meanwhile, by a replica that still has the keys.
    let rounds = 0;
    do await untilAgreed();
    while (rounds++ < MAX_REPAIRS && (await this.#bringBackKeys(ask)));
    this.#toRepair.clear();
    this.#run.openSlots.clear();
    this.#run.monitor.acknowledgedWrites.forbidLosses();
  }

  /**
   * Migrates misplaced keys to the owners of their slots.
   * @returns false if there were none.
   */
  async #bringBackKeys(ask: RepairContext['ask']): Promise<boolean> {
    let isAnyMisplaced = false;
    for (const slot of this.#toRepair) {
      const owner = this.#ownerOf(slot);
      for (const node of this.#masters) {
        if (
          owner === undefined ||
          node === owner ||
          requireClusterState(node).host.keys.countKeysInSlot(slot) === 0
        )
          continue;
        isAnyMisplaced = true;
        await ask(node, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', owner.id);
        const keys = node.process.node.keyspace.database(0).keysInSlot(slot, Number.POSITIVE_INFINITY);
        await ask(node, 'MIGRATE', owner.host, owner.port, '', 0, 5000, 'REPLACE', 'KEYS', ...keys);
        await ask(node, 'CLUSTER', 'SETSLOT', slot, 'STABLE');
      }
    }
    return isAnyMisplaced;
  }

  get #masters(): TestNode[] {
    return this.#run.cluster.masters.filter(({ state }) => state === 'running');
  }

  #ownerOf(slot: number): TestNode | undefined {
    return this.#masters.find((node) => requireClusterState(node).myself.slots.has(slot));
  }

  #keyByKeySteps(move: Move): Move['steps'] {
    const { slot, source, target } = move;
    const setSlot = (node: TestNode, action: string, other: TestNode) => () =>
      this.#send(move, node, ['CLUSTER', 'SETSLOT', String(slot), action, other.id]);
    const others = this.#masters.filter((node) => node !== source && node !== target).reverse();
    return [
      setSlot(target, 'IMPORTING', source),
      setSlot(source, 'MIGRATING', target),
      () => this.#migrateBatch(move),
      ...[target, source, ...others].map((node) => setSlot(node, 'NODE', target)),
      () => this.#finish(move),
    ];
  }

  #migrateBatch(move: Move): void {
    const { slot, source, target } = move;
    const migrate = ['MIGRATE', target.host, String(target.port), '', '0', MIGRATE_TIMEOUT_MS, 'KEYS'];
    this.#send(move, source, ['CLUSTER', 'GETKEYSINSLOT', String(slot), KEYS_OF_BATCH], (reply) => {
      const keys = reply as readonly string[];
      if (keys.length === 0) move.steps.shift();
      else
        this.#run.router.defer(() =>
          this.#send(move, source, [...migrate, ...keys], () => this.#onMigrated(move)),
        );
    });
  }

  /** The steps of an atomic migration. Valkey starts it on the source, and Redis on the target. */
  #atomicSteps(move: Move): Move['steps'] {
    const { slot, source, target } = move;
    const range = [String(slot), String(slot)];
    const leader = familyOf(source) === 'redis' ? target : source;
    const start = (): void => {
      this.#run.monitor.acknowledgedWrites.onAtomicMove(slot, target);
      if (leader === target) this.#send(move, target, ['CLUSTER', 'MIGRATION', 'IMPORT', ...range]);
      else this.#send(move, source, ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...range, 'NODE', target.id]);
    };
    // The migration is over when the slot has its new owner and the old one has deleted the keys.
    const checkEnd = (): void => {
      const latest = leader.process.node.slotMigrations?.latestOf(slot);
      if (latest?.isFinished !== true) return;
      if (!latest.hasMoved) this.#giveUp(move);
      else if (requireClusterState(source).host.keys.countKeysInSlot(slot) === 0) {
        this.#onMigrated(move);
        this.#finish(move);
      }
    };
    return [start, checkEnd].map(
      (step) => () => (source.isRunning && target.isRunning ? step() : this.#giveUp(move)),
    );
  }

  /**
   * Sends one command of a migration, and abandons the migration on an error.
   * @param onSuccess default: the migration goes on with its next step.
   */
  #send(
    move: Move,
    node: TestNode,
    argv: readonly string[],
    onSuccess: (reply: WireReply) => void = () => move.steps.shift(),
  ): void {
    if (!node.isRunning) {
      this.#giveUp(move);
      return;
    }
    move.isWaiting = true;
    this.#run.router.sendOnce(node, argv, (reply) => {
      move.isWaiting = false;
      if (reply === undefined || reply instanceof WireErrorReply) this.#giveUp(move);
      else onSuccess(reply);
    });
  }

  #onMigrated({ slot, source, target, isDisturbed }: Move): void {
    if (!isDisturbed) this.#run.monitor.acknowledgedWrites.onMigrated(slot, source, target);
  }

  #finish(move: Move): void {
    this.#run.note(`slot ${move.slot} has moved to ${move.target.name}`);
    this.#run.monitor.acknowledgedWrites.onAtomicMove(move.slot, null);
    this.#moves.delete(move);
    if (!move.isDisturbed) this.#run.openSlots.delete(move.slot);
  }

  #giveUp(move: Move): void {
    this.#disturb(move);
    this.#moves.delete(move);
  }

  #disturb(move: Move): void {
    if (move.isDisturbed) return;
    move.isDisturbed = true;
    this.#toRepair.add(move.slot);
    this.#run.monitor.acknowledgedWrites.allowLossesIn(move.slot);
  }
}

/** Which kind of atomic slot migration the node supports, or undefined if it has none. */
function familyOf(node: TestNode): 'redis' | 'valkey' | undefined {
  return node.process.node.slotMigrations?.family;
}
