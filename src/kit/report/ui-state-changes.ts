/** The changes in the web UI's state since a client's last request. In a large cluster, few nodes change. */
import type { Deployment } from '../topologies/deployment.js';
import type { UiNode, UiState } from './ui-state.js';

/** Omitted parts are unchanged. */
export interface UiStateChanges extends Partial<Omit<UiState, 'nodes'>> {
  /** Pass it as `since` in the next request. */
  readonly number: number;
  /** All nodes by name, in their order; left out while these are the same. */
  readonly names?: readonly string[];
  /** Those that changed. */
  readonly nodes: readonly UiNode[];
}

/** The prefix of a node's key among the parts. */
const NODE = 'node ';

interface Part {
  readonly json: string;
  /** The picture in which it changed. */
  readonly number: number;
}

/** Keeps each part once for all clients, with the number of its last change. */
class ChangeTracker {
  readonly #parts = new Map<string, Part>();
  #number = 0;

  changesIn({ nodes, ...others }: UiState, since: number): UiStateChanges {
    this.#number++;
    const isNew = (name: string, value: unknown): boolean => {
      const json = JSON.stringify(value);
      const known = this.#parts.get(name);
      const number = known?.json === json ? known.number : this.#number;
      if (known?.number !== number) this.#parts.set(name, { json, number });
      return number > since;
    };
    const names = nodes.map(({ name }) => name);
    const hasNames = isNew('names', names);
    // A node that comes back must be sent again, even if it is unchanged.
    for (const part of hasNames ? this.#parts.keys() : [])
      if (part.startsWith(NODE) && !names.includes(part.slice(NODE.length))) this.#parts.delete(part);
    return {
      number: this.#number,
      ...(hasNames ? { names } : {}),
      nodes: nodes.filter((node) => isNew(NODE + node.name, node)),
      ...Object.fromEntries(Object.entries(others).filter(([name, value]) => isNew(name, value))),
    };
  }
}

const trackers = new WeakMap<Deployment, ChangeTracker>();

/** @param since the number of the last result, or 0. */
export function changesOf(cluster: Deployment, picture: UiState, since: number): UiStateChanges {
  const tracker = trackers.get(cluster) ?? new ChangeTracker();
  trackers.set(cluster, tracker);
  return tracker.changesIn(picture, since);
}

/** Applies the changes to the previous state. */
export function withChanges(
  known: UiState | null,
  { number: _, names, nodes, ...others }: UiStateChanges,
): UiState {
  const byName = new Map([...(known?.nodes ?? []), ...nodes].map((node) => [node.name, node]));
  const order = names ?? known?.nodes.map(({ name }) => name) ?? [];
  return { ...(known as UiState), ...others, nodes: order.map((name) => byName.get(name) as UiNode) };
}
