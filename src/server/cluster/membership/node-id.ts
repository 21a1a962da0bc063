/**
 * Validates node ids (cluster.c, verifyClusterNodeId). New ids are hexadecimal, but any lowercase letter is
 * valid.
 */

const NODE_ID = /^[a-z0-9]{40}$/;

export function isNodeId(text: string): boolean {
  return NODE_ID.test(text);
}
