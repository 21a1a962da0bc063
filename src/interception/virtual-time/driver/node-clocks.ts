/**
 * Moves the clocks of all clusters and servers that share one virtual time, and tracks their pending
 * advance() and waitFor() calls.
 */

import type { Kit } from '../../../kit/components/kit.js';
import { sharedSocketOrder } from '../../../server/io/socket-order.js';
import type { Node } from '../../../server/node/node.js';
import type { VirtualClock } from '../../../server/time/virtual-clock.js';
import { PendingWaits } from './pending-waits.js';

/**
 * The number of steps of the nodes' clock after which the event loop gets a turn: a few milliseconds of CPU.
 * More would delay the runner's timeout and real sockets by as much, and fewer would add turns to a long
 * advance. No run depends on it.
 */
const MAX_INSTANTS = 2000;
/**
 * The largest difference between the dates of deployments that is evened out. Their clocks are stopped one
 * after the other, which takes a while on a busy machine. A larger difference is intended.
 */
const MAX_DRIFT_MS = 1000;

/** A script that has called TIME this often is taken to be waiting for time to pass. */
const POLLING_READS = 1000;

interface Part {
  readonly kit: Kit;
  readonly waits: PendingWaits;
}

export class NodeClocks {
  /** The clock of the first deployment. The application sees its date. */
  readonly clock: VirtualClock;
  readonly #parts: Part[];
  readonly #returns: (() => void)[] = [];

  /** @param kits the deployments, or the clock of a deployment that is going to join(). */
  constructor(kits: readonly [Kit, ...Kit[]] | VirtualClock) {
    this.#parts = 'length' in kits ? kits.map(partOf) : [];
    this.clock = 'length' in kits ? kits[0].clockController.clock : kits;
  }

  /**
   * Takes control of the nodes' clocks, so that only advance() moves them.
   * @returns a function that releases the clocks, and ends all pending waits.
   */
  takeOver(): () => void {
    for (const { kit, waits } of this.#parts) {
      const isFlowing = kit.clockController.mode === 'flowing';
      this.#returns.push(kit.time.handOver(waits));
      const behindMs = this.clock.nowMs() - kit.clockController.clock.nowMs();
      if (Math.abs(behindMs) <= MAX_DRIFT_MS) kit.clockController.shift(behindMs);
      if (isFlowing) kit.restartUnusedRun();
    }
    return () => {
      for (const giveBack of this.#returns.splice(0)) giveBack();
      for (const { waits } of this.#parts) waits.endDue(true);
    };
  }

  /**
   * Adds a deployment that has started after takeOver(). It follows real time once the clock is
   * given back.
   */
  join(kit: Kit): void {
    this.#returns.push(kit.time.handOver(this.add(kit), 'flowing'));
    kit.clockController.shift(this.clock.nowMs() - kit.clockController.clock.nowMs());
  }

  /** Adds a deployment without takeOver(). */
  add(kit: Kit): PendingWaits {
    const part = partOf(kit);
    this.#parts.push(part);
    return part.waits;
  }

  /**
   * The pending advance() and waitFor() calls of each deployment, in the order of `kits`. takeOver()
   * registers each PendingWaits object with its deployment. Without takeOver(), the caller must do that with
   * handOver().
   */
  get waits(): PendingWaits[] {
    return this.#parts.map(({ waits }) => waits);
  }

  get kits(): Kit[] {
    return this.#parts.map(({ kit }) => kit);
  }

  get steadyMs(): number {
    return this.clock.steadyMs();
  }

  /** Grows with each read and write of a node. */
  get traffic(): number {
    let traffic = 0;
    for (const { kit } of this.#parts) traffic += kit.clockController.traffic;
    return traffic;
  }

  get isHandling(): boolean {
    return this.#parts.some(({ kit }) => kit.clockController.isHandling);
  }

  /**
   * Makes the nodes run the commands that they have received now, instead of in a later turn of the event
   * loop.
   */
  runReceived(): void {
    for (const { kit } of this.#parts) sharedSocketOrder(kit.clockController).flush();
  }

  /** The state of a Lua script that has outlasted its first slice of real time; 'busy' after busy-reply-threshold, or if it polls TIME. */
  get script(): 'running' | 'busy' | null {
    let state: 'running' | null = null;
    for (const { kit } of this.#parts)
      for (const { backendNode } of kit.members) {
        const { builtIn } = backendNode;
        if (builtIn?.state !== 'running' || !builtIn.node.isInScript) continue;
        const { halted, scripting } = builtIn.node;
        if (!halted || (scripting?.runner.timeReads ?? 0) >= POLLING_READS) return 'busy';
        state = 'running';
      }
    return state;
  }

  /**
   * The time until the first pending call such as advance() or waitFor() is due; infinite if there is none.
   */
  get msToNextWait(): number {
    let ms = Number.POSITIVE_INFINITY;
    for (const { waits } of this.#parts) ms = Math.min(ms, waits.msToNext);
    return ms;
  }

  /** Whether a pending call such as advance() asks for time to pass, or only lets the sockets settle. */
  get demandOfWaits(): 'asking' | 'settling' | 'none' {
    if (this.#parts.some(({ waits }) => waits.isAsking)) return 'asking';
    return this.#parts.some(({ waits }) => waits.count > 0) ? 'settling' : 'none';
  }

  /** The total virtual time that the test has requested with calls such as advance(). */
  get askedMs(): number {
    return this.#parts.reduce((sum, { waits }) => sum + waits.askedMs, 0);
  }

  /** Whether an advance() with `suspend` is between its first and its last minute. */
  get isSuspending(): boolean {
    return this.#parts.some(({ waits }) => waits.isSuspending);
  }

  /** Resolves before the clock next moves. */
  async endOfInstant(): Promise<void> {
    await this.#parts[0]?.waits.nextInstant(0);
  }

  prolongSettling(durationMs: number, limitMs: number): void {
    for (const { waits } of this.#parts) waits.prolongSettling(durationMs, limitMs);
  }

  /** Ends the waits that are due, and returns whether there were any. */
  endDueWaits(): boolean {
    let hasEnded = false;
    for (const { waits } of this.#parts) hasEnded = waits.endDue() || hasEnded;
    return hasEnded;
  }

  /** Whether a client waits for the nodes, or for bytes that a fault delays. */
  get hasWaitingClient(): boolean {
    const isHeld = ({ members, network, isStopped }: Kit): boolean =>
      !isStopped &&
      (network.heldUntil.size > 0 ||
        network.nextClientRetransmissionMs < Number.POSITIVE_INFINITY ||
        members.some(({ process }) => process.isRunning && hasWaitingClient(process.node)));
    return this.#parts.some(({ kit }) => isHeld(kit));
  }

  /** The time until the next key or hash field expires; infinite if none will. */
  get msToNextExpiry(): number {
    let ms = Number.POSITIVE_INFINITY;
    for (const { kit } of this.#parts)
      for (const process of kit.builtIn)
        if (process.state === 'running')
          ms = Math.min(ms, process.node.cron.nextExpiryMs - process.clock.nowMs());
    return ms;
  }

  get keyCount(): number {
    let count = 0;
    for (const { kit } of this.#parts)
      for (const process of kit.builtIn)
        if (process.state === 'running') count += process.node.keyspace.totalKeys;
    return count;
  }

  hasNothingAhead(): boolean {
    return this.#parts.every(({ kit }) => kit.isStopped || kit.time.idle.hasNothingAhead());
  }

  /** For how much of `limitMs` all nodes are certain to send nothing to a client. */
  silentMs(limitMs: number): number {
    return Math.min(limitMs, ...this.#parts.map((part) => silentMsOf(part, limitMs)));
  }

  /**
   * Runs the nodes until the time has passed, or something happens that the application could notice.
   * @param application the run ends when its `activity` counter changes, as when an event listener sets a
   * timer.
   * @param isRunning whether a key still exists in the millisecond of its expiry time.
   */
  advance(durationMs: number, application: { readonly activity: number }, isRunning = false): void {
    const noticed = (): number => {
      let count = application.activity;
      for (const { kit } of this.#parts) count += kit.clockController.traffic + kit.log.total;
      return count;
    };
    const before = noticed();
    const stepsOnce = this.#parts.some(({ waits }) => waits.pace === 'instant');
    let instants = 0;
    const mustStop = (): boolean => stepsOnce || ++instants >= MAX_INSTANTS || noticed() !== before;
    const [first] = this.#parts;
    if (first === undefined) this.clock.moveTo(this.clock.nowMs() + durationMs);
    else if (this.#parts.length === 1) run(first, durationMs, isRunning, mustStop);
    else this.#runTogether(durationMs, isRunning, mustStop);
    for (const { waits } of this.#parts) waits.onInstant();
  }

  /**
   * Advances several deployments in lockstep. No clock can go back, so each step ends when the first of them
   * may send something to a client.
   */
  #runTogether(durationMs: number, isRunning: boolean, mustStop: () => boolean): void {
    let leftMs = durationMs;
    do {
      const stepMs = this.silentMs(leftMs);
      for (const part of this.#parts) run(part, stepMs, isRunning, () => false);
      leftMs -= stepMs;
    } while (leftMs > 0 && !mustStop());
  }
}

/**
 * Whether a client is blocked, as by BLPOP, WAIT or CLIENT PAUSE, or may be listening for a key to expire.
 */
export function hasWaitingClient({ sessions, config, pubSub, cron }: Node): boolean {
  for (const { blocked } of sessions.values()) if (blocked !== null) return true;
  return (
    /[xA]/.test(config.values['notify-keyspace-events']) &&
    pubSub.channels.size + pubSub.patterns.size > 0 &&
    Number.isFinite(cron.nextExpiryMs)
  );
}

function partOf(kit: Kit): Part {
  return { kit, waits: new PendingWaits(kit.clockController) };
}

function run(
  { kit: { clockController, time }, waits: { pace } }: Part,
  durationMs: number,
  isRunning: boolean,
  mustStop: () => boolean,
): void {
  const { clock } = clockController;
  const endMs = clock.steadyMs() + durationMs;
  if (clockController.isStopped) clock.moveTo(clock.nowMs() + durationMs);
  clockController.jump(() => {
    while (clock.steadyMs() < endMs) {
      const targetMs = clock.nowMs() + endMs - clock.steadyMs();
      if (pace === 'instant') clock.advanceTo(Math.min(targetMs, clock.nextDueAtMs() ?? targetMs));
      else if (pace === 'heartbeat') time.idle.step(targetMs, false);
      else time.idle.stepBetweenCommands(targetMs);
      if (mustStop()) break;
    }
  }, isRunning);
}

/** For how long these nodes are certain to send nothing to a client. */
function silentMsOf({ kit, waits }: Part, limitMs: number): number {
  const { clock } = kit.clockController;
  const nextMs = Math.max(1, (clock.nextDueAtMs() ?? Number.POSITIVE_INFINITY) - clock.nowMs());
  if (nextMs >= limitMs || waits.pace !== 'skipping') return nextMs;
  return Math.max(nextMs, Math.floor(kit.time.idle.msToNextChange()) - 1);
}
