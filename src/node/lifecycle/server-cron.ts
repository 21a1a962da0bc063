/** What a node does by itself, ten times a second: expiry, replication, the cluster's cron, idle clients (serverCron of server.c). */
import type { DebugSwitches } from '../../commands/context.js';
import type { Config } from '../../config/config.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Replication } from '../../replication/replication.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { Timer } from '../../time/clock.js';
import type { ClientLimits } from '../clients/client-limits.js';
import type { ClientSession } from '../clients/client-session.js';
import type { KeptMigrationLinks } from '../dataset/migration-links.js';
import type { Tracking } from '../notifications/tracking.js';
import type { NodeHost } from '../ports.js';
import type { LatencyMonitor } from '../statistics/latency-monitor.js';
import type { NodeRates } from '../statistics/rates.js';
import type { ServerStats } from '../statistics/stats.js';

interface CronOwner {
  readonly config: Config;
  readonly sessions: ReadonlyMap<number, ClientSession>;
  readonly keyspace: Keyspace;
  readonly persistence: Persistence;
  readonly replication: Replication;
  readonly cluster: { cron(): void } | null;
  readonly shutdown: { cron(): void };
  readonly waiting: { redirectOf(session: ClientSession): ErrorReply | null };
  readonly debugSwitches: DebugSwitches;
  readonly migrationLinks: KeptMigrationLinks;
  readonly latency: LatencyMonitor;
  readonly limits: ClientLimits;
  readonly rates: NodeRates;
  readonly stats: ServerStats;
  readonly tracking: Tracking;
  readonly isReplica: boolean;
  readonly halted: boolean;
  readonly loading: boolean;
  readonly asyncLoading: boolean;
}

const PERIOD_MS = 100;
const RUNS_PER_SECOND = 1000 / PERIOD_MS;
/** Then the buffer that a client got for itself is given back. */
const IDLE_S = 2;
const MIN_CLIENTS_A_RUN = 5;

export class ServerCron {
  readonly #node: CronOwner;
  readonly #host: NodeHost;
  #timer: Timer | null = null;
  #runs = 0;
  /** Clients that wait for their turn, the next one last. */
  #clients: ClientSession[] = [];

  constructor(node: CronOwner, host: NodeHost) {
    this.#node = node;
    this.#host = host;
  }

  start(): void {
    this.#arm(this.#host.clock.nowMs() + this.#host.random.below(PERIOD_MS));
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #arm(dueAtMs: number): void {
    this.#timer = this.#host.clock.scheduleHeartbeat(dueAtMs, this.#tick);
  }

  readonly #tick = (): void => {
    this.#arm(this.#host.clock.nowMs() + PERIOD_MS);
    this.#run();
  };

  #run(): void {
    const node = this.#node;
    if (node.debugSwitches.cronPaused) return;
    node.shutdown.cron();
    // It may have ended the process.
    if (node.halted) return;
    if (node.debugSwitches.activeExpire) node.latency.duringExpireCycle(() => this.#expireKeys());
    node.rates.sample(node.stats, this.#host.clock.steadyMs() * 1000);
    this.#clientsCron();
    const hadChild = node.persistence.child.running !== null;
    node.persistence.cron();
    if (hadChild && node.persistence.child.running === null) node.replication.onChildEnded();
    if (this.#runs % RUNS_PER_SECOND === 0) {
      node.migrationLinks.closeUnused();
      node.replication.cron();
    }
    node.tracking.limit();
    node.replication.fastCron();
    // Redis loads in its main thread, and answers nodes meanwhile without any doing of its own.
    if (!node.loading && !node.asyncLoading) node.cluster?.cron();
    node.persistence.lateCron();
    this.#runs++;
  }

  /** A replica of the cluster is one from its start on, before it replicates. */
  #expireKeys(): void {
    const { keyspace, isReplica } = this.#node;
    if (isReplica) keyspace.expireOwnKeys();
    else keyspace.activeExpireCycle(this.#host.clock.nowMs());
  }

  /** Each in its turn, then the first one again. */
  #nextClient(): ClientSession | null {
    for (;;) {
      if (this.#clients.length === 0) this.#clients = [...this.#node.sessions.values()].reverse();
      const session = this.#clients.pop();
      if (session === undefined) return null;
      if (!session.closed) return session;
    }
  }

  /** A few clients each time, so that each has its turn once a second, and ten times a second where there are up to five: its buffers shrink, and its limits are looked at though nothing happens (clientsCron). */
  #clientsCron(): void {
    const { sessions, limits, stats, debugSwitches } = this.#node;
    if (sessions.size === 0) return;
    const buffers = {
      resizesReplies: debugSwitches.resizesReplyBuffers,
      peakResetMs: debugSwitches.replyPeakResetMs,
    };
    const count = Math.min(
      sessions.size,
      Math.max(MIN_CLIENTS_A_RUN, Math.floor(sessions.size / RUNS_PER_SECOND)),
    );
    const nowMs = this.#host.clock.nowMs();
    for (let visited = 0; visited < count; visited++) {
      const session = this.#nextClient();
      if (session === null) return;
      const idleS = Math.floor(nowMs / 1000) - Math.floor(session.lastInteractionMs / 1000);
      if (this.#handleTimeout(session, idleS)) continue;
      if (idleS > IDLE_S) session.shareInputAgain();
      const resized = session.buffers.cron(nowMs, idleS, session.queryBytes, buffers);
      if (resized === 'shrunk') stats.replyBufferShrinks++;
      else if (resized === 'expanded') stats.replyBufferExpands++;
      limits.visit(session);
    }
  }

  /**
   * The directive timeout closes clients that sent nothing for that many seconds; replicas, monitors, subscribers and
   * blocked clients are spared. A blocked one is sent away when it waits for what never comes (clientsCronHandleTimeout).
   * @returns true when it was closed.
   */
  #handleTimeout(session: ClientSession, idleS: number): boolean {
    const { isReplica, isMonitor, blocked, subscriptions } = session;
    if (blocked !== null) {
      const redirect = this.#node.waiting.redirectOf(session);
      if (redirect !== null) session.unblock(redirect);
      return false;
    }
    const timeoutS = this.#node.config.values.timeout;
    if (timeoutS === 0 || idleS <= timeoutS || isReplica || isMonitor || subscriptions !== null) return false;
    this.#host.log('verbose', 'Closing idle client');
    session.close('idle');
    return true;
  }
}
