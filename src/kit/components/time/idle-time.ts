/**
 * Moves the clock, and skips time in which the nodes only exchange heartbeats. src/DESIGN.md has a table of
 * the cases.
 *
 * The timing of the last pings decides when a later failure is detected, and skipping must not change that.
 * So there is a checkpoint every few seconds. At the last checkpoint of an idle period, the heartbeat timing
 * is drawn again from the seed, whether or not time was skipped. For the same reason, one long advance gives
 * the same result as several short ones.
 */
import { applySkippedGossip } from '../../../server/cluster/index.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { applySkippedIdleTime } from '../../../server/node/lifecycle/idle.js';
import type { Node } from '../../../server/node/node.js';
import type { VirtualClock } from '../../../server/time/virtual-clock.js';
import type { Network } from '../../../server/virtual-network/network.js';
import type { DeploymentState } from '../deployment-state.js';
import { type IdleState, idleStateOf, MIN_SKIP_MS, SKIP_MARGIN_MS } from './idle-state.js';
import { ChangeTimer } from './last-change.js';

/**
 * The interval at which advance() checks for idle time. It skips only whole seconds, so that all crons keep
 * their phases.
 */
const IDLE_CHECK_MS = 1000;
const CHECKPOINT_MS = 5000;
const RETRY_MS = 250;
const ACK_PERIOD_MS = 1000;
/**
 * The time at the end of an idle period that is simulated instead of skipped while faults are active. It lets
 * the nodes send the pings that a fault delays, and retry broken links. It also applies after many keys have
 * expired at once.
 */
const LONG_MARGIN_MS = 20_000;
/** The most keys that can expire at once without growing the output buffers of replicas. */
const FEW_KEYS = 16;
/**
 * The most virtual time that is run without skipping when the clock follows a jump of a faked Date, because
 * that blocks the event loop.
 */
const LONGEST_BLOCKING_MS = 2 * 3_600_000;

export class IdleTimeSkipper {
  readonly #kit: DeploymentState;
  readonly #clockController: ClockController;
  readonly #clock: VirtualClock;
  readonly #network: Network;
  /**
   * The time of the last event, client traffic, change of faults, or message that a fault or a recording
   * counts.
   */
  readonly #lastActivity = new ChangeTimer(0);
  /**
   * The time of the last change in the nodes or the network. Unlike #lastActivity, it ignores client traffic,
   * and includes changes of the configuration and writes to an AOF.
   */
  readonly #lastChange = new ChangeTimer(0);
  #skippedMs = 0;
  /** The monotonic time of the next attempt to skip idle time. Client traffic causes an earlier attempt. */
  #retryAtMs = 0;

  constructor(kit: DeploymentState) {
    const { clockController, network, log } = kit;
    this.#kit = kit;
    this.#clockController = clockController;
    this.#clock = clockController.clock;
    this.#network = network;
    log.onEvent(() => this.#lastActivity.mark(clockController.clock.steadyMs()));
  }

  /** Makes keys expire at their deadlines, or on the next cron tick again. */
  expireOnTime(isOn: boolean): void {
    if (this.#clock.expiresOnTime === isOn) return;
    this.#clock.expiresOnTime = isOn;
    if (isOn) this.#network.wakeCrons();
  }

  /** Runs the nodes' next due timers on the way to `targetMs`, and then skips any idle time. */
  step(targetMs: number, skips: boolean): void {
    const clock = this.#clock;
    this.#noteActivity();
    const checkAtMs = clock.nowMs() + IDLE_CHECK_MS - (clock.runMs % IDLE_CHECK_MS);
    const nextMs = Math.min(targetMs, checkAtMs, clock.nextDueAtMs() ?? targetMs);
    clock.advanceTo(nextMs);
    const skippedMs = (skips ? this.#kit.topology.heartbeats?.skip?.(targetMs) : null) ?? null;
    if (skippedMs !== null) this.#skippedMs += skippedMs;
    else if (nextMs === checkAtMs) this.#skipToCheckpoint(targetMs, skips);
  }

  /**
   * Advances the clock towards `targetMs` without running heartbeats, until the condition holds.
   * @returns the condition's last result; false if the topology cannot skip heartbeats.
   */
  runUntil(condition: () => boolean | Promise<boolean>, targetMs: number): boolean | Promise<boolean> {
    return this.#kit.topology.heartbeats?.runUntil?.(condition, targetMs) ?? false;
  }

  /**
   * Moves the clock like step(), but also skips the heartbeats of healthy nodes between the commands of a
   * polling client. These skips can have any length and need no reseeding, because the result need not match
   * that of a run without skips.
   */
  stepBetweenCommands(targetMs: number): void {
    const clock = this.#clock;
    if (this.#noteActivity() || clock.steadyMs() >= this.#retryAtMs) {
      // The next attempt may come right after `targetMs`. Otherwise a timer with a period of a second could prevent
      // skipping for ever.
      this.#retryAtMs = clock.steadyMs() + Math.min(RETRY_MS, targetMs - clock.nowMs());
      if (this.#skipBetweenCommands(targetMs)) return;
    }
    this.step(targetMs, true);
  }

  /**
   * Skips idle time up to `targetMs` or the nodes' next deadline, and runs the timers that are due then.
   * @returns false if no time could be skipped, so that the caller has to take a normal step.
   */
  #skipBetweenCommands(targetMs: number): boolean {
    const clock = this.#clock;
    const limitMs = Math.min(targetMs, clock.nextEventMs) - clock.nowMs();
    if (!this.#isPastMargin() || limitMs < MIN_SKIP_MS) return false;
    if (limitMs >= ACK_PERIOD_MS && !this.#acknowledgeWrites()) return true;
    const idle = this.#skippableState();
    if (idle?.isProven !== true) return false;
    const skipMs = Math.min(limitMs, idle.untilMs - 1 - clock.nowMs());
    if (skipMs < MIN_SKIP_MS) return false;
    clock.skip(skipMs);
    applySkippedIdleTime(idle.nodes, skipMs);
    const states = idle.nodes.flatMap(({ cluster }) => cluster?.state ?? []);
    if (states.length > 0) applySkippedGossip(states);
    this.#retryAtMs = 0;
    // A skip shorter than `limitMs` has stopped 1 ms before a node's deadline. Run that millisecond too.
    clock.advanceTo(clock.nowMs() + Number(skipMs < limitMs));
    return true;
  }

  /**
   * Makes the replicas send REPLCONF ACK now. Otherwise up to a second of heartbeats would have to run before
   * idle time can be skipped.
   * @returns false if this caused client traffic or a logged event.
   */
  #acknowledgeWrites(): boolean {
    const running = this.#kit.members
      .map(({ process }) => process)
      .filter(({ state }) => state === 'running');
    if (!this.#network.isFaultless || !running.some(({ node }) => node.replication.awaitsAcknowledgement))
      return true;
    const noticed = this.#clockController.traffic + this.#kit.log.total;
    for (const process of running) {
      const { replication, debugSwitches } = process.node;
      if (replication.isReplica && !debugSwitches.cronPaused)
        process.deliver(() => replication.acknowledge());
    }
    this.#clock.runDue();
    return this.#clockController.traffic + this.#kit.log.total === noticed;
  }

  /** True when the nodes will never do more than exchange heartbeats, unless a client or the test acts. */
  hasNothingAhead(): boolean {
    return this.msToNextChange() === Number.POSITIVE_INFINITY;
  }

  /** For how long the nodes will only exchange heartbeats, unless a client or the test acts. Not positive if that is unknown. */
  msToNextChange(): number {
    this.#noteActivity();
    const untilMs = (this.#isPastMargin() ? this.#skippableState()?.untilMs : null) ?? 0;
    return Math.min(untilMs, this.#clock.nextEventMs) - this.#clock.nowMs();
  }

  /** Whether the nodes and the network have not changed for at least SKIP_MARGIN_MS. */
  #isPastMargin(): boolean {
    let changes = this.#kit.log.total + this.#network.notable + this.#network.changes;
    for (const { process } of this.#kit.members) {
      if (!process.isRunning) continue;
      const { config, keyspace } = process.node;
      // With an AOF, count writes as changes too: the check for idle nodes sees unacknowledged and unsaved
      // writes, but not those that wait for an fsync.
      changes += config.changes + (config.values.appendonly ? keyspace.dirty : 0);
    }
    return this.#lastChange.unchangedMs(this.#clock.steadyMs(), changes) >= SKIP_MARGIN_MS;
  }

  #skippableState(): IdleState | null {
    const idle = this.#state();
    return idle?.isSkippable === true ? idle : null;
  }

  #state(): IdleState | null {
    const { members, topology } = this.#kit;
    const unchangedMs = this.#lastActivity.unchangedMs(this.#clock.steadyMs());
    return idleStateOf(members, this.#network, topology.heartbeats, unchangedMs);
  }

  /** Moves towards `targetMs` without yielding to the event loop, and gives up if that takes too long. */
  advanceSync(targetMs: number): void {
    const clock = this.#clock;
    const wasOnTime = clock.expiresOnTime;
    const limitMs = clock.nowMs() - this.#skippedMs + LONGEST_BLOCKING_MS;
    this.expireOnTime(true);
    while (clock.nowMs() < Math.min(targetMs, limitMs + this.#skippedMs)) this.step(targetMs, true);
    this.expireOnTime(wasOnTime);
  }

  #skipToCheckpoint(targetMs: number, skips: boolean): void {
    const clock = this.#clock;
    this.#noteActivity();
    const nowMs = clock.nowMs();
    const unchangedMs = this.#lastActivity.unchangedMs(clock.steadyMs());
    const isCheckpoint = clock.runMs % CHECKPOINT_MS === 0;
    const maySkip =
      skips && unchangedMs >= SKIP_MARGIN_MS && this.#lastCheckpointMs(targetMs) - SKIP_MARGIN_MS > nowMs;
    if (!isCheckpoint && !maySkip) return;
    const idle = this.#state();
    if (idle === null) return;
    const checkpointMs = this.#lastCheckpointMs(Math.min(targetMs, clock.nextEventMs - 1, idle.untilMs - 1));
    const expiresMany = idle.nodes.some(
      ({ keyspace, cron }) => keyspace.totalKeys > FEW_KEYS && cron.nextExpiryMs < checkpointMs,
    );
    let marginMs = idle.isProven && !expiresMany ? SKIP_MARGIN_MS : LONG_MARGIN_MS;
    // Leave enough unskipped time for the Sentinels' hello messages in flight to arrive. A skip adds the
    // skipped hellos to the replication offsets at once, so a replica's offset is wrong until the earlier
    // hellos have reached it.
    for (const queue of this.#network.waitingQueues)
      marginMs = Math.max(
        marginMs,
        Math.ceil((queue.heartbeatsArriveAtMs - nowMs) / IDLE_CHECK_MS) * IDLE_CHECK_MS,
      );
    const durationMs = checkpointMs - marginMs - nowMs;
    if (isCheckpoint && checkpointMs <= nowMs) {
      this.#restartHeartbeats(idle.nodes);
    } else if (maySkip && idle.isSkippable && durationMs > 0) {
      clock.skip(durationMs);
      for (const queue of this.#network.waitingQueues) queue.onSkipped(durationMs);
      applySkippedIdleTime(idle.nodes, durationMs);
      this.#skippedMs += durationMs;
    }
  }

  /**
   * Rounds a time down to a checkpoint: one of the regular moments at which the timing of idle nodes'
   * heartbeats is reseeded.
   */
  #lastCheckpointMs(timeMs: number): number {
    const startMs = this.#clock.nowMs() - this.#clock.runMs;
    return startMs + Math.floor((timeMs - startMs) / CHECKPOINT_MS) * CHECKPOINT_MS;
  }

  #restartHeartbeats(nodes: readonly Node[]): void {
    this.#kit.topology.heartbeats?.restart(nodes, this.#clock.runMs / CHECKPOINT_MS);
    this.#network.wakeCrons();
  }

  /**
   * Returns whether there was client traffic or a change in the network since the last call, and records its
   * time.
   */
  #noteActivity(): boolean {
    const activity = this.#clockController.traffic + this.#network.notable + this.#network.changes;
    return this.#lastActivity.sample(activity, this.#clock.steadyMs());
  }
}
