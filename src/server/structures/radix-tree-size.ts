/** Counts the nodes that Redis's radix tree would have (rax.c), for XINFO STREAM and memory estimates. */

/** @param keys ascending and unique, as big-endian unsigned integers of `keyBytes` bytes. */
export function radixTreeNodes(keys: readonly bigint[], keyBytes: number): number {
  if (keys.length === 0) return 1;
  // The depths of the branching nodes on the path from the root to the previous key.
  const open: number[] = [];
  let nodes = 0;
  // A run of bytes without branches is one node. A branching point is another, which holds the first byte of
  // each child.
  const close = (depth: number, parent: number): void => {
    nodes += depth > parent + 1 ? 2 : 1;
  };
  for (let index = 0; index < keys.length; index++) {
    const next = keys[index + 1];
    const shared = next === undefined ? -1 : sharedBytes(keys[index] as bigint, next, keyBytes);
    const before = open.at(-1) ?? -1;
    close(keyBytes, Math.max(before, shared));
    while (open.length > 0 && (open.at(-1) as number) > shared) {
      const depth = open.pop() as number;
      close(depth, Math.max(open.at(-1) ?? -1, shared));
    }
    if (shared >= 0 && open.at(-1) !== shared) open.push(shared);
  }
  return nodes;
}

function sharedBytes(first: bigint, second: bigint, keyBytes: number): number {
  const differing = (first ^ second).toString(16).length;
  return keyBytes - Math.ceil(differing / 2);
}
