/** What reset() does for the clients that stay connected, on every backend. */

import type { ClientSession } from '../../../server/node/clients/client-session.js';
import type { Core } from '../core.js';
import type { TestNode } from '../nodes/test-node.js';
import type { Time } from '../time/time.js';

/** How often real servers are polled while a reply that a fault applies to is on its way. */
const MAX_POLLS = 5;

/**
 * Ends the effects that faults have left on client connections. A stalled connection continues, so that its
 * commands run before the data is deleted: after a close, the client would send them again during the next
 * test. One that was never accepted is closed.
 */
export async function repairConnections(kit: Core & { readonly time: Time }): Promise<void> {
  for (let poll = 0; poll < MAX_POLLS && kit.members.some(awaitsFaultyReply); poll++) await kit.time.settle();
  kit.pump.input(() => {
    for (const link of [...kit.network.unansweredClients]) link.destroy();
    kit.network.endHalfOpenClients();
  });
  forEachClient(kit, (session) => session.endFaults());
}

/**
 * Waits for real servers to answer the commands that faults have just released. If they were stopped first,
 * clients would send those again.
 */
export async function awaitReleasedCommands(kit: Core & { readonly time: Time }): Promise<void> {
  const owesReply = ({ state, instance }: TestNode): boolean => state === 'running' && !instance.hasAnswered;
  for (let poll = 0; poll < MAX_POLLS && kit.members.some(owesReply); poll++) await kit.time.settle();
}

/**
 * Lets built-in nodes run the commands that have been sent, and then no further ones until releaseClients().
 */
export async function holdClients({ time, pump, members }: Core & { readonly time: Time }): Promise<void> {
  await time.settle();
  pump.input(() => {
    for (const { process } of members) process.holdClients();
  });
}

export function releaseClients({ pump, members }: Core): void {
  pump.input(() => {
    for (const { instance } of members) instance.builtIn?.releaseClients();
  });
}

export function markScriptsLost(kit: Core): void {
  forEachClient(kit, (session) => session.sentScripts?.markLost());
}

function awaitsFaultyReply({ instance }: TestNode): boolean {
  return (
    !instance.hasAnswered && [...instance.node.sessions.values()].some(({ blocked }) => blocked !== null)
  );
}

function forEachClient({ pump, members }: Core, run: (session: ClientSession) => void): void {
  pump.input(() => {
    for (const { instance, isRunning } of members) {
      if (!isRunning) continue;
      const sessions = [...instance.node.sessions.values()].filter(({ isIntercepted }) => isIntercepted);
      if (sessions.length > 0)
        instance.deliver(() => {
          for (const session of sessions) run(session);
        });
    }
  });
}
