/** Keeps an application's date in step with the clocks that do not jump. waiting-out.ts has the rule. */
import type { OutsidePeers } from '../../api/types/time.js';
import { realNowMs } from '../../runtime/natives.js';
import { warnOnce } from '../../runtime/warn-once.js';
import { findOpenConnection } from './connections.js';
import { type ContactListener, loadedDatabaseAddon } from './contacts.js';
import type { SkippingClock } from './skipping-clock.js';
import { describeLongLead, describeWait, MAX_FREE_WAIT_MS, NOTABLE_WAIT_MS } from './waiting-out.js';

/** A smaller lead from earlier tests, as from the waits of a reset, is waited out like a sleep. */
const NOTABLE_STEP_MS = 1000;

/** What the tie needs from the period of virtual time that the application is in. */
export interface DateOwner {
  /** Whether the user has chosen the date with `startTime`, so that it stays apart from the real one. */
  readonly hasChosenDate: boolean;
  /** Moves the date of the nodes and the application. Timers and TTLs keep their remaining time. */
  moveDate(byMs: number): void;
}

export class DateTie implements ContactListener {
  /** The first other clock that the application has used; null before that. */
  contact: string | null = null;
  /** The longest time that is waited out. */
  maxWaitMs = MAX_FREE_WAIT_MS;
  readonly #clock: SkippingClock;
  readonly #wait: (durationMs: number) => void;
  #owner: DateOwner | null = null;
  #rule: OutsidePeers | null = null;
  /** The skipped time that nobody has asked for, and that has not been waited out. */
  #unaskedMs = 0;
  /** The time that calls such as advance() have skipped in this test. */
  #askedMs = 0;
  /** Whether such a call is running. */
  #isAsked = false;
  #testNumber: number | null = null;

  /** @param wait blocks the thread, with all its clocks stopped. */
  constructor(clock: SkippingClock, wait: (durationMs: number) => void) {
    this.#wait = wait;
    this.#clock = clock;
  }

  /** Call it when a period of virtual time begins, and setRule() next. */
  attach(owner: DateOwner): void {
    this.#owner = owner;
    this.#isAsked = false;
  }

  detach(): void {
    this.#owner = null;
    this.#rule = null;
  }

  /** @param rule the option `outsidePeers`. */
  setRule(rule: OutsidePeers): void {
    this.#rule = rule;
    this.#apply();
  }

  /** The name of the clock because of which time passes at real speed now; null if there is none. */
  get tiedTo(): string | null {
    return this.#rule === 'real-time' && !this.#isAsked ? this.contact : null;
  }

  /** How far the application's date is ahead of the real one, in whole milliseconds. */
  get leadMs(): number {
    this.#clock.syncWithRealTime();
    return this.#clock.dateMs - Math.floor(realNowMs());
  }

  /** Whether a call such as advance() or drill() is skipping time. */
  get isAsked(): boolean {
    return this.#isAsked;
  }

  get isAhead(): boolean {
    return this.#followsRealDate && this.leadMs > this.#askedMs;
  }

  /** Waits out the skipped sleeps before a program starts. It may never read the date, so that is not set back. */
  beforeProgram(name: string): void {
    if (!this.#followsRealDate) return;
    this.#waitOutSleeps(name);
    if (this.#msToWaitOut > this.maxWaitMs) this.#warnOfLead(name);
  }

  waitOut(name: string): void {
    if (!this.#followsRealDate) return;
    this.#waitOutSleeps(name);
    // What is left is too long to wait for, or comes from the advances of earlier tests.
    const leftMs = this.leadMs - this.#askedMs;
    if (leftMs < NOTABLE_STEP_MS) return;
    if (this.#clock.wasDateRead) this.#warnOfLead(name);
    else this.#dropLead(leftMs);
  }

  /** Waits out the whole lead, also what the test has asked for. */
  waitOutLead(): void {
    const { leadMs } = this;
    if (leadMs > 0) this.#wait(leadMs);
  }

  onContact(name: string): void {
    if (this.contact !== null) return;
    this.contact = name;
    this.waitOut(name);
    this.#apply();
  }

  /**
   * Begins a test when a period of virtual time is the first one in it.
   * @param testNumber null if tests cannot be told apart.
   */
  enterTest(testNumber: number | null): void {
    if (testNumber === null || testNumber !== this.#testNumber) this.betweenTests();
    this.#testNumber = testNumber;
  }

  /** After a contact, returns to the real date. That contact may have begun before virtual time. */
  betweenTests(): void {
    this.contact ??= findOpenConnection() ?? loadedDatabaseAddon();
    this.#askedMs = 0;
    this.#isAsked = false;
    this.#clock.wasDateRead = false;
    if (this.contact !== null && this.#followsRealDate) this.#dropLead(this.leadMs);
    this.#apply();
  }

  /**
   * Called in each round of the clock driver's loop.
   * @param waits whether a call such as advance() asks for time, or only lets the sockets settle.
   */
  onRound(waits: 'asking' | 'settling' | 'none'): void {
    // A long call, such as waitFor(), lets the sockets settle between its steps.
    const isAsked = waits === 'asking' || (waits === 'settling' && this.#isAsked);
    if (isAsked === this.#isAsked) return;
    this.#isAsked = isAsked;
    this.#apply();
  }

  onSkipped(durationMs: number): void {
    // A reset may have set the date back since the last jump.
    const earlierMs = Math.max(0, this.leadMs - durationMs);
    this.#unaskedMs = Math.min(this.#unaskedMs, earlierMs) + (this.#isAsked ? 0 : durationMs);
    this.#askedMs = Math.min(this.#askedMs, earlierMs) + (this.#isAsked ? durationMs : 0);
  }

  get #msToWaitOut(): number {
    const { leadMs } = this;
    const unaskedMs = Math.min(leadMs, this.#unaskedMs);
    const earlierMs = Math.max(0, leadMs - unaskedMs - this.#askedMs);
    return unaskedMs + (earlierMs < NOTABLE_STEP_MS ? earlierMs : 0);
  }

  get #followsRealDate(): boolean {
    return this.#rule === 'real-time' && this.#owner?.hasChosenDate === false;
  }

  #apply(): void {
    const clock = this.#clock;
    const keepsRealTime = this.tiedTo !== null || this.#rule === 'always-real-time';
    if (this.#rule === null || keepsRealTime === clock.keepsRealTime) return;
    if (this.tiedTo !== null) {
      clock.ignoresRealTime = false;
      if (this.#followsRealDate) this.#catchUp();
    }
    clock.keepRealTime(keepsRealTime);
    clock.leaveRealTime();
  }

  #waitOutSleeps(name: string): void {
    const durationMs = this.#msToWaitOut;
    if (durationMs > this.maxWaitMs) return;
    this.#unaskedMs = 0;
    if (durationMs > NOTABLE_WAIT_MS) warnOnce(describeWait(name, durationMs), `wait for ${name}`);
    if (durationMs > 0) this.#wait(durationMs);
    this.#catchUp();
  }

  #dropLead(byMs: number): void {
    this.#unaskedMs = 0;
    this.#owner?.moveDate(-byMs);
  }

  #catchUp(): void {
    // In this order, a pause of the thread between the two readings cannot move the date past the real one.
    const realMs = Math.floor(realNowMs());
    this.#clock.syncWithRealTime();
    const lagMs = realMs - this.#clock.dateMs;
    // After a file's imports, the date catches up anyway.
    if (lagMs > 0 && !this.#clock.ignoresRealTime) this.#owner?.moveDate(lagMs);
  }

  #warnOfLead(name: string): void {
    warnOnce(
      `${describeLongLead(name, this.leadMs)}. If the test compares the two, connect to each service in beforeAll, and start other programs before the first long sleep.`,
      `lead for ${name}`,
    );
  }
}
