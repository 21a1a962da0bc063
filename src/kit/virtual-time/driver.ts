/**
 * Moves the clock when everything inside is waiting. Each round lets the application run until it is quiet, then does the first
 * of these that applies: wait for real work, deliver bytes and fire timers, end a wait of the test, move the clock.
 */
import { nextTurn, realNowMs, startRealTimer } from '../../server/io/natives.js';
import type { Kit } from '../testkit/kit.js';
import type { Application } from './application.js';
import { inside } from './context.js';
import type { Work } from './real-work.js';
import type { Waits } from './waits.js';

/** Turns of the event loop without a new callback before the clock moves. The second one runs the callbacks of closed handles. */
const QUIET_TURNS = 2;
/** A round ends after this many turns even if the application keeps scheduling callbacks. */
const MAX_TURNS = 8;
/** Rounds that take no time. After them, code that polls without sleeping sees time pass at about the speed of loopback. */
const FREE_ROUNDS = 2000;
const ROUNDS_PER_MS = 20;
/** The test's waits end after this many rounds beside such code. */
const RESTLESS_ROUNDS = 200;
/** Instants of the nodes after which the event loop gets a turn. */
const MAX_INSTANTS = 2000;
/** Real time in which something that cannot be seen from here may still wake an application that seems stuck. */
const GRACE_MS = 1000;

export interface DriverOptions {
  /** Real time for which real work stops the clock. After it, time flows at real speed. */
  readonly maxHoldMs: number;
  /** Peers outside send nothing but replies. */
  readonly onlyReplies: boolean;
}

export interface DriverHost {
  readonly options: DriverOptions;
  readonly isOpen: boolean;
  /** Virtual time until the first timeout of an action; null: only the test's waits may move the clock. */
  readonly msToTimeout: number | null;
  /** Called when all is quiet, before the clock moves. @returns true if it has ended an action. */
  check(): boolean;
  onStuck(): void;
  onRealSpeed(reason: string, realMs: number): void;
}

export class Driver {
  readonly #kit: Kit;
  readonly #application: Application;
  readonly #waits: Waits;
  readonly #host: DriverHost;
  /** Since the application was last quiet. */
  #rounds = 0;
  /** In real time. */
  #heldSinceMs: number | null = null;
  #stuckSinceMs: number | null = null;
  #flow: { readonly realMs: number; readonly steadyMs: number } | null = null;
  /** The next step while no timer is pending. It doubles, so that a hang is noticed early and a long TTL is still reached soon. */
  #probeMs = 1000;

  constructor(kit: Kit, application: Application, waits: Waits, host: DriverHost) {
    this.#kit = kit;
    this.#application = application;
    this.#waits = waits;
    this.#host = host;
  }

  /** Resolves when the host has closed. */
  run(): Promise<void> {
    const { pump } = this.#kit;
    const application = this.#application;
    let quiet = 0;
    let turns = 0;
    let before = 0;
    // Callbacks instead of an async loop: with async hooks enabled, its promises would cost more than the rest of a turn.
    return new Promise((resolve, reject) => {
      const awaitTurn = (): void => {
        nextTurn(onTurn);
        before = application.activity + pump.traffic;
      };
      const onTurn = (): void => {
        if (!this.#host.isOpen) {
          resolve();
          return;
        }
        application.clock.onTurn();
        quiet = before === application.activity + pump.traffic ? quiet + 1 : 0;
        if (quiet === 0) this.#stuckSinceMs = null;
        if (quiet === 0 && ++turns < MAX_TURNS) {
          awaitTurn();
          return;
        }
        turns = 0;
        try {
          const outcome = this.#round(quiet);
          if (outcome !== 'again') quiet = 0;
          if (outcome === 'sleep') startRealTimer(1, () => inside(application, awaitTurn));
          else awaitTurn();
        } catch (error) {
          reject(error);
        }
      };
      awaitTurn();
    });
  }

  #round(quiet: number): 'again' | 'acted' | 'sleep' {
    const { clock, connections, sockets, timers } = this.#application;
    const { work, peers } = sockets.inspect(this.#host.options.onlyReplies);
    work.push(...this.#application.work.pending);
    // What has just ended may have closed a handle or written to a socket, so the quiet turns start again.
    const hasEnded = work.length === 0 && this.#heldSinceMs !== null;
    const isHeld = this.#holds(work);
    if (isHeld || (work.length === 0 && peers.length === 0)) this.#flow = null;
    else this.#flowAtRealSpeed(work[0]?.what ?? `an open connection to ${peers[0]}`);
    if (isHeld && work.some(({ isSelfContained }) => isSelfContained)) return 'sleep';

    if (clock.aheadMs > 0 && clock.isRunning) this.#advance(clock.aheadMs);
    const hasFired = clock.isRunning && timers.fireDue();
    const hasDelivered = connections.hasPending;
    if (hasDelivered) connections.exchange(this.#application.work.takeHasRun());
    if (hasFired || hasDelivered || hasEnded || quiet === 0) {
      this.#onBusyRound(isHeld);
      return 'acted';
    }
    if (quiet < QUIET_TURNS) return 'again';
    this.#rounds = 0;
    if (this.#waits.endDue() || this.#host.check()) return 'acted';
    return isHeld ? 'sleep' : this.#jump();
  }

  #holds(work: readonly Work[]): boolean {
    if (work.length === 0) {
      this.#heldSinceMs = null;
      return false;
    }
    this.#heldSinceMs ??= realNowMs();
    return realNowMs() - this.#heldSinceMs < this.#host.options.maxHoldMs;
  }

  #flowAtRealSpeed(reason: string): void {
    this.#flow ??= { realMs: realNowMs(), steadyMs: this.#kit.pump.clock.steadyMs() };
    this.#host.onRealSpeed(reason, realNowMs() - this.#flow.realMs);
  }

  #onBusyRound(isHeld: boolean): void {
    this.#probeMs = 1000;
    const rounds = ++this.#rounds;
    const isPolling = rounds > FREE_ROUNDS;
    if (rounds % (isPolling ? ROUNDS_PER_MS : RESTLESS_ROUNDS) !== 0) return;
    if (this.#waits.endDue() || this.#host.check() || isHeld) return;
    if (this.#flow !== null) this.#advance(this.#allowedMs());
    else if (isPolling) this.#advance(Math.min(1, this.#allowedMs()));
  }

  #jump(): 'acted' | 'sleep' {
    let durationMs = this.#allowedMs();
    if (durationMs === 0) return 'sleep';
    if (this.#flow === null && this.#msToNextWakeUp() === Number.POSITIVE_INFINITY) {
      if (this.#kit.isStopped || this.#kit.time.idle.hasNothingAhead()) return this.#onStuck();
      durationMs = Math.min(durationMs, this.#probeMs);
      if (this.#advance(durationMs)) this.#probeMs *= 2;
    } else {
      this.#advance(durationMs);
    }
    return 'acted';
  }

  #onStuck(): 'sleep' {
    this.#stuckSinceMs ??= realNowMs();
    if (realNowMs() - this.#stuckSinceMs >= GRACE_MS) this.#host.onStuck();
    return 'sleep';
  }

  #msToNextWakeUp(): number {
    const { clock, timers } = this.#application;
    return Math.min(this.#waits.msToNext, clock.isRunning ? timers.msToNext : Number.POSITIVE_INFINITY);
  }

  /** How far the clock may move now. */
  #allowedMs(): number {
    const { msToTimeout } = this.#host;
    if (msToTimeout === null && this.#waits.msToNext === Number.POSITIVE_INFINITY) return 0;
    const allowedMs = Math.min(this.#msToNextWakeUp(), msToTimeout ?? Number.POSITIVE_INFINITY);
    if (this.#flow === null) return allowedMs;
    const realMs = Math.floor(realNowMs() - this.#flow.realMs);
    return Math.max(0, Math.min(allowedMs, this.#flow.steadyMs + realMs - this.#kit.pump.clock.steadyMs()));
  }

  /** Runs the nodes until something happens that the application could notice. @returns whether all of the time has passed. */
  #advance(durationMs: number): boolean {
    const { pump, log, time } = this.#kit;
    const { clock } = pump;
    const endMs = clock.steadyMs() + durationMs;
    const noticed = (): number => pump.traffic + log.total + this.#application.activity;
    const before = noticed();
    const { pace } = this.#waits;
    if (pump.isStopped) clock.moveTo(clock.nowMs() + durationMs);
    pump.jump(() => {
      for (let instants = 0; instants < MAX_INSTANTS && clock.steadyMs() < endMs; instants++) {
        const targetMs = clock.nowMs() + endMs - clock.steadyMs();
        if (pace === 'instant') clock.advanceTo(Math.min(targetMs, clock.nextDueAtMs() ?? targetMs));
        else if (pace === 'heartbeat') time.idle.step(targetMs, false);
        else time.idle.stepBetweenCommands(targetMs);
        if (pace === 'instant' || noticed() !== before) break;
      }
    });
    this.#waits.onInstant();
    return clock.steadyMs() >= endMs;
  }
}
