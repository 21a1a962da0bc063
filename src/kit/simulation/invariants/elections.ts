/**
 * Checks the invariants of elections: one vote per epoch (S1), a majority (S2), one winner (S3), the
 * conditions of a vote (S4), and no winner with stale data (S15).
 */
import type { BusMessage } from '../../../server/cluster/bus/message.js';
import { until } from '../../../server/releases/since.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import {
  type Invariant,
  type LoggedEvent,
  type MonitoredCluster,
  nodeTimeMs,
  quorumOf,
  requireClusterState,
} from './invariant.js';

/**
 * Whether, in a server version, a master votes for the replicas of one master only once in two node timeouts.
 * Without that limit, several of them can win.
 */
export const limitsVoteRate = until({ valkey: '8.1.0' });

interface VoteRequest {
  /** When the votes were requested, on the candidate's clock. */
  readonly atMs: number;
  readonly message: BusMessage;
}

export class ElectionInvariants implements Invariant {
  readonly #monitored: MonitoredCluster;
  /** The vote requests, by candidate and epoch. */
  readonly #requests = new Map<string, VoteRequest>();
  /** The votes that were granted, as pairs of voter and epoch. */
  readonly #votes = new Set<string>();
  /** The ids of the masters that voted, by candidate and epoch. */
  readonly #voters = new Map<string, Set<string>>();
  readonly #winners = new Map<number, string>();
  /** For each voter, when it last voted to replace each master. A restart of the voter clears it. */
  readonly #lastVotes = new Map<TestNode, Map<string, number>>();
  /** Replicas that have scheduled an election and not yet asked for votes. */
  readonly #scheduling = new Set<TestNode>();
  /**
   * How many votes of its previous election a replica received after it scheduled the next. They count for
   * the next one, as in Redis.
   */
  readonly #lateVotes = new Map<TestNode, number>();
  /** Elections that a manual failover began. */
  readonly #manual = new Set<string>();
  /** When each replica last lost the link to its master. A restart of the replica clears it. */
  readonly #lastLinkMs = new Map<TestNode, number>();

  constructor(monitored: MonitoredCluster) {
    this.#monitored = monitored;
  }

  onMessage(sender: TestNode, message: BusMessage): void {
    if (message.type === 'auth-req') {
      const request = `${message.sender} ${message.currentEpoch}`;
      if (!this.#requests.has(request)) this.#requests.set(request, { atMs: nodeTimeMs(sender), message });
    }
    if (message.type === 'auth-ack') {
      this.#isVoterMaster(sender, message);
      if (sender.isRunning) this.#isVoteOnDisk(sender, message.currentEpoch);
    }
  }

  onEvent(node: TestNode, event: LoggedEvent): void {
    switch (event.kind) {
      case 'started':
        this.#lastVotes.delete(node);
        this.#lastLinkMs.delete(node);
        return;
      case 'link-down':
        // The age of a replica's data counts from when it notices the lost link, which a paused one does on
        // resuming.
        this.#lastLinkMs.set(node, nodeTimeMs(node));
        return;
      case 'became-replica':
      case 'sync-started':
        // Also record the time if the replica itself has just closed a working link to its master.
        if (node.process.node.replication.masterLinkDownSinceMs() === nodeTimeMs(node))
          this.#lastLinkMs.set(node, nodeTimeMs(node));
        return;
      case 'vote-granted':
        this.#onVote(node, event.to, event.epoch);
        return;
      case 'election-scheduled':
        this.#scheduling.add(node);
        this.#lateVotes.set(node, 0);
        return;
      case 'vote-received':
        if (this.#scheduling.has(node)) this.#lateVotes.set(node, (this.#lateVotes.get(node) ?? 0) + 1);
        return;
      case 'election-started':
      case 'election-won': {
        this.#scheduling.delete(node);
        const { endMs, canStart } = requireClusterState(node).manualFailover;
        if (endMs !== 0 && canStart) this.#manual.add(`${node.id} ${event.epoch}`);
        if (event.kind === 'election-started') return;
        this.#hasMajority(node, event.epoch);
        this.#isOnlyWinner(node, event.epoch);
        if (!this.#manual.has(`${node.id} ${event.epoch}`)) this.#hasFreshData(node, event.epoch);
        return;
      }
      case 'promoted':
        if (!this.#monitored.takeovers.pending.delete(node)) this.#hasWonItsEpoch(node, event.epoch);
        return;
    }
  }

  /**
   * Checks invariant S4: only a master with slots votes. The vote's header shows the voter's role at that
   * time.
   */
  #isVoterMaster(voter: TestNode, vote: BusMessage): void {
    if (vote.replicaOf !== null || vote.slots.count === 0)
      this.#monitored.report('S4', `${voter.name} votes without being a master with slots`);
  }

  /**
   * Checks invariant S1: a vote is saved to disk before it is sent, or it could be given again after a crash.
   */
  #isVoteOnDisk(voter: TestNode, epoch: number): void {
    const file = voter.process.storage.read('nodes.conf');
    const saved = /lastVoteEpoch (\d+)/.exec(file === null ? '' : Buffer.from(file).toString('latin1'));
    if (file !== null && Number(saved?.[1] ?? 0) < requireClusterState(voter).lastVoteEpoch)
      this.#monitored.report('S1', `${voter.name} votes in epoch ${epoch} before that is on its disk`);
  }

  #onVote(voter: TestNode, candidateId: string, epoch: number): void {
    const { report } = this.#monitored;
    const vote = `${voter.id} ${epoch}`;
    if (this.#votes.has(vote)) report('S1', `${voter.name} votes twice in epoch ${epoch}`);
    this.#votes.add(vote);
    const key = `${candidateId} ${epoch}`;
    const request = this.#requests.get(key);
    if (request === undefined)
      report('S4', `${voter.name} votes for ${candidateId} in epoch ${epoch} without a request`);
    else this.#mayVote(voter, candidateId, request.message);
    this.#voters.set(key, (this.#voters.get(key) ?? new Set()).add(voter.id));
  }

  /**
   * Checks invariant S4: a vote needs a failed master or a manual failover, slot claims as new as the voter
   * knows, and enough time since the previous vote.
   */
  #mayVote(voter: TestNode, candidateId: string, request: BusMessage): void {
    const { report, nodeTimeoutMs } = this.#monitored;
    const { nodes, slots } = requireClusterState(voter);
    const master = nodes.get(candidateId)?.replicaOf ?? null;
    const what = `${voter.name} votes in epoch ${request.currentEpoch} for`;
    if (master === null) {
      report('S4', `${what} ${candidateId}, which it does not know as a replica`);
      return;
    }
    if (!master.isFailing && !request.forceAck)
      report('S4', `${what} a replica of ${master.id}, which is not marked as failing`);
    const votes = this.#lastVotes.get(voter) ?? new Map<string, number>();
    this.#lastVotes.set(voter, votes);
    const agoMs = nodeTimeMs(voter) - (votes.get(master.id) ?? Number.NEGATIVE_INFINITY);
    if (agoMs < 2 * nodeTimeoutMs && limitsVoteRate(voter.version))
      report('S4', `${what} a replica of ${master.id} ${agoMs} ms after its previous vote`);
    votes.set(master.id, nodeTimeMs(voter));
    for (const [first] of request.slots.ranges) {
      const owner = slots.isUnclaimed(first) ? null : slots.ownerOf(first);
      if (owner !== null && owner.configEpoch > request.configEpoch)
        report(
          'S4',
          `${what} claims of epoch ${request.configEpoch}, while slot ${first} has ${owner.configEpoch}`,
        );
    }
  }

  /** Checks invariant S2: the winner got the votes of a majority before the election timed out. */
  #hasMajority(winner: TestNode, epoch: number): void {
    const { report, nodeTimeoutMs } = this.#monitored;
    const key = `${winner.id} ${epoch}`;
    const voters = (this.#voters.get(key)?.size ?? 0) + (this.#lateVotes.get(winner) ?? 0);
    const needed = quorumOf(requireClusterState(winner).size);
    if (voters < needed) report('S2', `${winner.name} won epoch ${epoch} with ${voters} of ${needed} votes`);
    const ageMs = nodeTimeMs(winner) - (this.#requests.get(key)?.atMs ?? 0);
    if (ageMs > Math.max(2 * nodeTimeoutMs, 2000))
      report('S2', `${winner.name} won epoch ${epoch} ${ageMs} ms after it asked`);
  }

  /**
   * Checks invariant S3: an epoch has only one winner, which may win it twice. A replica that gets CLUSTER
   * FAILOVER twice in a short time counts the votes of the first time again, in Redis too.
   */
  #isOnlyWinner(winner: TestNode, epoch: number): void {
    const earlier = this.#winners.get(epoch);
    if (earlier !== undefined && earlier !== winner.name && !this.#monitored.takeovers.wasSent)
      this.#monitored.report('S3', `${earlier} and ${winner.name} both won epoch ${epoch}`);
    this.#winners.set(epoch, winner.name);
  }

  /** Checks invariant S15: the winner's data is not older than cluster-replica-validity-factor allows. */
  #hasFreshData(winner: TestNode, epoch: number): void {
    const { config } = requireClusterState(winner).host;
    const factor = config['cluster-replica-validity-factor'];
    if (factor === 0) return;
    // Redis subtracts one node timeout from the data's age, and counts in whole seconds, so allow for both.
    const allowedMs =
      config['repl-ping-replica-period'] * 1000 + this.#monitored.nodeTimeoutMs * (factor + 1) + 1000;
    const isUp = winner.process.node.replication.isMasterLinkUp();
    const ageMs = isUp ? 0 : nodeTimeMs(winner) - (this.#lastLinkMs.get(winner) ?? Number.NEGATIVE_INFINITY);
    if (ageMs > allowedMs)
      this.#monitored.report(
        'S15',
        `${winner.name} won epoch ${epoch} with data ${ageMs} ms old, ${allowedMs} are allowed`,
      );
  }

  /** Checks invariant S2: no node is promoted in an epoch that it has not won. */
  #hasWonItsEpoch(node: TestNode, epoch: number): void {
    if (this.#winners.get(epoch) !== node.name)
      this.#monitored.report('S2', `${node.name} was promoted in epoch ${epoch}, which it has not won`);
  }
}
