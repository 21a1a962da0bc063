/**
 * The router of a thread intercepts connections and DNS lookups while any participant is registered. The
 * package loads it outside the sandboxes of test runners, so there is only one.
 */

import type { RoutingRule } from '../../kit/routing-rules/rule.js';
import { Patches } from '../../runtime/patches.js';
import { perThread } from '../../runtime/thread.js';
import { patchConnections } from './connect.js';
import { patchLookups } from './lookups.js';
import { type RouterParticipant, routingRulesOf } from './participant.js';

const { participants, patches } = perThread('router', () => ({
  participants: [] as RouterParticipant[],
  patches: new Patches(),
}));

/** Registers a participant with the router, and returns a function that unregisters it. */
export function joinRouter(participant: RouterParticipant): () => void {
  if (participants.length === 0)
    patches.apply(() => {
      patchConnections(patches, participants);
      patchLookups(patches, participants);
    });
  if (participant.isLast === true) participants.push(participant);
  else participants.unshift(participant);
  return () => {
    participants.splice(participants.indexOf(participant), 1);
    if (participants.length === 0) patches.undo();
  };
}

/**
 * Reinstalls the router's patches where other code has removed them.
 * @param isBypassed whether a connection has just bypassed the router.
 */
export function reinstallRouter(isBypassed: boolean): void {
  patches.renew(isBypassed ? 'net.Socket.prototype.connect' : undefined);
}

/** The rules that a socket of the calling code would get. */
export function currentRoutingRules(): RoutingRule[] {
  return routingRulesOf(participants, []);
}
