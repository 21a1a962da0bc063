/**
 * Fast-forwards an idle Sentinel group without simulating each heartbeat. Without network faults the
 * heartbeats repeat exactly, so time can be skipped up to the next timeout, even while nodes are down. Under
 * faults, components/time/idle-time.ts skips instead, after a minute without a change.
 */
import { applySkippedIdleTime, isIdle } from '../../../server/node/lifecycle/idle.js';
import type { Node } from '../../../server/node/node.js';
import { HELLO_CHANNEL } from '../../../server/replication/primary-side.js';
import { lastInfoRoundMs, sentinelIdleUntilMs } from '../../../server/sentinel/idle.js';
import { type Sentinel, sentinelOf } from '../../../server/sentinel/sentinel.js';
import { globMatches } from '../../../server/structures/glob.js';
import type { DeploymentState } from '../../components/deployment-state.js';
import {
  areReplicationLinksLocal,
  idleUntilMs,
  MIN_SKIP_MS,
  SKIP_MARGIN_MS,
} from '../../components/time/idle-state.js';
import { ChangeTimer } from '../../components/time/last-change.js';
import type { HeartbeatSkipper } from '../../components/topology.js';

const SECOND_MS = 1000;
/**
 * The delay between attempts to skip idle time. An attempt fails while a heartbeat is in flight. Heartbeats
 * repeat every second, so the delay is no divisor of 1000, or retries could keep meeting the same one.
 */
const RETRY_MS = 130;
/**
 * The most virtual time that passes in one go with the Sentinels' heartbeats turned off. That work is
 * synchronous, so it blocks clients and the event loop.
 */
const LONGEST_SUSPENSION_MS = 30_000;
/**
 * How often the condition of a wait is checked while idle time is skipped. The nodes do not change then, but
 * the condition may read the clock.
 */
const ASK_MS = 100;

type Answer = boolean | Promise<boolean>;

interface Skip {
  /** The running nodes. */
  readonly nodes: readonly Node[];
  readonly sentinels: readonly Sentinel[];
  readonly durationMs: number;
}

export class SentinelHeartbeats implements HeartbeatSkipper {
  readonly #kit: DeploymentState;
  readonly #lastChange = new ChangeTimer();
  readonly #lastChangeOrCommand = new ChangeTimer();
  #events = 0;
  /**
   * When a replica last logged an attempt to connect to its master, on the monotonic clock. A replica that
   * cannot connect logs one attempt per second for half a minute.
   */
  #attemptAtMs = Number.NEGATIVE_INFINITY;
  /** The earliest time of the next attempt to skip idle time, on the monotonic clock. */
  #retryAtMs = 0;

  constructor(kit: DeploymentState) {
    this.#kit = kit;
    kit.log.onEvent(({ event }) => {
      if (event.kind === 'sync-started') this.#attemptAtMs = kit.clockController.clock.steadyMs();
      else this.#events++;
    });
  }

  idleUntilMs(node: Node): number | null {
    let changes = this.#changes;
    // Count rejected connections as changes, so that the group is not idle while a node is at `maxclients`. A
    // rejected Sentinel keeps retrying, and connects as soon as any client leaves.
    for (const { process } of this.#kit.members)
      if (process.isRunning) changes += process.node.config.changes + process.node.stats.rejectedConnections;
    return idleUntilOf(
      node,
      this.#lastChange.unchangedMs(this.#kit.clockController.clock.steadyMs(), changes),
    );
  }

  restart(): void {
    // This method has nothing to do, because skipping idle time does not shift the timing of the heartbeats.
  }

  skip(targetMs: number): number | null {
    const { clock } = this.#kit.clockController;
    if (!this.#repeatsExactly) return null;
    const reportsAttempts = clock.steadyMs() - this.#attemptAtMs <= SECOND_MS;
    const skip = this.#planSkip(targetMs - SKIP_MARGIN_MS, reportsAttempts);
    if (skip === null) return 0;
    if (reportsAttempts) {
      this.#whileSuspended(skip, (endMs) => clock.advanceTo(endMs));
    } else {
      clock.skip(skip.durationMs);
      applySkippedIdleTime(skip.nodes, skip.durationMs);
    }
    return skip.durationMs;
  }

  runUntil(condition: () => Answer, targetMs: number): Answer {
    const { clockController } = this.#kit;
    const { clock } = clockController;
    const skip = this.#repeatsExactly ? this.#planSkip(targetMs - SKIP_MARGIN_MS, true) : null;
    if (skip === null) return false;
    return this.#whileSuspended(skip, (endMs) => {
      const before = this.#changes + clockController.traffic;
      while (
        clock.nowMs() < endMs &&
        !clockController.isStopped &&
        this.#changes + clockController.traffic === before
      ) {
        clockController.jumpTo(Math.min(endMs, clock.nowMs() + ASK_MS, clock.nextDueAtMs() ?? endMs));
        const answer = condition();
        if (answer !== false) return answer;
      }
      return false;
    });
  }

  get #changes(): number {
    const { network } = this.#kit;
    return this.#events + network.changes + network.notable;
  }

  get #repeatsExactly(): boolean {
    const { network, members } = this.#kit;
    if (!network.isFaultless || network.isWatched) return false;
    for (const { process } of members)
      if (process.state === 'paused' || (process.isRunning && !process.hasTrueClock)) return false;
    return true;
  }

  /**
   * Plans how to skip the coming period in which only heartbeats happen; null if that period is too short.
   * @param suspends if true, only the Sentinels skip the period, and the data nodes keep running. If false,
   * all nodes skip it. It is then rounded down to whole seconds, so that periodic tasks keep their timing.
   */
  #planSkip(limitMs: number, suspends: boolean): Skip | null {
    const { clockController, members } = this.#kit;
    const { clock } = clockController;
    const steadyMs = clock.steadyMs();
    const unchangedMs = this.#lastChangeOrCommand.unchangedMs(
      steadyMs,
      this.#changes + clockController.traffic,
    );
    if (unchangedMs < SKIP_MARGIN_MS || steadyMs < this.#retryAtMs || limitMs <= clock.nowMs()) return null;
    this.#retryAtMs = steadyMs + RETRY_MS;
    const nodes = members.flatMap(({ process }) => (process.isRunning ? process.node : []));
    // Do not suspend the Sentinels while a primary is running. Their hello messages would be missing from the
    // primary's replication stream.
    if (suspends && nodes.some(({ sentinel, isReplica }) => sentinel === null && !isReplica)) return null;
    if (!areReplicationLinksLocal(nodes)) return null;
    const untilMs = idleUntilMs(nodes, clock.nowMs(), (node) =>
      isIdle(node) ? idleUntilOf(node, unchangedMs) : null,
    );
    if (untilMs === null) return null;
    let endMs = Math.min(limitMs, clock.nextEventMs, untilMs);
    if (suspends) endMs = Math.min(endMs, clock.nowMs() + LONGEST_SUSPENSION_MS);
    const sentinels = nodes.filter(({ sentinel }) => sentinel !== null).map(sentinelOf);
    const idleMs =
      Math.min(endMs, ...sentinels.map((one) => lastInfoRoundMs(one, endMs))) - 1 - clock.nowMs();
    const durationMs = suspends ? idleMs : idleMs - (idleMs % SECOND_MS);
    this.#retryAtMs = steadyMs + Math.max(idleMs + 1, RETRY_MS);
    return durationMs < MIN_SKIP_MS ? null : { nodes, sentinels, durationMs };
  }

  /**
   * Calls `run` with the Sentinels' heartbeats turned off, while the data nodes keep running. `run` may
   * advance the clock by up to `durationMs`.
   */
  #whileSuspended<Result>({ nodes, sentinels, durationMs }: Skip, run: (endMs: number) => Result): Result {
    const { clock } = this.#kit.clockController;
    const startMs = clock.steadyMs();
    for (const sentinel of sentinels) {
      sentinel.suspend();
      sentinel.node.cron.sleep(durationMs);
    }
    try {
      return run(clock.nowMs() + durationMs);
    } finally {
      const passedMs = clock.steadyMs() - startMs;
      if (passedMs < durationMs) this.#retryAtMs = 0;
      for (const sentinel of sentinels) {
        sentinel.passHeartbeats(nodes, passedMs);
        sentinel.onSkipped(passedMs);
        sentinel.node.cron.wake();
      }
    }
  }
}

function idleUntilOf(node: Node, unchangedMs: number): number | null {
  // A node under CLIENT PAUSE is not idle: a Sentinel's next hello message blocks, and with it the later
  // PINGs.
  if (node.pause.active !== null) return null;
  if (node.sentinel !== null) return sentinelIdleUntilMs(sentinelOf(node), unchangedMs);
  return showsHeartbeats(node) ? null : Number.POSITIVE_INFINITY;
}

/** Whether a client would see the Sentinels' commands or hellos. */
function showsHeartbeats({ monitors, pubSub }: Node): boolean {
  if (!monitors.isEmpty || [...pubSub.patterns.keys()].some((pattern) => globMatches(pattern, HELLO_CHANNEL)))
    return true;
  return [...(pubSub.channels.get(HELLO_CHANNEL) ?? [])].some(({ name }) => !name.startsWith('sentinel-'));
}
