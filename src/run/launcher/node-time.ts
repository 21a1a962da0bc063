/**
 * Keeps the launcher's nodes on the clock that all processes share. That clock never stands still, and calls
 * such as advance() sleep on it instead of moving it.
 */
import { RedisTestClusterError } from '../../base/error.js';
import type { Kit } from '../../kit/testkit/kit.js';
import { remediesFor } from '../../kit/testkit/time/remedies.js';
import { clockOwners } from '../../kit/testkit/time/time-control.js';
import { NodeClocks } from '../../kit/virtual-time/node-clocks.js';
import type { Waits } from '../../kit/virtual-time/waits.js';
import { Advances } from '../../kit/waiting/advances.js';
import { type RealTimer, realMonotonicMs, startRealTimer } from '../../runtime/natives.js';
import { CRON_PERIOD_MS } from '../../server/cluster/constants.js';
import type { RealTimePump } from '../../server/io/real-time-pump.js';

/** The longest delay that Node.js timers accept. */
const LONGEST_DELAY_MS = 2 ** 31 - 1;
/** The most timers of stand-in servers that one clock jump runs. They take a few milliseconds of CPU time. */
const MAX_STEPS = 2000;
/**
 * The limit on the real time of a jump that suspends all processes. They wait only 5 s for a jump, and during
 * one neither a signal nor a test's timeout can end the call.
 */
const LONGEST_JUMP_MS = 3000;

/**
 * The servers that stand in for containers and programs. They are in no deployment, but share the run's
 * clock.
 */
export interface StandInServers {
  /** The driver of the stand-in servers' clock. It is undefined until the first of them starts. */
  readonly pump: RealTimePump | undefined;
  readonly traffic: number;
  /** Whether a stand-in server is starting or stopping. */
  readonly isCalled: boolean;
  readonly isAwaited: boolean;
  /** The total time that clock jumps have skipped. */
  skippedMs: number;
}

export class NodeTime {
  readonly #kits: readonly Kit[];
  readonly #clocks: NodeClocks;
  readonly #standIns: StandInServers;
  readonly #userAdvances = new Advances();
  #timer: RealTimer | null = null;
  #endedWaits = 0;
  #advances = 0;

  constructor(kits: readonly [Kit, ...Kit[]], standIns: StandInServers) {
    this.#standIns = standIns;
    this.#kits = kits;
    this.#clocks = new NodeClocks(kits, kits[0].foundation.strict === 'latest');
    for (const [index, { pump, log }] of kits.entries()) {
      const waits = this.#clocks.waits[index] as Waits;
      const begin = (start: () => Promise<void>): Promise<void> => {
        // The clock is updated first, because that of an idle node still shows the time of its last input or
        // timer.
        pump.sync();
        const wait = start();
        this.#arm();
        return wait;
      };
      clockOwners.set(pump, {
        sleep: (durationMs, skipsIdle) =>
          begin(() => this.#withExactExpiry(waits.sleep(durationMs, skipsIdle))),
        suspend: (durationMs, skipsIdle) =>
          begin(() => this.#withExactExpiry(waits.suspend(durationMs, skipsIdle))),
        nextInstant: (limitMs) => begin(() => waits.nextInstant(limitMs)),
        get couldSuspend() {
          return waits.couldSuspend;
        },
        isCommon: true,
        assertCanPause: refusePause,
      });
      log.onEvent(() => {
        waits.onInstant();
        this.#arm();
      });
    }
  }

  /** A counter that grows with each socket read and write of a node. */
  get traffic(): number {
    return this.#clocks.traffic + this.#standIns.traffic;
  }

  /**
   * A counter that grows with each event that a test process could notice: node traffic, or the end of a
   * wait.
   */
  get activity(): number {
    return this.traffic + this.#endedWaits;
  }

  /** The time until the next advance() or waitFor() is due, or Infinity if none is pending. */
  get msToNextWait(): number {
    return this.#clocks.msToNextWait;
  }

  /** Whether a client or a handle waits for something that the nodes will do by themselves. */
  get isAwaited(): boolean {
    return (
      this.msToNextWait < Number.POSITIVE_INFINITY ||
      this.#standIns.isAwaited ||
      this.#kits.some(({ network }) => [...network.disturbedClients].some(({ hasTimer }) => hasTimer)) ||
      (this.#clocks.hasWaitingClient && !this.#clocks.hasNothingAhead())
    );
  }

  /**
   * Whether the nodes need real time: an API call is doing more than sleeping or blocking, or a fault has a
   * real-time delay.
   */
  get isCalled(): boolean {
    if (this.#standIns.isCalled || this.#kits.some(({ network }) => network.heldInRealTime.size > 0))
      return true;
    return this.#kits.some(
      (kit, index) => kit.calls.count - blockedCommandsOf(kit) > (this.#clocks.waits[index] as Waits).count,
    );
  }

  /** Whether the test's advance() has been waiting for other programs for `maxHoldMs` of real time. */
  isAdvanceOverdue(maxHoldMs: number): boolean {
    return this.#userAdvances.isOverdue(this.#kits, maxHoldMs);
  }

  /** Whether an overdue advance() is about to skip time although an external client is sending commands. */
  leavesClientBehind(maxHoldMs: number, isOfMember: (port: number) => boolean): boolean {
    return this.isAdvanceOverdue(maxHoldMs) && this.#userAdvances.leavesClientBehind(isOfMember);
  }

  get remedies(): string[] {
    return remediesFor(this.#kits);
  }

  /** Brings the nodes' clocks up to date, and runs their due timers. */
  sync(): void {
    for (const { pump } of this.#kits) pump.sync();
    this.#standIns.pump?.sync();
  }

  /**
   * Advances the nodes by `durationMs`, or until a client could notice something. A pending suspension of the
   * processes ignores both limits.
   * @returns the whole milliseconds that were skipped.
   */
  skip(durationMs: number): number {
    const leads = this.#kits.map(({ pump }) => pump.leadMs);
    const startMs = this.#clocks.steadyMs;
    const standIns = this.#standIns.pump;
    if (this.#clocks.isSuspending) this.#passSuspension();
    else this.#advance(durationMs);
    this.#expireOverdue();
    const skippedMs = Math.round(this.#clocks.steadyMs - startMs);
    for (const [index, { pump }] of this.#kits.entries())
      pump.creditRealTime(skippedMs, leads[index] as number);
    standIns?.creditRealTime(skippedMs, 0);
    this.#standIns.skippedMs += skippedMs;
    this.#endWaits();
    return skippedMs;
  }

  /** Detaches the nodes from the shared clock and ends all waits, so that the nodes can be stopped. */
  release(): void {
    this.#timer?.cancel();
    for (const { pump } of this.#kits) clockOwners.delete(pump);
    for (const waits of this.#clocks.waits) waits.endDue(true);
  }

  /** During advance(), keys expire at their deadlines. At other times the expiry cycle finds them, as in Redis. */
  #withExactExpiry(advance: Promise<void>): Promise<void> {
    const count = (change: number): void => {
      this.#advances += change;
      for (const { time } of this.#kits) time.idle.expireOnTime(this.#advances > 0);
    };
    count(1);
    return advance.finally(() => count(-1));
  }

  /**
   * Expires the keys that are overdue after a jump, because idle nodes skip expiry cycles that no client
   * observes.
   */
  #expireOverdue(): void {
    if (this.#advances > 0 || this.#clocks.msToNextExpiry > -CRON_PERIOD_MS) return;
    for (const { pump, time } of this.#kits) {
      time.idle.expireOnTime(true);
      pump.jump(() => pump.clock.runDue());
      time.idle.expireOnTime(false);
    }
  }

  /**
   * Skips the suspended part of an advance() with `suspend` in one jump. No process runs meanwhile, since any
   * that wakes waits for the jump to end.
   */
  #passSuspension(): void {
    const endMs = realMonotonicMs() + LONGEST_JUMP_MS;
    while (this.msToNextWait > 0 && realMonotonicMs() < endMs) this.#advance(Math.ceil(this.msToNextWait));
  }

  #advance(durationMs: number): void {
    const standIns = this.#standIns.pump;
    if (standIns === undefined) this.#clocks.advance(durationMs, { activity: 0 });
    else this.#advanceWith(standIns, durationMs);
  }

  /**
   * Advances the nodes and the stand-in servers together. No clock can go back, so each step ends at the next
   * timer of a stand-in.
   */
  #advanceWith(standIns: RealTimePump, durationMs: number): void {
    const [clocks, { clock }, { traffic }] = [this.#clocks, standIns, this];
    for (let [leftMs, steps] = [durationMs, 0]; leftMs > 0 && steps < MAX_STEPS; steps++) {
      const startMs = clocks.steadyMs;
      const stepMs = Math.min(leftMs, (clock.nextDueAtMs() ?? Number.POSITIVE_INFINITY) - clock.nowMs());
      clocks.advance(stepMs, { activity: 0 });
      const movedMs = Math.round(clocks.steadyMs - startMs);
      standIns.jumpTo(clock.nowMs() + movedMs);
      if (movedMs < stepMs || this.traffic !== traffic || this.msToNextWait <= 0) return;
      leftMs -= movedMs;
    }
  }

  #endWaits(): void {
    if (this.#clocks.endDueWaits()) {
      this.#endedWaits++;
      // Mark the clock as stopped at the end of a wait, so that a key is expired after advance() by exactly
      // its TTL, even if that time passed at real speed.
      for (const { pump } of this.#kits) pump.clock.isRunning = false;
    }
    this.#arm();
  }

  /** Sets a real timer for the next pending wait, so that it also ends if the clock cannot jump. */
  #arm(): void {
    this.#timer?.cancel();
    this.#timer = null;
    const delayMs = this.msToNextWait;
    if (delayMs === Number.POSITIVE_INFINITY) return;
    this.#timer = startRealTimer(Math.min(delayMs, LONGEST_DELAY_MS), () => {
      this.sync();
      this.#endWaits();
    });
  }
}

/** Counts the node.command() calls that are blocked. Like any blocked client, they allow clock jumps. */
function blockedCommandsOf({ calls, clients }: Kit): number {
  const commands = calls.names.filter((name) => /\bcommand(Buffer)?\b/.test(name)).length;
  return commands === 0 ? 0 : Math.min(commands, clients.blockedClients.length);
}

function refusePause(): never {
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    'pause(): under redis-test-cluster run the nodes share the clock of all processes, which never stands still. Start nodes of your own for this test, or use run --real-time.',
  );
}
