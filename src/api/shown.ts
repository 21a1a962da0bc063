/** How clusters and nodes are printed and compared: in failed assertions, console.log and snapshots. */
import { abbreviateSlotRanges, slotRangeText } from '../base/slot-text.js';
import { originalOfCopy, supportDiffCopies } from './diff-copies.js';
import type { SlotRanges } from './types/nodes.js';

/** The symbol that Node.js and assertion libraries use to format an object. */
export const INSPECT: unique symbol = Symbol.for('nodejs.util.inspect.custom');

/** A node in JSON and in snapshots. */
export interface NodeSummary {
  /** `host:port` */
  readonly name: string;
  readonly id: string;
  readonly role: 'master' | 'replica';
  readonly state: 'running' | 'paused' | 'stopped';
  /** As CLUSTER NODES writes them: `0-5460 7000`. */
  readonly slots: string;
  /** The name of its master; null for a master. */
  readonly master: string | null;
}

export abstract class ShownNode {
  /** The host for clients. toEqual() compares nodes by `host` and `port`. */
  declare readonly host: string;
  /** The port for clients. */
  declare readonly port: number;
  abstract get name(): string;
  abstract get id(): string;
  abstract get role(): 'master' | 'replica';
  abstract get state(): 'running' | 'paused' | 'stopped';
  abstract get slots(): SlotRanges;
  abstract get master(): { readonly name: string } | null;

  /** @param address returns its current address. */
  constructor(address: () => { readonly host: string; readonly port: number }) {
    // Own properties: without any, every node would be deeply equal to every other.
    Object.defineProperties(this, {
      host: { enumerable: true, get: () => address().host },
      port: { enumerable: true, get: () => address().port },
    });
    supportDiffCopies(this);
  }

  /** A short description: `127.0.0.1:7000 (master)`. Assertion libraries truncate after 40 characters. */
  toString(): string {
    return `${this.name} (${this.role}${this.state === 'running' ? '' : `, ${this.state}`})`;
  }

  toJSON(): NodeSummary {
    const { name, id, role, state, slots: ranges, master } = originalOfCopy(this);
    return {
      name,
      id,
      role,
      state,
      slots: ranges.map(slotRangeText).join(' '),
      master: master?.name ?? null,
    };
  }

  [INSPECT](): string {
    return this.toString();
  }
}

/** A cluster in JSON and in snapshots. */
export interface ClusterSummary {
  readonly seed: number;
  readonly nodes: readonly NodeSummary[];
}

export abstract class ShownCluster {
  abstract get seed(): number;
  abstract get nodes(): readonly ShownNode[];

  constructor() {
    supportDiffCopies(this);
  }

  /** One line for each node: `127.0.0.1:7000  master of 0-5460`. */
  toString(): string {
    const { seed, nodes } = this.toJSON();
    return [`Cluster (seed ${seed})`, ...nodes.map(describeNode)].join('\n');
  }

  toJSON(): ClusterSummary {
    const { seed, nodes } = originalOfCopy(this);
    return { seed, nodes: nodes.map((node) => node.toJSON()) };
  }

  [INSPECT](): string {
    return this.toString();
  }
}

function describeNode({ name, role, state, slots, master }: NodeSummary): string {
  const whose =
    role === 'replica' ? (master ?? 'an unknown node') : abbreviateSlotRanges(slots.split(' ')) || 'no slots';
  return `  ${name}  ${role} of ${whose}${state === 'running' ? '' : `, ${state}`}`;
}
