/** The one router of a thread. It handles connections and lookups while it has participants. The package loads it outside the sandboxes. */
import { Patches } from '../../runtime/patches.js';
import { perThread } from '../../runtime/thread.js';
import { patchConnections } from './connect.js';
import { patchLookups } from './lookups.js';
import { type Participant, rulesOf } from './participant.js';
import type { Rule } from './rule.js';

const { participants, patches } = perThread('router', () => ({
  participants: [] as Participant[],
  patches: new Patches(),
}));

/** @returns a function that makes it leave. */
export function joinRouter(participant: Participant): () => void {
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

/** Puts the router back where other code has removed it. @param isBypassed a connection has just missed it. */
export function renewRouter(isBypassed: boolean): void {
  patches.renew(isBypassed ? 'net.Socket.prototype.connect' : undefined);
}

/** The rules that a socket of the calling code would get. */
export function presentRules(): Rule[] {
  return rulesOf(participants, []);
}
