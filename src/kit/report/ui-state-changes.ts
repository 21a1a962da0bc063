/** The changes in the web UI's state since a client's last request. In a large cluster, few nodes change. */
import type { Deployment } from '../topologies/deployment.js';
import type { ApiEvent } from './api-event.js';
import type { UiNode, UiState } from './ui-state.js';

/** An update of the web UI's state. Omitted fields are unchanged. */
export interface UiStateChanges extends Partial<Omit<UiState, 'nodes'>> {
  /** The sequence number of this update. Pass it as `since` in the next request. */
  readonly number: number;
  /** The names of all nodes, in order. Omitted if the list is unchanged. */
  readonly names?: readonly string[];
  /** The nodes that have changed. */
  readonly nodes: readonly UiNode[];
}

/** The state of a Shell's connection to one node. */
export interface UiShellSession {
  readonly node: string;
  readonly db: number;
  readonly isInTransaction: boolean;
}

/** All that a page polls for. */
export interface UiUpdate extends UiStateChanges {
  readonly events?: readonly ApiEvent[];
  readonly sessions?: readonly UiShellSession[];
}

/** The prefix under which ChangeTracker stores a node, to tell it from the other fields of the state. */
const NODE = 'node ';

interface Part {
  readonly json: string;
  /** The sequence number of the update in which this value last changed. */
  readonly number: number;
}

/** Remembers each field and node of the state, once for all clients, with the number of its last change. */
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
    // Forget removed nodes, because one that comes back must be sent again, even if it is unchanged.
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

/**
 * The parts of the state that a client does not have yet.
 * @param since the number of its last update, or 0.
 */
export function uiStateChangesOf(cluster: Deployment, picture: UiState, since: number): UiStateChanges {
  const tracker = trackers.get(cluster) ?? new ChangeTracker();
  trackers.set(cluster, tracker);
  return tracker.changesIn(picture, since);
}

/** Applies the changes to the previous state. */
export function applyUiStateChanges(
  known: UiState | null,
  { number: _, names, nodes, ...others }: UiStateChanges,
): UiState {
  const byName = new Map([...(known?.nodes ?? []), ...nodes].map((node) => [node.name, node]));
  const order = names ?? known?.nodes.map(({ name }) => name) ?? [];
  return { ...(known as UiState), ...others, nodes: order.map((name) => byName.get(name) as UiNode) };
}
