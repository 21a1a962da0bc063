/** The periodic visits of client connections: timeouts, buffer sizes and output limits (clientsCron in server.c). */

import { CRON_PERIOD_MS } from '../../cluster/constants.js';
import type { DebugSwitches } from '../../commands/context.js';
import type { Config } from '../../config/config.js';
import type { ErrorReply } from '../../resp/reply.js';
import { secondsSince } from '../../time/seconds.js';
import type { BufferPolicy } from '../clients/client-buffers.js';
import type { ClientLimits } from '../clients/client-limits.js';
import type { ClientSession } from '../clients/client-session.js';
import type { NodeHost } from '../node-host.js';
import type { ServerStats } from '../statistics/stats.js';

export interface ClientsCronOwner {
  readonly config: Config;
  readonly cluster: object | null;
  readonly sessions: ReadonlyMap<number, ClientSession>;
  readonly waiting: { redirectOf(session: ClientSession): ErrorReply | null };
  readonly debugSwitches: DebugSwitches;
  readonly limits: ClientLimits;
  readonly stats: ServerStats;
}

/** After more idle seconds than this, a client gives up its private query buffer. */
const IDLE_S = 2;
const MIN_VISITS_PER_TICK = 5;

export class ClientsCron {
  readonly #node: ClientsCronOwner;
  readonly #host: NodeHost;
  /** The clients still to visit in this round, in reverse order. */
  #clients: ClientSession[] = [];

  constructor(node: ClientsCronOwner, host: NodeHost) {
    this.#node = node;
    this.#host = host;
  }

  /** Restarts the round at the oldest client, as in a new node. */
  restart(): void {
    this.#clients = [];
  }

  tick(): void {
    const { clock } = this.#host;
    const { config, limits, cluster } = this.#node;
    const nowMs = clock.nowMs();
    const policy = this.#policy;
    const mayEndWaits = cluster !== null || config.values.timeout > 0;
    // At least one client per tick gets a full visit, which ages the recent buffer sizes in INFO.
    let hasVisited = false;
    for (let visits = this.#visitsPerTick; visits > 0; visits--) {
      const session = this.#nextClient();
      if (session === null) return;
      if (mayEndWaits && this.#handleTimeout(session)) continue;
      if (hasVisited && session.buffers.areSettled) {
        session.buffers.resetPeakIfDue(nowMs, policy);
        continue;
      }
      hasVisited = true;
      const idleS = secondsSince(session.lastInteractionMs, clock);
      const hadPeak = session.replyPeak > 0;
      const isResized = this.#resizeBuffers(session, nowMs, idleS, policy);
      limits.visit(session);
      session.buffers.areSettled =
        policy.resizesReplies && !hadPeak && !isResized && idleS > IDLE_S && keepsItsMemory(session);
    }
  }

  /**
   * Catches up on skipped ticks before `deadlineMs`, which would only resize buffers. Two rounds of visits suffice for
   * that.
   */
  pass(ticks: number, lastTickMs: number): void {
    const { sessions, limits } = this.#node;
    if (sessions.size === 0) return;
    const policy = this.#policy;
    const all = ticks * this.#visitsPerTick;
    for (let visits = Math.min(all, 2 * sessions.size + (all % sessions.size)); visits > 0; visits--) {
      const session = this.#nextClient();
      if (session === null) return;
      if (session.buffers.areSettled) {
        session.buffers.resetPeakIfDue(lastTickMs, policy);
        continue;
      }
      const idleS = secondsSince(session.lastInteractionMs, this.#host.clock, lastTickMs);
      if (this.#resizeBuffers(session, lastTickMs, idleS, policy)) limits.account(session);
    }
  }

  /** The earliest time at which the cron may close or unblock a client. */
  get deadlineMs(): number {
    const { config, sessions, waiting } = this.#node;
    const timeoutMs = config.values.timeout * 1000;
    let deadlineMs = Number.POSITIVE_INFINITY;
    for (const session of sessions.values()) {
      if (session.overSoftLimitSinceMs !== null) return 0;
      if (session.blocked !== null) {
        if (waiting.redirectOf(session) !== null) return 0;
      } else if (timeoutMs > 0 && mayTimeOut(session)) {
        deadlineMs = Math.min(deadlineMs, session.lastInteractionMs + timeoutMs);
      }
    }
    return deadlineMs;
  }

  /** A tick visits a tenth of the clients, but at least five, or all if there are fewer. */
  get #visitsPerTick(): number {
    const { size } = this.#node.sessions;
    return Math.min(size, Math.max(MIN_VISITS_PER_TICK, Math.floor((size * CRON_PERIOD_MS) / 1000)));
  }

  get #policy(): BufferPolicy {
    const { resizesReplyBuffers, replyPeakResetMs } = this.#node.debugSwitches;
    return { resizesReplies: resizesReplyBuffers, peakResetMs: replyPeakResetMs };
  }

  /** The next client to visit, round-robin. */
  #nextClient(): ClientSession | null {
    for (;;) {
      if (this.#clients.length === 0) this.#clients = [...this.#node.sessions.values()].reverse();
      const session = this.#clients.pop();
      if (session === undefined) return null;
      if (!session.closed) return session;
    }
  }

  /** @returns true when the client's memory usage changed. */
  #resizeBuffers(session: ClientSession, nowMs: number, idleS: number, policy: BufferPolicy): boolean {
    const { stats } = this.#node;
    const { queryRoom } = session;
    if (idleS > IDLE_S) session.shareInputAgain();
    const resized = session.buffers.cron(nowMs, idleS, session.queryBytes, policy);
    if (resized === 'shrunk') stats.replyBufferShrinks++;
    else if (resized === 'expanded') stats.replyBufferExpands++;
    return resized !== null || session.queryRoom !== queryRoom;
  }

  /**
   * Closes clients that are idle for longer than `timeout`, except replicas, monitors, subscribers and blocked clients.
   * Redirects a blocked client whose slot has moved (clientsCronHandleTimeout).
   * @returns true if it was closed.
   */
  #handleTimeout(session: ClientSession): boolean {
    if (session.blocked !== null) {
      const redirect = this.#node.waiting.redirectOf(session);
      if (redirect !== null) session.unblock(redirect);
      return false;
    }
    const timeoutS = this.#node.config.values.timeout;
    if (timeoutS === 0 || !mayTimeOut(session)) return false;
    if (secondsSince(session.lastInteractionMs, this.#host.clock) <= timeoutS) return false;
    this.#host.log('verbose', 'Closing idle client');
    session.close('idle');
    return true;
  }
}

function mayTimeOut({ isReplica, isMonitor, subscriptions }: ClientSession): boolean {
  return !isReplica && !isMonitor && subscriptions === null;
}

/** Whether the client's memory usage counts as constant until its next input or output. */
function keepsItsMemory(session: ClientSession): boolean {
  return (
    !session.isReplica &&
    session.queryRoom === 0 &&
    session.pendingBytes === 0 &&
    session.overSoftLimitSinceMs === null &&
    session.watchedKeys.size === 0 &&
    session.decoder.bufferedBytes === 0 &&
    session.postponed === null &&
    session.blocked?.kind !== 'script'
  );
}
