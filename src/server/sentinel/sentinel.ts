/**
 * A Sentinel inside a node: its start, its timer and TILT mode.
 * https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
 *
 * Each Sentinel pings the data nodes, and considers a silent one subjectively down. A primary is objectively down once
 * a quorum of Sentinels agrees. They then elect a leader for a new epoch, which needs a majority, so a minority
 * partition cannot fail over. The leader promotes the best replica and points the others at it. Its hellos spread the
 * new address, and the greater epoch wins. See "Sentinel" in src/DESIGN.md.
 */
import { ConfigError } from '../config/config-error.js';
import type { Node } from '../node/node.js';
import type { NodeHost, SentinelApi } from '../node/node-host.js';
import { lifecycleLogLevel } from '../releases/lifecycle-log-level.js';
import type { Timer } from '../time/clock.js';
import { loadDirectives } from './directives.js';
import { askOtherSentinels, checkObjectivelyDown } from './election.js';
import { continueFailover, startFailoverIfNeeded } from './failover.js';
import { deliverSkippedHeartbeats, skipSentinelHeartbeats } from './idle.js';
import type { MonitoredInstance } from './instances.js';
import { checkSubjectivelyDown, reconnect, sendPeriodicCommands } from './monitoring.js';
import { switchPrimary } from './reconfiguration.js';
import { SentinelState } from './state.js';
import { restartSentinelHeartbeats, shiftSentinelTime } from './timestamps.js';

export class Sentinel extends SentinelState implements SentinelApi<Node> {
  #timer: Timer | null = null;

  /** @throws ConfigError if the configuration is invalid for a Sentinel. */
  constructor(node: Node, host: NodeHost) {
    super(node, host);
    const { values, fileOnly } = node.config;
    if (values['cluster-enabled'] || values.replicaof !== null)
      throw new ConfigError('cluster-enabled and replicaof are not allowed in sentinel mode');
    loadDirectives(this, fileOnly.sentinel);
  }

  start(): void {
    if (this.myId === '') {
      this.myId = this.host.random.hex(40);
      this.save();
    }
    this.node.log(lifecycleLogLevel(this.node.version), `Sentinel ID is ${this.myId}`);
    for (const primary of this.primaries.values())
      this.report('warning', '+monitor', primary, `quorum ${primary.quorum}`);
    this.tickAtMs = this.nowMs;
    this.ticks.draw(this.random);
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
    for (const { link } of this.instances) link.close();
  }

  shiftTime(byMs: number): void {
    shiftSentinelTime(this, byMs);
  }

  /** Stops the timer until onSkipped(), while the clock runs on. */
  suspend(): void {
    this.#timer?.cancel();
  }

  passHeartbeats(nodes: readonly Node[], durationMs: number): void {
    deliverSkippedHeartbeats(this, nodes, durationMs);
  }

  onSkipped(durationMs: number): void {
    skipSentinelHeartbeats(this, durationMs);
    this.#scheduleTick();
  }

  get isTilting(): boolean {
    return this.isTilted || this.#hasLostTime(this.nowMs);
  }

  endTilt(): void {
    this.tiltAtMs = 0;
    this.publish('warning', '-tilt', '#tilt mode exited');
  }

  endFailoverDelays(): void {
    for (const instance of this.instances)
      if (instance.kind === 'master' && !instance.isOdown && instance.failover === null)
        instance.failoverStartMs = 0;
  }

  restartTiming(startedAtMs: number): void {
    restartSentinelHeartbeats(this, startedAtMs);
    this.ticks.draw(this.random);
    this.#scheduleTick();
  }

  #scheduleTick(): void {
    this.#timer?.cancel();
    this.#timer = this.host.clock.scheduleHeartbeat(this.ticks.from(this.nowMs + 1), this.#tick);
  }

  readonly #tick = (): void => {
    const { nowMs } = this;
    this.#scheduleTick();
    this.#checkTilt(nowMs);
    for (const primary of this.primaries.values()) {
      this.#watch(primary, nowMs);
      if (!this.isTilted) {
        checkObjectivelyDown(this, primary);
        startFailoverIfNeeded(this, primary);
        continueFailover(this, primary);
        if (this.node.halted) return;
        askOtherSentinels(this, primary, 'periodically');
      }
      for (const replica of primary.replicas.values()) this.#watch(replica, nowMs);
      for (const peer of primary.sentinels.values()) this.#watch(peer, nowMs);
      if (primary.failover?.state === 'update_config') switchPrimary(this, primary, primary.currentAddress);
    }
  };

  #watch(instance: MonitoredInstance, nowMs: number): void {
    reconnect(this, instance, nowMs);
    sendPeriodicCommands(this, instance, nowMs);
    if (!this.isTilted) checkSubjectivelyDown(this, instance, nowMs);
  }

  /**
   * Enters or leaves TILT mode. After a stall or a clock jump, timestamps are unreliable, so failure detection and
   * failovers pause for a while.
   */
  #checkTilt(nowMs: number): void {
    const hasLostTime = this.#hasLostTime(nowMs);
    this.tickAtMs = nowMs;
    if (hasLostTime) {
      this.tiltAtMs = nowMs;
      this.tiltCount++;
      this.publish('warning', '+tilt', '#tilt mode entered');
    } else if (this.isTilted && nowMs - this.tiltAtMs >= this.periods['tilt-period']) {
      this.endTilt();
    }
  }

  #hasLostTime(nowMs: number): boolean {
    const elapsedMs = nowMs - this.tickAtMs;
    return elapsedMs < 0 || elapsedMs > this.periods['tilt-trigger'];
  }
}

/** The Sentinel of a node that was started in Sentinel mode. */
export function sentinelOf({ sentinel }: { readonly sentinel?: object | null }): Sentinel {
  if (sentinel instanceof Sentinel) return sentinel;
  throw new Error('the node is not a Sentinel');
}
