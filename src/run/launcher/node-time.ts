/** The launcher's nodes on the common clock. Their time flows, and the waits of their handles are sleeps. */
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
/** The timers of guests that one jump runs: a few milliseconds of CPU. */
const MAX_STEPS = 2000;
/**
 * Real time after which a suspension is interrupted. Members wait only 5 s for a jump, and during one neither a
 * signal nor the timeout of a test can end the call.
 */
const LONGEST_JUMP_MS = 3000;

/** Servers that belong to no deployment, and share its clock. */
export interface Guests {
  /** Undefined until the first one starts. */
  readonly pump: RealTimePump | undefined;
  readonly traffic: number;
  /** One is starting or stopping. */
  readonly isCalled: boolean;
  readonly isAwaited: boolean;
  /** The sum of all jumps. */
  skippedMs: number;
}

export class NodeTime {
  readonly #kits: readonly Kit[];
  readonly #clocks: NodeClocks;
  readonly #guests: Guests;
  readonly #userAdvances = new Advances();
  #timer: RealTimer | null = null;
  #endedWaits = 0;
  #advances = 0;

  constructor(kits: readonly [Kit, ...Kit[]], guests: Guests) {
    this.#guests = guests;
    this.#kits = kits;
    this.#clocks = new NodeClocks(kits, kits[0].foundation.strict === 'latest');
    for (const [index, { pump, log }] of kits.entries()) {
      const waits = this.#clocks.waits[index] as Waits;
      const begin = (start: () => Promise<void>): Promise<void> => {
        // The clock of an idle node still shows its last input or timer.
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

  /** Grows with each read and write of a node. */
  get traffic(): number {
    return this.#clocks.traffic + this.#guests.traffic;
  }

  /** Grows when the nodes or their handles have done something that a member could notice. */
  get activity(): number {
    return this.traffic + this.#endedWaits;
  }

  /** Infinite if no advance() or waitFor() is running. */
  get msToNextWait(): number {
    return this.#clocks.msToNextWait;
  }

  /** Whether a client or a handle waits for something that the nodes will do by themselves. */
  get isAwaited(): boolean {
    return (
      this.msToNextWait < Number.POSITIVE_INFINITY ||
      this.#guests.isAwaited ||
      this.#kits.some(({ network }) => [...network.disturbedClients].some(({ hasTimer }) => hasTimer)) ||
      (this.#clocks.hasWaitingClient && !this.#clocks.hasNothingAhead())
    );
  }

  /** Whether a call of a handle is doing anything but sleep or block, or a fault is waiting for real time. */
  get isCalled(): boolean {
    if (this.#guests.isCalled || this.#kits.some(({ network }) => network.heldInRealTime.size > 0))
      return true;
    return this.#kits.some(
      (kit, index) => kit.calls.count - blockedCommandsOf(kit) > (this.#clocks.waits[index] as Waits).count,
    );
  }

  /** Whether the test's advance() has waited that long for other programs. */
  isAdvanceOverdue(maxHoldMs: number): boolean {
    return this.#userAdvances.isOverdue(this.#kits, maxHoldMs);
  }

  /** Whether that advance() is about to skip past a client outside the members, which is sending commands. */
  leavesClientBehind(maxHoldMs: number, isOfMember: (port: number) => boolean): boolean {
    return this.isAdvanceOverdue(maxHoldMs) && this.#userAdvances.leavesClientBehind(isOfMember);
  }

  get remedies(): string[] {
    return remediesFor(this.#kits);
  }

  /** Runs what is due by now. */
  sync(): void {
    for (const { pump } of this.#kits) pump.sync();
    this.#guests.pump?.sync();
  }

  /**
   * Runs the nodes for that long, or until a client could notice something. A suspension goes past both.
   * @returns the whole milliseconds that were skipped.
   */
  skip(durationMs: number): number {
    const leads = this.#kits.map(({ pump }) => pump.leadMs);
    const startMs = this.#clocks.steadyMs;
    const guests = this.#guests.pump;
    if (this.#clocks.isSuspending) this.#passSuspension();
    else this.#advance(durationMs);
    this.#expireOverdue();
    const skippedMs = Math.round(this.#clocks.steadyMs - startMs);
    for (const [index, { pump }] of this.#kits.entries())
      pump.creditRealTime(skippedMs, leads[index] as number);
    guests?.creditRealTime(skippedMs, 0);
    this.#guests.skippedMs += skippedMs;
    this.#endWaits();
    return skippedMs;
  }

  /** Gives the clocks back, so that the nodes can be stopped. */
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

  /** Idle nodes leave out the expiry cycles of a jump, if no client listens for them. */
  #expireOverdue(): void {
    if (this.#advances > 0 || this.#clocks.msToNextExpiry > -CRON_PERIOD_MS) return;
    for (const { pump, time } of this.#kits) {
      time.idle.expireOnTime(true);
      pump.jump(() => pump.clock.runDue());
      time.idle.expireOnTime(false);
    }
  }

  /** A member that wakes during a jump waits for its end, so one jump suspends them all. */
  #passSuspension(): void {
    const endMs = realMonotonicMs() + LONGEST_JUMP_MS;
    while (this.msToNextWait > 0 && realMonotonicMs() < endMs) this.#advance(Math.ceil(this.msToNextWait));
  }

  #advance(durationMs: number): void {
    const guests = this.#guests.pump;
    if (guests === undefined) this.#clocks.advance(durationMs, { activity: 0 });
    else this.#advanceWith(guests, durationMs);
  }

  /** No clock can go back, so each step ends at the next timer of the guests. */
  #advanceWith(guests: RealTimePump, durationMs: number): void {
    const [clocks, { clock }, { traffic }] = [this.#clocks, guests, this];
    for (let [leftMs, steps] = [durationMs, 0]; leftMs > 0 && steps < MAX_STEPS; steps++) {
      const startMs = clocks.steadyMs;
      const stepMs = Math.min(leftMs, (clock.nextDueAtMs() ?? Number.POSITIVE_INFINITY) - clock.nowMs());
      clocks.advance(stepMs, { activity: 0 });
      const movedMs = Math.round(clocks.steadyMs - startMs);
      guests.jumpTo(clock.nowMs() + movedMs);
      if (movedMs < stepMs || this.traffic !== traffic || this.msToNextWait <= 0) return;
      leftMs -= movedMs;
    }
  }

  #endWaits(): void {
    if (this.#clocks.endDueWaits()) {
      this.#endedWaits++;
      // advance(ttl) expires a key even if it has ended at real speed.
      for (const { pump } of this.#kits) pump.clock.isRunning = false;
    }
    this.#arm();
  }

  /** A wait also ends while the clock runs at real speed. */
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

/** A node.command() that blocks waits for the clock, like the command of any client. */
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
