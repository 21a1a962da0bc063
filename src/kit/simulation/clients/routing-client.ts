/** Sends requests as a cluster client does: it follows MOVED and ASK, retries transient errors and times out. */

import { slotForKey } from '../../../../fixtures/keys.js';
import type { Random } from '../../../server/time/random.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { type MonitoredCluster, requireClusterState } from '../invariants/invariant.js';
import { pick } from '../pick.js';
import { NO_ADDRESS, redirectProblem, replicasReplyAsk } from './redirects.js';
import { type OnReply, WireConnection } from './wire-connection.js';
import { WireErrorReply, type WireReply } from './wire-reply.js';

/** Commands that are sent as one pipeline. */
export interface PipelineRequest {
  readonly commands: readonly (readonly string[])[];
  readonly keys: readonly string[];
  /** Whether the request is retried until it succeeds. Otherwise a transient error or a timeout ends it. */
  readonly isRetried?: boolean;
  /** Whether the request may block, and so has no timeout. */
  readonly isBlocking?: boolean;
  /** Gets the final replies, while the node is still in the state in which it wrote the last one. */
  onResponse(response: PipelineResponse): void;
  /**
   * Called when a node replies with a redirect or a transient error, so it must not have executed the
   * request.
   */
  onRejected?(response: PipelineResponse): void;
  onSent?(connection: WireConnection): void;
}

export interface PipelineResponse {
  readonly node: TestNode;
  readonly connection: WireConnection;
  readonly replies: readonly WireReply[];
  /** Whether it is certain that no earlier attempt of the request was executed. */
  readonly isFirst: boolean;
}

interface Pending {
  readonly request: PipelineRequest;
  redirects: number;
  /** How many attempts may have been executed, which excludes those that a node rejected. */
  attempts: number;
}

interface Attempt {
  readonly pending: Pending;
  readonly connection: WireConnection;
  readonly deadlineMs: number;
}

const FOLLOWED_REDIRECTS = 5;
const TIMEOUT_MS = 3000;
const SHORTEST_RETRY_MS = 100;
const LONGEST_RETRY_MS = 1000;
/** The most requests that wait for a retry. Without a limit, they would pile up while the cluster is down. */
const MAX_RETRIES = 10;
const TRANSIENT = new Set(
  'CLUSTERDOWN TRYAGAIN LOADING MASTERDOWN UNBLOCKED EXECABORT NOREPLICAS'.split(' '),
);

export class RoutingClient {
  readonly #monitored: MonitoredCluster;
  readonly #random: Random;
  readonly #idle = new Map<TestNode, WireConnection[]>();
  readonly #open = new Set<WireConnection>();
  readonly #attempts = new Set<Attempt>();
  #deferred: (() => void)[] = [];
  #retries: { readonly atMs: number; readonly pending: Pending }[] = [];
  #isDraining = false;

  constructor(monitored: MonitoredCluster, random: Random) {
    this.#monitored = monitored;
    this.#random = random;
  }

  /** The number of requests that are still being retried. */
  get pendingRetries(): number {
    const sent = [...this.#attempts].filter(({ pending }) => pending.request.isRetried);
    return sent.length + this.#retries.length + this.#deferred.length;
  }

  /** Sends a request to a random running node. */
  start(request: PipelineRequest): void {
    this.#sendAnywhere({ request, redirects: 0, attempts: 0 });
    this.drain();
  }

  /** Sends one command to a running node, on a connection that closes after the reply. */
  sendOnce(node: TestNode, argv: readonly string[], onReply: OnReply): WireConnection {
    const connection = this.#connect(node);
    connection.send([argv], (reply) => {
      this.defer(() => connection.close());
      onReply(reply);
    });
    return connection;
  }

  /** Takes a connection out of the pool. */
  reserve(connection: WireConnection): void {
    const { node } = connection;
    this.#idle.set(node, this.#idle.get(node)?.filter((other) => other !== connection) ?? []);
  }

  /**
   * Queues a reaction to a reply until drain(), because replies arrive while the node is still handling
   * input.
   */
  defer(act: () => void): void {
    this.#deferred.push(act);
  }

  drain(): void {
    if (this.#isDraining) return;
    this.#isDraining = true;
    while (this.#deferred.length > 0) for (const act of this.#deferred.splice(0)) act();
    this.#isDraining = false;
  }

  /** Handles the timeouts and retries that are due. */
  tick(): void {
    const nowMs = this.#monitored.nowMs();
    for (const attempt of this.#attempts) {
      if (attempt.deadlineMs > nowMs) continue;
      this.#attempts.delete(attempt);
      attempt.connection.close();
      this.#retry(attempt.pending);
    }
    for (const retry of this.#retries.filter(({ atMs }) => atMs <= nowMs).reverse()) {
      this.#retries.splice(this.#retries.indexOf(retry), 1);
      this.#sendAnywhere(retry.pending);
    }
    this.drain();
  }

  /** Drops all requests and disconnects. */
  closeAll(): void {
    this.#attempts.clear();
    this.#retries = [];
    this.#deferred = [];
    for (const connection of this.#open) connection.close();
    this.#idle.clear();
  }

  #sendAnywhere(pending: Pending): void {
    const running = this.#monitored.cluster.nodes.filter(({ isRunning }) => isRunning);
    if (running.length === 0) this.#retry(pending);
    else this.#send(pending, pick(running, this.#random), null);
  }

  /**
   * Sends one attempt of a request to a node.
   * @param askedFor the slot of the ASK that led to this node, if one did.
   */
  #send(pending: Pending, node: TestNode, askedFor: number | null): void {
    if (!node.isRunning) {
      this.#retry(pending);
      return;
    }
    const { request } = pending;
    const connection = this.#take(node);
    const commands = askedFor === null ? request.commands : [['ASKING'], ...request.commands];
    const replies: WireReply[] = [];
    const deadlineMs = request.isBlocking ? Number.POSITIVE_INFINITY : this.#monitored.nowMs() + TIMEOUT_MS;
    const attempt: Attempt = { pending, connection, deadlineMs };
    this.#attempts.add(attempt);
    pending.attempts++;
    request.onSent?.(connection);
    connection.send(commands, (reply) => {
      if (!this.#attempts.has(attempt)) return;
      if (reply === undefined) {
        this.#attempts.delete(attempt);
        this.defer(() => this.#retry(pending));
        return;
      }
      // Check a redirect at once: a pause may hold back the rest of a pipeline until the node's view has
      // changed.
      if (reply instanceof WireErrorReply && node.isRunning && !replies.some(isRedirect)) {
        const problem = redirectProblem(this.#monitored, node, reply, request.keys, askedFor);
        if (problem !== null) this.#monitored.report('S17', `${node.name} ${problem}`);
      }
      replies.push(reply);
      if (replies.length < commands.length) return;
      this.#attempts.delete(attempt);
      if (connection.isIdle) this.#idle.get(node)?.push(connection);
      const isFirst = pending.attempts === 1;
      this.#onResponse(pending, {
        node,
        connection,
        replies: replies.slice(-request.commands.length),
        isFirst,
      });
    });
  }

  #onResponse(pending: Pending, response: PipelineResponse): void {
    const { request } = pending;
    const redirect = response.replies.find(isRedirect);
    if (
      redirect === undefined &&
      !response.replies.some((reply) => isTransient(reply, response.node, request))
    ) {
      request.onResponse(response);
      return;
    }
    request.onRejected?.(response);
    pending.attempts--;
    this.defer(() => this.#follow(pending, redirect));
  }

  #follow(pending: Pending, redirect: WireErrorReply | undefined): void {
    if (redirect !== undefined && redirect.address !== NO_ADDRESS) {
      if (++pending.redirects <= FOLLOWED_REDIRECTS) {
        const { address, word, slot } = redirect;
        this.#send(pending, this.#monitored.cluster.node(address), word === 'ASK' ? slot : null);
        return;
      }
      pending.redirects = 0;
    }
    this.#retry(pending);
  }

  #retry(pending: Pending): void {
    if (!pending.request.isRetried || this.#retries.length >= MAX_RETRIES) return;
    const delayMs = SHORTEST_RETRY_MS + this.#random.below(LONGEST_RETRY_MS - SHORTEST_RETRY_MS);
    this.#retries.push({ atMs: this.#monitored.nowMs() + delayMs, pending });
  }

  #take(node: TestNode): WireConnection {
    const idle = this.#idle.get(node)?.filter(({ isIdle }) => isIdle) ?? [];
    this.#idle.set(node, idle);
    return idle.pop() ?? this.#connect(node);
  }

  #connect(node: TestNode): WireConnection {
    const connection = new WireConnection(node, this.#monitored);
    connection.onClosed = () => this.#open.delete(connection);
    this.#open.add(connection);
    return connection;
  }
}

function isRedirect(reply: WireReply): reply is WireErrorReply {
  return reply instanceof WireErrorReply && reply.isRedirect;
}

function isTransient(reply: WireReply, node: TestNode, { keys }: PipelineRequest): boolean {
  if (!(reply instanceof WireErrorReply)) return false;
  if (reply.word !== 'READONLY') return TRANSIENT.has(reply.word);
  // READONLY is transient only from a demoted Valkey master that still imports the key's slot, and so does
  // not redirect a write after ASKING.
  const { myself, slots } = requireClusterState(node);
  return (
    replicasReplyAsk(node.version) &&
    myself.isReplica &&
    keys.some((key) => slots.importingFrom.has(slotForKey(key)))
  );
}
