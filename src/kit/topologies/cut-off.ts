/**
 * Decides which nodes waitFor('ok') considers during a partition. The wait lasts until a cut-off primary has
 * been replaced, and then ignores that node and the others on its side.
 */

import type { Kit } from '../components/kit.js';
import type { TestNode } from '../components/nodes/test-node.js';

/**
 * The nodes of a standalone server or Sentinel group that waitFor('ok') checks. It leaves out a former
 * primary behind a partition, and the nodes that reach that node but not the new primary.
 * @param isCutOff whether a former primary cannot learn that it has been replaced.
 */
export function withoutCutOffPrimary(
  { members, links, nodes }: Pick<Kit, 'members' | 'links' | 'nodes'>,
  primary: TestNode,
  isCutOff: (former: TestNode) => boolean,
): readonly TestNode[] {
  if (!links.isCutting) return members;
  const reaches = (one: TestNode, other: TestNode): boolean => !links.separates('replication', one, other);
  const replaced = members.filter(
    (node) => node !== primary && node.state === 'running' && nodes.isReplaced(node) && isCutOff(node),
  );
  return members.filter(
    (node) =>
      !replaced.some((former) => node === former || (reaches(node, former) && !reaches(node, primary))),
  );
}
