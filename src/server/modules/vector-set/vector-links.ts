/**
 * Builds the graph that a real server needs to search a loaded vector set. It links nearby elements in both
 * directions.
 */

import { distanceOf } from './vector.js';
import type { VectorElement, VectorSet } from './vector-set.js';

export type NeighbourGraph = Map<VectorElement, (readonly [other: VectorElement, distance: number])[]>;

/** How many earlier elements are searched for neighbours. All pairs of a large set would take too long. */
const CANDIDATES = 300;

export function buildNeighbourGraph(set: VectorSet): NeighbourGraph {
  const { quantization, links: perElement } = set.shape;
  const graph: NeighbourGraph = new Map();
  /** The elements that still have room for links, in insertion order. */
  let open: VectorElement[] = [];
  for (const [, element] of set.entries()) {
    const nearest = open
      .slice(-CANDIDATES)
      .map((other) => [other, distanceOf(element.vector, other.vector, quantization)] as const)
      .sort(([, one], [, other]) => one - other)
      .slice(0, perElement);
    graph.set(element, [...nearest]);
    for (const [other, distance] of nearest) graph.get(other)?.push([element, distance]);
    open.push(element);
    if (nearest.some(([other]) => (graph.get(other)?.length ?? 0) >= 2 * perElement)) {
      open = open.filter((other) => (graph.get(other)?.length ?? 0) < 2 * perElement);
    }
  }
  return graph;
}
