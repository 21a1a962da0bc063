/** The master's side of an election: granting a vote (cluster.c, clusterSendFailoverAuthIfNeeded; specification, "Masters reply to replica vote request"). */
import { termsFor } from '../../releases/releases.js';
import { since, until } from '../../releases/since.js';
import { sendUpdate, sendVote } from '../bus/broadcast.js';
import type { MessageHeader } from '../bus/message.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { nodeNameForLog } from '../log/logged-name.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import type { SlotSet } from '../slots/slot-bitmap.js';

/** A master votes for replicas of the same master at most once in two node timeouts. */
const rateLimitsVotes = until({ valkey: '8.1.0' });
const namesEpoch = since({ valkey: '8.0.0' });
/** A node that has just started does not vote. */
const waitsBeforeVoting = since({ valkey: '9.1.0' });
/** A candidate that claims a slot with an outdated epoch gets an UPDATE about the slot's owner. */
const updatesStaleCandidates = since({ valkey: '9.0.0' });

/** Grants or denies this node's vote. The epochs in the request's header have already been applied. */
export function onVoteRequest(state: ClusterState, candidate: ClusterNode, request: MessageHeader): void {
  const { host, myself } = state;
  if (myself.isReplica || myself.slots.count === 0) return;

  const { currentEpoch } = state;
  const name = nodeNameForLog(state, candidate);
  if (waitsBeforeVoting(state.version) && !state.mayVote) {
    deny(state, candidate, name, 'it is not safe to vote in this moment)');
    return;
  }
  if (request.currentEpoch < currentEpoch) {
    deny(state, candidate, name, `reqEpoch (${request.currentEpoch}) < curEpoch(${currentEpoch})`);
    return;
  }
  if (state.lastVoteEpoch === currentEpoch) {
    deny(state, candidate, name, `already voted for epoch ${currentEpoch}`);
    return;
  }
  const master = candidate.replicaOf;
  const { primary } = termsFor(state.version);
  const epoch = namesEpoch(state.version) ? ` for epoch ${request.currentEpoch}` : '';
  if (candidate.isMaster) {
    deny(state, candidate, `${name}${epoch}`, `it is a ${primary} node`);
    return;
  }
  if (master === null) {
    deny(state, candidate, `${name}${epoch}`, `I don't know its ${primary}`);
    return;
  }
  if (!master.isFailing && !request.forceAck) {
    deny(state, candidate, `${name}${epoch}`, `its ${primary} is up`);
    return;
  }
  // The wait gives the previous winner time to announce its configuration.
  const waitMs = host.config['cluster-node-timeout'] * 2 - (host.nowMs() - master.votedTimeMs);
  if (waitMs > 0 && rateLimitsVotes(state.version)) {
    // Unlike the other denials, Redis logs this one without parentheses around the node's name.
    const plainName = `${candidate.id} ${candidate.nodename}`;
    deny(state, candidate, plainName, `can't vote about this ${primary} before ${waitMs} milliseconds`);
    return;
  }
  const outdated = slotWithGreaterEpoch(state, request.slots, request.configEpoch);
  if (outdated !== null) {
    const owner = state.slots.ownerOf(outdated);
    const asked = rateLimitsVotes(state.version) ? 'reqEpoch' : 'reqConfigEpoch';
    const reason = `slot ${outdated} epoch (${owner?.configEpoch}) > ${asked} (${request.configEpoch})`;
    deny(state, candidate, name, reason);
    // Without an UPDATE, the candidate would retry forever while the slot's owner is down.
    if (owner !== null && updatesStaleCandidates(state.version)) {
      host.log(
        'verbose',
        `Node ${name} has old slots configuration, sending an UPDATE message about ${nodeNameForLog(state, owner)}`,
      );
      sendUpdate(state, candidate.link, owner);
    }
    return;
  }

  state.lastVoteEpoch = currentEpoch;
  if (rateLimitsVotes(state.version)) master.votedTimeMs = host.nowMs();
  // The vote is only queued here: it leaves after the save, so that a restart cannot make this node vote twice.
  state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG | BeforeSleepFlag.FSYNC_CONFIG);
  sendVote(state, candidate);
  host.log('notice', `Failover auth granted to ${name} for epoch ${currentEpoch}`);
  host.emit({ kind: 'vote-granted', to: candidate.id, epoch: currentEpoch });
}

/**
 * The first claimed slot whose owner, as this node sees it, still claims it and has a config epoch greater than
 * `epoch`.
 */
function slotWithGreaterEpoch(state: ClusterState, claimed: SlotSet, epoch: number): number | null {
  for (const [start, end] of claimed.ranges) {
    let slot = start;
    while (slot <= end) {
      const last = state.slots.endOfRun(slot, end);
      const owner = state.slots.ownerOf(slot);
      if (owner !== null && owner.configEpoch > epoch) {
        for (; slot <= last; slot++) if (!state.slots.isUnclaimed(slot)) return slot;
      }
      slot = last + 1;
    }
  }
  return null;
}

function deny(state: ClusterState, candidate: ClusterNode, name: string, reason: string): void {
  state.host.log('warning', `Failover auth denied to ${name}: ${reason}`);
  state.host.emit({ kind: 'vote-denied', to: candidate.id, epoch: state.currentEpoch, reason });
}
