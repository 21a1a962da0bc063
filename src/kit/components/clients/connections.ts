/** Selects the open connections of clients, and acts on them. */

import type { ConnectionFilter } from '../../../api/types/clients.js';
import type { Session } from '../../../server/commands/session.js';
import type { ClientSession } from '../../../server/node/clients/client-session.js';
import type { DeploymentState } from '../deployment-state.js';
import { clientPredicate } from '../faults/call-filter.js';
import type { TestNode } from '../nodes/test-node.js';

interface Connection {
  readonly node: TestNode;
  readonly session: ClientSession;
}

/** Each says whether a session belongs to a drill's script, whose connections are no part of the application. */
export const sessionFilters = new Set<(session: Session) => boolean>();

export function isHiddenSession(session: Session): boolean {
  for (const isHidden of sessionFilters) if (isHidden(session)) return true;
  return false;
}

export function selectConnections(nodes: readonly TestNode[], filter: ConnectionFilter): Connection[] {
  const matches = clientPredicate(filter.client);
  return nodes
    .filter(({ isRunning }) => isRunning)
    .flatMap((node) =>
      [...node.backendNode.node.sessions.values()]
        .filter((session) => session.isIntercepted && !session.isReplica && matches(session))
        .filter((session) => !isHiddenSession(session))
        .map((session) => ({ node, session })),
    );
}

/** Calls `run` for each connection in its node's event loop. A paused node runs it when it resumes. */
export function forEachSession(
  { clockController }: Pick<DeploymentState, 'clockController'>,
  connections: readonly Connection[],
  run: (session: ClientSession) => void,
): void {
  clockController.input(() => {
    for (const { node, session } of connections) node.backendNode.deliver(() => run(session), session);
  });
}

/**
 * Resets the connections of clients. Replies that a fault holds or delays are lost.
 * @returns the number of connections.
 */
export function resetConnections(
  kit: Pick<DeploymentState, 'clockController' | 'network'>,
  nodes: readonly TestNode[],
  filter: ConnectionFilter,
): number {
  const open = selectConnections(nodes, filter);
  const matches = clientPredicate(filter.client);
  const closing = [...kit.network.heldCloses]
    .filter(
      ([session, host]) => session.closed && nodes.some(({ name }) => name === host) && matches(session),
    )
    .map(([session]) => session);
  let count = open.length;
  kit.clockController.input(() => {
    for (const session of closing) if (session.resetIfHeld()) count++;
    for (const { node, session } of open) {
      session.resetIfHeld();
      node.backendNode.deliver(() => session.endWith('reset'), session);
    }
  });
  return count;
}
