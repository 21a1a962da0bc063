/** What reset() does for the clients that stay connected, on every backend. */

import type { ClientSession } from '../../../server/node/clients/client-session.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import type { DeploymentTime } from '../time/time.js';

/** How often real servers are polled while a reply that a fault applies to is on its way. */
const MAX_POLLS = 5;

/**
 * Ends the effects that faults have left on client connections. A stalled connection continues, so that its
 * commands run before the data is deleted: after a close, the client would send them again during the next
 * test. One that was never accepted is closed.
 */
export async function repairConnections(
  kit: DeploymentState & { readonly time: DeploymentTime },
): Promise<void> {
  for (let poll = 0; poll < MAX_POLLS && kit.members.some(awaitsFaultyReply); poll++) await kit.time.settle();
  kit.clockController.input(() => {
    for (const link of [...kit.network.unansweredClients]) link.destroy();
    kit.network.endHalfOpenClients();
  });
  forEachClient(kit, (session) => session.endFaults());
}

/**
 * Waits for real servers to answer the commands that faults have just released. If they were stopped first,
 * clients would send those again.
 */
export async function awaitReleasedCommands(
  kit: DeploymentState & { readonly time: DeploymentTime },
): Promise<void> {
  const owesReply = ({ state, backendNode }: TestNode): boolean =>
    state === 'running' && !backendNode.hasAnswered;
  for (let poll = 0; poll < MAX_POLLS && kit.members.some(owesReply); poll++) await kit.time.settle();
}

/**
 * Lets built-in nodes run the commands that have been sent, and then no further ones until releaseClients().
 */
export async function holdClientCommands({
  time,
  clockController,
  members,
}: DeploymentState & { readonly time: DeploymentTime }): Promise<void> {
  await time.settle();
  clockController.input(() => {
    for (const { process } of members) process.holdClients();
  });
}

export function releaseClientCommands({ clockController, members }: DeploymentState): void {
  clockController.input(() => {
    for (const { backendNode } of members) backendNode.builtIn?.releaseClients();
  });
}

export function markScriptsLost(kit: DeploymentState): void {
  forEachClient(kit, (session) => session.sentScripts?.markLost());
}

function awaitsFaultyReply({ backendNode }: TestNode): boolean {
  return (
    !backendNode.hasAnswered &&
    [...backendNode.node.sessions.values()].some(({ blocked }) => blocked !== null)
  );
}

function forEachClient(
  { clockController, members }: DeploymentState,
  run: (session: ClientSession) => void,
): void {
  clockController.input(() => {
    for (const { backendNode, isRunning } of members) {
      if (!isRunning) continue;
      const sessions = [...backendNode.node.sessions.values()].filter(({ isIntercepted }) => isIntercepted);
      if (sessions.length > 0)
        backendNode.deliver(() => {
          for (const session of sessions) run(session);
        });
    }
  });
}
