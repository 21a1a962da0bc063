/** The masters that hold the data, and which of them holds a given key, also while its slot migrates. */
import { hashSlotOfBytes } from '../../../../../fixtures/key-slot.js';
import { type NodeDirectory, noSuchNode } from '../../../../api/node-directory.js';
import { throwInvalidArgument } from '../../../../base/arguments.js';
import { SLOT_COUNT } from '../../../../server/cluster/constants.js';
import type { SlotRanges } from '../../../../server/cluster/slots/slot-bitmap.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { clusterStateOf } from '../../nodes/cluster-state-of.js';
import type { TestNode } from '../../nodes/test-node.js';

export class DataMasters {
  /** The masters to read and write. A replaced one is among them while it answers, so that restore() empties it. */
  readonly nodes: readonly TestNode[];
  readonly #replaced: ReadonlySet<TestNode>;
  readonly #owners = new Array<TestNode | undefined>(SLOT_COUNT);
  /** The targets of migrating slots. */
  readonly #importers = new Map<number, TestNode>();

  /** @throws RedisTestClusterError INVALID_ARGUMENT if a master that holds data is stopped or paused. */
  constructor(call: string, deployment: NodeDirectory<TestNode>) {
    const { masters } = deployment;
    if (masters.length === 0)
      throwInvalidArgument(call, 'no master is running. Call restart() on it, or fail over to a replica.');
    this.#replaced = new Set(masters.filter((node) => deployment.isReplaced(node)));
    const hasData = (node: TestNode): boolean => this.counts(node) && node.slots.length > 0;
    this.nodes = masters.some((node) => clusterStateOf(node) !== null)
      ? masters.filter((node) => node.state === 'running' || hasData(node))
      : [deployment.nodeForSlot(0)];
    const owners = this.nodes.filter((node) => this.counts(node));
    // Where two masters claim a slot, the greater config epoch wins, and then the earlier node.
    for (const node of owners.reverse().sort((one, other) => epochOf(one) - epochOf(other))) {
      if (node.state !== 'running')
        throwInvalidArgument(
          call,
          `${node.name} is ${node.state}. Call ${node.isRunning ? 'resume()' : 'restart()'} on it first.`,
        );
      for (const [first, last] of dataSlotsOf(node)) this.#owners.fill(node, first, last + 1);
    }
    for (const node of this.nodes) this.#noteMigrations(call, node);
    if (this.#owners.includes(undefined)) this.#checkCoverage(call, deployment);
  }

  /** False for a master that has been replaced, whose keys and functions are outdated. */
  counts(node: TestNode): boolean {
    return !this.#replaced.has(node);
  }

  /** Whether clients are served this node's copy of the key. A deposed master has keys that no client sees. */
  serves(node: TestNode, key: ByteString): boolean {
    const slot = hashSlotOfBytes(key);
    return (
      (this.#owners[slot] ?? node) === node || clusterStateOf(node)?.slots.importingFrom.has(slot) === true
    );
  }

  owns(node: TestNode, key: ByteString): boolean {
    return this.#owners[hashSlotOfBytes(key)] === node;
  }

  /** Where a client's write of a new key would end up. */
  homeOf(key: ByteString): TestNode {
    const slot = hashSlotOfBytes(key);
    return (
      this.#importers.get(slot) ??
      this.#owners[slot] ??
      noSuchNode(`restore(): no node serves slot ${slot}. Nothing was changed.`)
    );
  }

  #noteMigrations(call: string, node: TestNode): void {
    for (const [slot, { id, ip, port }] of clusterStateOf(node)?.slots.migratingTo ?? []) {
      if (this.#owners[slot] !== node) continue;
      const target = this.nodes.find((other) => other.id === id);
      if (target === undefined || clusterStateOf(target)?.slots.importingFrom.has(slot) !== true)
        throwInvalidArgument(
          call,
          `slot ${slot} is migrating to ${ip}:${port}, which is down or not importing it. Finish or abort the migration first.`,
        );
      this.#importers.set(slot, target);
    }
  }

  #checkCoverage(call: string, { nodes }: NodeDirectory<TestNode>): void {
    // Outdated views come last, because they may name a former owner.
    const isOutdated = (node: TestNode): number => Number(node.state === 'paused' || !this.counts(node));
    const views = nodes
      .toSorted((one, other) => isOutdated(one) - isOutdated(other))
      .flatMap((node) => clusterStateOf(node) ?? []);
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      if (this.#owners[slot] !== undefined) continue;
      for (const { slots } of views) {
        const owner = slots.ownerOf(slot);
        if (owner !== null)
          throwInvalidArgument(
            call,
            `slot ${slot} has no running master (it was ${owner.ip}:${owner.port}). Restart that node, or call waitFor('ok') to let a replica take over.`,
          );
      }
    }
  }
}

/** The slots whose keys a master holds. A standalone server has the keys of all slots. */
export function dataSlotsOf(node: TestNode): SlotRanges {
  return clusterStateOf(node) === null ? [[0, SLOT_COUNT - 1]] : node.slots;
}

/** How to get more databases on such a node, as a sentence without its full stop. */
export function moreDatabasesAdvice(node: TestNode): string {
  return clusterStateOf(node) === null
    ? 'Raise the directive databases'
    : 'Use startServer(), or Valkey 9 with cluster-databases';
}

function epochOf(node: TestNode): number {
  return clusterStateOf(node)?.myself.configEpoch ?? 0;
}
