/** Conditions as values, for those who cannot send a function. */

import { checkEventKind, type EventKind } from '../events/event-log.js';
import type { Events } from '../events/events.js';
import { checkOptions, invalid, show } from '../faults/message-filter.js';
import type { NodeDirectory } from '../nodes/node-directory.js';
import type { TestNode } from '../nodes/test-node.js';
import type { WaitCondition } from './time.js';

/**
 * A moment that has a name; exactly one of these.
 *
 * - `{ role: 'master', node }`: the node runs and has that role.
 * - `{ state: 'stopped', node }`
 * - `{ slot: 42, node }`: a running node serves the slot; `node`: that one, left out: any but `not`.
 * - `{ event: 'promoted', node, times }`: from now on so many events of that kind, if given of that node.
 */
export type NamedMoment<Node = TestNode> =
  | {
      /**
       * The node runs and has that role by its own view.
       * @example
       * await cluster.waitFor({ role: 'master', node: replica });
       */
      readonly role: 'master' | 'replica';
      /** Which node. */
      readonly node: Node;
    }
  | {
      /**
       * The node is in that state.
       * @example
       * await cluster.waitFor({ state: 'running', node });
       */
      readonly state: 'running' | 'paused' | 'stopped';
      /** Which node. */
      readonly node: Node;
    }
  | {
      /**
       * A running node serves this hash slot.
       * @example
       * await cluster.waitFor({ slot: 42, not: oldMaster });
       */
      readonly slot: number;
      /** It is this one. Default: any. */
      readonly node?: Node;
      /** It is any but this one. */
      readonly not?: Node;
    }
  | {
      /**
       * Something of this kind happens from now on.
       * @example
       * await cluster.waitFor({ event: 'promoted', times: 2 });
       */
      readonly event: EventKind;
      /** Reported by this node. Default: by any. */
      readonly node?: Node;
      /** So often. Default 1. */
      readonly times?: number;
    };

/** What a condition reads from a handle. */
interface Observed {
  readonly parts: { readonly nodes: NodeDirectory<TestNode>; readonly events: Events };
}

/** As it came in. */
interface GivenMoment {
  readonly role?: string;
  readonly state?: string;
  readonly slot?: number;
  readonly event?: EventKind;
  readonly node?: TestNode;
  readonly not?: TestNode;
  readonly times?: number;
}

/** A named moment as a function; what is none is left as it is, for whoever takes it. */
export function momentOf<Condition>(
  call: string,
  given: Condition | NamedMoment,
): Condition | ((handle: Observed) => boolean) {
  if (typeof given !== 'object' || given === null) return given as Condition;
  return conditionOf(call, given) as (handle: Observed) => boolean;
}

type Named = Exclude<WaitCondition, (...args: never[]) => unknown>;

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function conditionOf(call: string, given: unknown): Named | ((handle: Observed) => boolean) {
  if (given === 'ok' || given === 'converged' || given === 'in-sync') return given;
  if (typeof given !== 'object' || given === null)
    invalid(
      call,
      `takes 'ok', 'converged', 'in-sync', { role, node }, { state, node }, { slot, node } or { event }, got ${show(given)}`,
    );
  const { role, state, slot, event, node, not, times = 1 } = given as GivenMoment;
  const what = (names: readonly string[]): void => checkOptions(`${call} condition`, given, names);
  if (role !== undefined) {
    what(['role', 'node']);
    return () => node?.isRunning === true && node.role === role;
  }
  if (state !== undefined) {
    what(['state', 'node']);
    return () => node?.state === state;
  }
  if (slot !== undefined) {
    what(['slot', 'node', 'not']);
    return ({ parts }) => {
      const owner = parts.nodes.nodeForSlot(slot);
      return (
        owner.isRunning && owner.role === 'master' && owner !== not && (node === undefined || owner === node)
      );
    };
  }
  what(['event', 'node', 'times']);
  checkEventKind(call, event);
  let since: number | null = null;
  return ({ parts }) => {
    const found = parts.events.eventsWith({ kind: event, ...(node === undefined ? {} : { node }) }).length;
    since ??= found;
    return found - since >= times;
  };
}
