/** Warns of what the runner does not report about its timeouts: a test that outlasted one in virtual time, and a hook or test that hangs. */
import { escapeControlCharacters } from '../base/arguments.js';
import type { FileScope } from '../interception/virtual-time/runners/file-scope.js';
import { roundTripHint, type TimeoutOverrun } from '../interception/virtual-time/runners/runner-timeouts.js';
import { awaitedConcurrentJestTest } from '../runners/jest.js';
import type { RunningTest } from '../runners/running-test.js';
import { warn } from '../runtime/warning.js';
import type { VirtualTimeNotes } from './virtual-time-notes.js';

export class TimeoutWarnings {
  readonly #timeouts: FileScope['timeouts'];
  readonly #reportsOverruns: boolean;
  readonly #running = new Set<RunningTest>();
  /** What the code was waiting for at each timeout since the running tests began. */
  readonly #waits: string[] = [];

  constructor(scope: FileScope, notes: VirtualTimeNotes, reportsOverruns: boolean) {
    this.#timeouts = scope.timeouts;
    this.#reportsOverruns = reportsOverruns;
    notes.onTimeout = (waiting) => {
      this.#waits.push(waiting);
      if (this.#running.size === 0) this.#reportWaits();
    };
    notes.onTimeoutStarted = () => {
      const test = awaitedConcurrentJestTest();
      if (test !== undefined) this.#timeouts.nameLatest(() => (test.hasFailed() ? null : quoted(test.name)));
    };
    // Without a timeout the test never fails, so this warning is the only place for its notes.
    notes.onHang = (text) =>
      warn([text, ...new Set([...this.#running].flatMap((test) => test.notes))].join('\n'));
  }

  beginTest(test: RunningTest): void {
    if (!test.willEnd || this.#running.has(test)) return;
    if (this.#running.size === 0) this.reportHooks();
    this.#running.add(test);
    const subject = (): string | null => (test.outcome === 'passing' ? quoted(test.name) : null);
    test.onTimeoutStarted = (isObsolete) => this.#timeouts.nameLatest(subject, isObsolete);
    test.onEnd(() => {
      this.#running.delete(test);
      // The error of a test that has timed out already says what it waited for, and an expected timeout needs
      // no warning.
      if (test.outcome === 'timed out' || test.expectsFailure) this.#waits.shift();
      this.#reportOverrun(subject);
      if (this.#running.size === 0) this.#reportWaits(test.isAbandoned);
    });
  }

  /** Warns of hooks outside the tests that timed out, or exceeded their timeout in virtual time. */
  reportHooks(): void {
    this.#reportOverrun(() => 'A hook or a suite');
    this.#reportWaits();
  }

  /**
   * Warns of each timeout that was exceeded in virtual time.
   * @param subject returns the name of the test or hook, or null if it has failed anyway.
   */
  #reportOverrun(subject: () => string | null): void {
    for (const one of this.#timeouts.takeOverruns()) this.#warnOf(one, (one.subject ?? subject)());
  }

  #warnOf(overrun: TimeoutOverrun, subject: string | null): void {
    if (subject === null || !this.#reportsOverruns) return;
    const transit = roundTripHint(overrun);
    if (transit !== null) {
      // Do not warn if the test took exactly its timeout: with the quicker round trips of a local server, it
      // would have ended in time.
      if (overrun.tookMs === overrun.timeoutMs) return;
      warn(
        `${subject} passed after ${overrun.tookMs} ms of virtual time, which is more than its timeout of ${overrun.timeoutMs} ms. ${transit}`,
      );
      return;
    }
    warn(
      `${subject} passed after ${overrun.tookMs} ms of virtual time, and would have exceeded its timeout of ${overrun.timeoutMs} ms in real time. Set the option timeouts to 'both' to make it fail, or to 'real' to accept this.`,
    );
  }

  #reportWaits(isOfSuite = false): void {
    const opening = isOfSuite ? 'When a suite timed out, it had' : 'When a hook timed out, it had';
    for (const waiting of this.#waits.splice(0)) warn(`${opening}\n${waiting}`);
  }
}

function quoted(name: string): string {
  return `"${escapeControlCharacters(name.replace(/^ > /, ''))}"`;
}
