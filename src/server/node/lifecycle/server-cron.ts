/** Runs a node's periodic work (serverCron in server.c), and sleeps through idle ticks. */
import { CRON_PERIOD_MS } from '../../cluster/constants.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Persistence } from '../../persistence/persistence.js';
import type { Replication } from '../../replication/replication.js';
import type { Clock, Timer } from '../../time/clock.js';
import type { MigrationLinkCache } from '../dataset/migration-links.js';
import type { NodeHost, SentinelApi } from '../node-host.js';
import type { Tracking } from '../notifications/tracking.js';
import type { LatencyMonitor } from '../statistics/latency-monitor.js';
import type { NodeRates } from '../statistics/rates.js';
import { ClientsCron, type ClientsCronOwner } from './clients-cron.js';

interface CronOwner extends ClientsCronOwner {
  readonly keyspace: Keyspace;
  readonly persistence: Persistence;
  readonly replication: Replication;
  readonly cluster: ClusterStateMachine | null;
  readonly sentinel: SentinelApi | null;
  readonly shutdown: { cron(): void; readonly remainingMs: number | null };
  readonly migrationLinks: MigrationLinkCache;
  readonly latency: LatencyMonitor;
  readonly rates: NodeRates;
  readonly tracking: Tracking;
  readonly isReplica: boolean;
  readonly isInScript: boolean;
  readonly halted: boolean;
  readonly loading: boolean;
  readonly asyncLoading: boolean;
}

const TICKS_PER_SECOND = 1000 / CRON_PERIOD_MS;
/** With more clients than this, looking for ticks to sleep through costs more than it saves. */
const MAX_CLIENTS = 64;

export class ServerCron {
  readonly clients: ClientsCron;
  readonly #node: CronOwner;
  readonly #host: NodeHost;
  readonly #clock: Clock;
  #timer: Timer | null = null;
  #ticks = 0;
  /** The steady-clock time of the first tick that has neither run nor been accounted for. */
  #nextTickMs = 0;
  /** How many ticks the cron sleeps through, starting at #nextTickMs. */
  #ticksToSleep = 0;
  /** Whether the current input is a cron tick. */
  #hasTicked = false;
  /** The cluster's `deadlineVersion` when the cron fell asleep. If that changes, the cron wakes. */
  #version = 0;
  #expiryTimer: Timer | null = null;
  /** The expiry time that #expiryTimer was last set for. */
  #armedExpiryMs = 0;

  constructor(node: CronOwner, host: NodeHost) {
    this.#node = node;
    this.#host = host;
    this.#clock = host.clock;
    this.clients = new ClientsCron(node, host);
  }

  start(): void {
    const { timing, random } = this.#host;
    this.#nextTickMs = this.#clock.steadyMs() + (timing ?? random).below(CRON_PERIOD_MS);
    this.#arm(0);
  }

  /** Makes the first tick due now instead of at a random phase, if the cron is running. */
  skipPhase(): void {
    if (this.#timer === null) return;
    this.#nextTickMs = this.#clock.steadyMs();
    this.#arm(0);
  }

  /** Restarts the ticks at a new random phase, if the cron is running. */
  restart(): void {
    this.clients.restart();
    if (this.#timer === null) return;
    this.#ticks = 0;
    this.#armedExpiryMs = 0;
    this.start();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#expiryTimer?.cancel();
    this.#timer = null;
    this.#ticksToSleep = 0;
    this.#hasTicked = false;
  }

  /** Whether some work in progress needs every cron tick. */
  get isBusy(): boolean {
    const node = this.#node;
    return (
      node.halted ||
      node.loading ||
      node.asyncLoading ||
      node.isInScript ||
      node.debugSwitches.cronPaused ||
      node.shutdown.remainingMs !== null ||
      !node.persistence.isIdle ||
      node.tracking.isOverLimit ||
      node.replication.failover.state !== 'no-failover'
    );
  }

  /**
   * When the expiry cycle may next have a key or hash field to delete. A replica only deletes keys whose TTL its
   * own clients set.
   */
  get nextExpiryMs(): number {
    const { keyspace, isReplica, debugSwitches } = this.#node;
    const expires = debugSwitches.activeExpire && (!isReplica || keyspace.ownExpiries.size > 0);
    return (expires ? keyspace.nextExpiryAtMs : null) ?? Number.POSITIVE_INFINITY;
  }

  /** Updates the counters and statistics for the ticks that were slept through until now. */
  catchUp(): void {
    if (this.#ticksToSleep === 0) return;
    const lateMs = this.#clock.steadyMs() - this.#nextTickMs;
    if (lateMs < 0) return;
    const ticks = Math.min(this.#ticksToSleep, Math.floor(lateMs / CRON_PERIOD_MS) + 1);
    const { rates, stats, cluster } = this.#node;
    rates.sample(stats, this.#nextTickMs, ticks);
    this.clients.pass(ticks, this.#clock.nowMs() - lateMs + (ticks - 1) * CRON_PERIOD_MS);
    stats.cycles += ticks;
    if (cluster !== null) cluster.state.cronIteration += ticks;
    this.#ticks += ticks;
    this.#ticksToSleep -= ticks;
    this.#nextTickMs += ticks * CRON_PERIOD_MS;
  }

  afterInput(isHeartbeat: boolean): void {
    if (this.#hasTicked) {
      this.#hasTicked = false;
      this.#arm(this.#idleTicks());
      this.#version = this.#clusterVersion;
      this.#armExpiry();
    } else if (!isHeartbeat || this.#clusterVersion !== this.#version) {
      // A Sentinel has no dataset or replicas, so its cron can wait for its next full second.
      if (this.#node.sentinel === null) this.wake();
    }
  }

  /** Makes sure that the next tick runs. */
  wake(): void {
    this.catchUp();
    if (this.#ticksToSleep > 0) this.#arm(0);
    this.#armExpiry();
  }

  /** Skips the ticks within `durationMs`, or until wake(). For an idle Sentinel, whose ticks do no replication work. */
  sleep(durationMs: number): void {
    this.catchUp();
    this.#arm(Math.floor(durationMs / CRON_PERIOD_MS));
  }

  /** Catches up after idle time was skipped. The clock has already postponed the timers. */
  onSkipped(durationMs: number): void {
    this.#node.sentinel?.onSkipped(durationMs);
    this.#nextTickMs += durationMs;
    this.#armedExpiryMs = 0;
    const ticks = Math.floor(durationMs / CRON_PERIOD_MS);
    this.clients.pass(ticks, this.#clock.nowMs());
    this.wake();
    this.#node.rates.skip(this.#node.stats, this.#nextTickMs, ticks);
  }

  get #clusterVersion(): number {
    const { cluster } = this.#node;
    return cluster === null ? 0 : cluster.deadlineVersion;
  }

  #arm(ticksToSleep: number): void {
    const clock = this.#clock;
    const delayMs = this.#nextTickMs + ticksToSleep * CRON_PERIOD_MS - clock.steadyMs();
    this.#ticksToSleep = ticksToSleep;
    this.#timer?.cancel();
    this.#timer = clock.scheduleHeartbeat(clock.nowMs() + delayMs, this.#tick);
  }

  /** How many of the next ticks can be slept through. */
  #idleTicks(): number {
    const { cluster, sessions, persistence, limits } = this.#node;
    const toReplicationCron = (TICKS_PER_SECOND - (this.#ticks % TICKS_PER_SECOND)) % TICKS_PER_SECOND;
    if (toReplicationCron === 0 || !this.#clock.cronsSleep || sessions.size > MAX_CLIENTS) return 0;
    const clusterMs = cluster === null ? Number.POSITIVE_INFINITY : cluster.cronDeadlineMs;
    if (clusterMs === 0 || this.isBusy || persistence.aof.state !== 'off' || limits.isEvicting) return 0;
    for (const session of sessions.values()) if (session.pendingBytes > 0) return 0;
    const leftMs = Math.min(clusterMs, this.nextExpiryMs, this.clients.deadlineMs) - this.#clock.nowMs();
    return Math.max(0, Math.min(toReplicationCron, Math.ceil(leftMs / CRON_PERIOD_MS) - 1));
  }

  /** While a test moves time, the expiry cycle also runs between two ticks, exactly when a key is due. */
  #armExpiry(): void {
    const clock = this.#clock;
    if (!clock.expiresOnTime || this.#timer === null) return;
    const dueAtMs = this.nextExpiryMs;
    // Each due time is tried once. A key that cannot be deleted then (CLIENT PAUSE) is left to the ticks.
    if (dueAtMs === this.#armedExpiryMs || dueAtMs > clock.nowMs() + 1000) return;
    this.#armedExpiryMs = dueAtMs;
    this.#expireAt(dueAtMs);
  }

  #expireAt(dueAtMs: number): void {
    const clock = this.#clock;
    this.#expiryTimer?.cancel();
    this.#expiryTimer = clock.scheduleHeartbeat(dueAtMs, () => {
      if (!clock.expiresOnTime) this.#armedExpiryMs = 0;
      else if (!this.#node.debugSwitches.cronPaused) this.#expireKeys();
      const nowMs = clock.nowMs();
      if (this.#node.keyspace.databases.some((database) => database.keepsDueKey(nowMs)))
        this.#expireAt(nowMs + 1);
    });
  }

  readonly #tick = (): void => {
    const node = this.#node;
    const steadyMs = this.#clock.steadyMs();
    this.#nextTickMs = steadyMs + CRON_PERIOD_MS;
    this.#hasTicked = true;
    if (node.debugSwitches.cronPaused) return;
    node.shutdown.cron();
    // The shutdown may have ended the process.
    if (node.halted) return;
    this.#expireKeys();
    node.rates.sample(node.stats, steadyMs);
    this.clients.tick();
    const isFullSecond = this.#ticks % TICKS_PER_SECOND === 0;
    const hadChild = node.persistence.child.running !== null;
    node.persistence.cron(isFullSecond);
    if (hadChild && node.persistence.child.running === null) node.replication.onChildEnded();
    if (isFullSecond) {
      node.migrationLinks.closeUnused();
      node.replication.cron();
    }
    node.tracking.limit();
    node.replication.fastCron();
    // Redis loads in its main thread: it answers other nodes meanwhile, but runs no cluster cron.
    if (!node.loading && !node.asyncLoading) node.cluster?.cron();
    node.persistence.lateCron();
    this.#ticks++;
  };

  /** Runs active expiry. In a cluster, a replica counts as one even before replication begins. */
  #expireKeys(): void {
    const { keyspace, isReplica, latency, debugSwitches } = this.#node;
    if (!debugSwitches.activeExpire) return;
    const nowMs = this.#clock.nowMs();
    if (isReplica ? keyspace.ownExpiries.size === 0 : this.nextExpiryMs > nowMs) return;
    latency.duringExpireCycle(() =>
      isReplica ? keyspace.expireOwnKeys() : keyspace.activeExpireCycle(nowMs),
    );
  }
}
