/** The data of a cluster, taken down and brought back: keys of every type with what is left of their lives, and functions. */
import { slotForKey } from '../../../fixtures/keys.js';
import { invalid, show } from '../../base/arguments.js';
import { nextLoopTurn } from '../../io/natives.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { CommandArgument } from '../../protocol/types/nodes.js';
import { CommandClient } from '../nodes/command-client.js';
import type { TestNode } from '../nodes/test-node.js';

/**
 * What `cluster.snapshot()` gives. It is plain JSON: `JSON.stringify()` makes a file of it, `JSON.parse()` takes it out again,
 * and it fits every cluster, with other masters and other owners of slots too.
 */
export interface ClusterSnapshot {
  /** By which restore() knows it. */
  readonly format: 'redis-test-cluster snapshot 1';
  /** Each with its name, its value as DUMP gives it (both in base64), and the milliseconds it had to live; null: for ever. */
  readonly keys: readonly (readonly [key: string, value: string, ttlMs: number | null])[];
  /** As FUNCTION DUMP gives them, in base64; null where there are none. */
  readonly functions: string | null;
}

const FORMAT = 'redis-test-cluster snapshot 1';
/** Commands that go to a node in one piece; clients get a turn after each. */
const PIECE = 1000;

/** What taking down and bringing back data need of their cluster. */
export interface DataOwner {
  readonly pump: RealTimePump;
  readonly nodes: readonly TestNode[];
  nodeForSlot(slot: number): TestNode;
  /** Lets what was sent at this moment arrive: replicas get what their masters got. */
  deliverDue(): Promise<void>;
}

export class Data {
  readonly #owner: DataOwner;

  constructor(owner: DataOwner) {
    this.#owner = owner;
  }

  async snapshot(): Promise<ClusterSnapshot> {
    const keys: (readonly [string, string, number | null])[] = [];
    let functions: string | null = null;
    for (const node of this.#masters) {
      const names = (await node.instance.keyNames()).map((name) => Buffer.from(name, 'latin1'));
      const asked = names.flatMap((name) => [
        ['DUMP', name],
        ['PTTL', name],
      ]);
      const answers = await this.#run(node, asked);
      for (const [index, name] of names.entries()) {
        const [value, ttlMs] = [answers[2 * index], answers[2 * index + 1]];
        // It expired, and nobody has looked since.
        if (!Buffer.isBuffer(value) || ttlMs === -2) continue;
        keys.push([
          name.toString('base64'),
          value.toString('base64'),
          Number(ttlMs) < 0 ? null : Number(ttlMs),
        ]);
      }
      if (functions !== null || !hasFunctions(node)) continue;
      const [library] = await this.#run(node, [['FUNCTION', 'DUMP']]);
      functions = (library as Buffer).toString('base64');
    }
    return { format: FORMAT, keys, functions };
  }

  async restore(saved: ClusterSnapshot): Promise<void> {
    if (saved?.format !== FORMAT || !Array.isArray(saved.keys))
      invalid(
        'restore()',
        `takes what cluster.snapshot() gave, or JSON.parse() of its file, got ${show(saved)}`,
      );
    const commands = new Map<TestNode, CommandArgument[][]>(
      this.#masters.map((node) => [node, [['FLUSHALL'], ...functionsOf(node, saved)]]),
    );
    const owners = new Map<number, CommandArgument[][] | undefined>();
    for (const [key, value, ttlMs] of saved.keys) {
      const name = Buffer.from(key, 'base64');
      const slot = slotForKey(name);
      if (!owners.has(slot)) owners.set(slot, commands.get(this.#owner.nodeForSlot(slot)));
      const list =
        owners.get(slot) ?? invalid('restore()', `slot ${slot} has no running master; waitFor('ok')`);
      list.push(['RESTORE', name, ttlMs === null ? 0 : Math.max(1, ttlMs), Buffer.from(value, 'base64')]);
    }
    for (const [node, list] of commands) await this.#run(node, list);
    await this.#owner.deliverDue();
  }

  get #masters(): TestNode[] {
    return this.#owner.nodes.filter(({ isRunning, role }) => isRunning && role === 'master');
  }

  /** On a connection of its own: that of command() may be in the middle of something. */
  async #run(node: TestNode, commands: readonly (readonly CommandArgument[])[]): Promise<unknown[]> {
    if (node.state === 'paused')
      invalid('snapshot() and restore()', `${node.name} is paused and answers nothing; resume() it`);
    const client = new CommandClient(node.instance, this.#owner.pump, { isOperator: true });
    const replies: unknown[] = [];
    try {
      for (let first = 0; first < commands.length; first += PIECE) {
        if (first > 0) await nextLoopTurn();
        replies.push(...(await client.runAllForBytes(commands.slice(first, first + PIECE))));
      }
    } finally {
      client.close();
    }
    return replies;
  }
}

function hasFunctions(node: TestNode): boolean {
  return node.instance.node.commands.get('function') !== undefined;
}

function functionsOf(node: TestNode, { functions }: ClusterSnapshot): CommandArgument[][] {
  if (!hasFunctions(node)) return [];
  if (functions === null) return [['FUNCTION', 'FLUSH']];
  return [['FUNCTION', 'RESTORE', Buffer.from(functions, 'base64'), 'FLUSH']];
}
