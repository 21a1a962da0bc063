/** Conditions as values, for those who cannot send a function. */

import type { NodeDirectory } from '../../protocol/node-directory.js';
import type { Events } from '../events/events.js';
import type { TestNode } from '../nodes/test-node.js';
import type { NamedMoment } from '../types.js';

/** What a condition reads from a handle. */
interface Observed {
  readonly parts: { readonly nodes: NodeDirectory<TestNode>; readonly events: Events };
}

/** Turns a condition written as data into a function, and leaves any other as it is. */
export function momentOf<Condition>(
  given: Condition | NamedMoment,
): Condition | ((handle: Observed) => boolean) {
  return typeof given === 'object' ? predicateOf(given as NamedMoment) : given;
}

function predicateOf(given: NamedMoment): (handle: Observed) => boolean {
  if ('role' in given) return () => given.node.isRunning && given.node.role === given.role;
  if ('state' in given) return () => given.node.state === given.state;
  if ('slot' in given)
    return ({ parts }) => {
      const owner = parts.nodes.nodeForSlot(given.slot);
      return (
        owner.isRunning && owner.role === 'master' && owner !== given.not && owner === (given.node ?? owner)
      );
    };
  const { event, node, times = 1 } = given;
  let since: number | null = null;
  return ({ parts }) => {
    const found = parts.events.eventsWith({ kind: event, ...(node === undefined ? {} : { node }) }).length;
    since ??= found;
    return found - since >= times;
  };
}
