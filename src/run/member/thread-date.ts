/**
 * Begins each test at the real date once the run has used another clock, so that the advance() of one test
 * does not age the tokens and rows of the next. All processes share the date, so it stays while any other test runs.
 */
import { dirname } from 'node:path';
import { MAX_WAIT_MS } from '../../interception/other-clocks/waiting-out.js';
import { isRunnerFrame, type TestActivity } from '../../runners/test-activity.js';
import { blockThread } from '../../runtime/block-thread.js';
import { captureCallSites, isUserlandFrame } from '../../runtime/call-sites.js';
import type { Journal } from './journal.js';
import { type DateBack, machineClockMs } from './protocol.js';

/** The number of stack frames that reach through our Date to its caller. */
const FRAMES = 8;
/** How long a thread waits for the launcher to set the date of the nodes back. It may have been killed. */
const LAUNCHER_TIMEOUT_MS = 5000;
const RETRY_MS = 0.2;

export interface ThreadDateParts {
  readonly id: string;
  readonly journal: Journal;
  readonly tests: TestActivity;
  /** The skipped time that has not been waited out, whether the date still shows it or not. */
  readonly readLead: () => DateBack;
  /** Makes the launcher read the journal. */
  readonly tellLauncher: () => void;
}

export class ThreadDate {
  readonly #parts: ThreadDateParts;
  #isTesting = false;
  /** What the date had to lose when the present test began; null if it has done so, or if that was nothing. */
  #inherited: DateBack | null = null;
  /** Whether the present test would notice if the date went back. */
  #isInUse = false;

  constructor(parts: ThreadDateParts) {
    this.#parts = parts;
  }

  /** Called for each reading of the date. @returns the part of the skipped time that it does not show. */
  readSetBackMs(): number {
    const { journal } = this.#parts;
    if (this.#leadToLose === null) return journal.dateBackMs;
    this.followTests();
    // Another thread may have set the date back. It cannot any more, once it has read that a test runs here.
    journal.catchUp();
    if (this.#inherited !== null) this.#isInUse ||= this.#isReadByTest();
    return journal.dateBackMs;
  }

  /** Called when the test gets the date in another way than from `Date`. */
  onRead(): void {
    this.#isInUse = true;
  }

  /** Notices the beginning and the end of a test. Call it before the test can read the date or skip time. */
  followTests(): void {
    const { id, journal, tests } = this.#parts;
    const { isRunning: isTesting } = tests;
    if (isTesting !== this.#isTesting) journal.append({ kind: 'testing', id, isTesting });
    this.#isTesting = isTesting;
    const beginning = tests.takeBeginning();
    if (beginning === null) return;
    this.#inherited = this.#leadToLose;
    this.#isInUse = beginning === 'beside another';
    if (this.#inherited === null) return;
    // What the nodes have shown to the last test no longer counts.
    journal.append({ kind: 'testing', id, isTesting });
    journal.catchUp();
    if (journal.contact !== null) this.dropInheritedLead();
  }

  /** Sets the date back by what earlier tests have skipped, unless a test would notice. @returns what stays of that. */
  dropInheritedLead(): number {
    const { id, journal, tellLauncher } = this.#parts;
    const lead = this.#inherited;
    if (lead === null) return 0;
    this.#inherited = null;
    if (!this.#isInUse) {
      journal.append({ kind: 'date-back', id, ...lead });
      journal.catchUp();
      tellLauncher();
      // The test's next command could overtake that message.
      const endMs = machineClockMs() + LAUNCHER_TIMEOUT_MS;
      for (; journal.nodesSetBackMs < journal.dateBackMs && machineClockMs() < endMs; journal.catchUp())
        blockThread(RETRY_MS);
    }
    return Math.max(0, lead.askedMs + lead.sleptMs - journal.dateBackMs);
  }

  /** Null if the date is only ahead by sleeps that the next contact waits out. */
  get #leadToLose(): DateBack | null {
    const { dateBack } = this.#parts.journal;
    const lead = this.#parts.readLead();
    if (lead.sleptMs - dateBack.sleptMs > MAX_WAIT_MS) return lead;
    return lead.askedMs > dateBack.askedMs ? { ...lead, sleptMs: dateBack.sleptMs } : null;
  }

  /** Node.js, the runner and this package read the date for their own purposes. */
  #isReadByTest(): boolean {
    const sites = captureCallSites(this.#isReadByTest, FRAMES);
    const ownFolder = dirname(dirname(sites[0]?.getFileName() ?? ''));
    const caller = sites.find((site) => site.getFileName()?.startsWith(ownFolder) === false);
    return caller !== undefined && isUserlandFrame(caller) && !isRunnerFrame(caller);
  }
}
