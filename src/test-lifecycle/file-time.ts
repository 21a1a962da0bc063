/**
 * Runs a file's hooks and tests in virtual time, for the setup entry, and for hooks and fixtures with `virtualTime`.
 */

import { checkVirtualTimeOption } from '../api/file-time-options.js';
import type { OutsidePeers } from '../api/types/time.js';
import type { Duration } from '../base/duration.js';
import { MAX_WAIT_MS } from '../interception/other-clocks/waiting-out.js';
import type { FileScope, FileScopeOptions } from '../interception/virtual-time/runners/file-scope.js';
import type { LazyDeployment } from '../interception/virtual-time/scope.js';
import type { Kit } from '../kit/components/kit.js';
import { addRunToRepeatHint } from '../notes/repeat-hint.js';
import { TimeoutWarnings } from '../notes/timeout-warnings.js';
import type { VirtualTimeNotes } from '../notes/virtual-time-notes.js';
import { watchNodeTestHooks } from '../runners/node-test.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';
import { beforeSuiteHook } from '../runners/suite-hooks.js';

/** How the clock moves while the hooks and tests of a file are in virtual time. */
export interface FileTimeOptions {
  /**
   * With `'both'`, the default of the plugin and the wrapper, the runner's timeouts also fire when that much virtual time has passed, as
   * they would with a real server. With `'real'`, the default of hooks and fixtures, a test may take any virtual time. While a hook
   * lacks this option, a test that passes after more virtual time than its timeout gets a warning.
   */
  readonly timeouts?: 'real' | 'both';
  /** Virtual time from a command to its reply. Each one takes up to twice as long. Default 0.2 ms. */
  readonly roundTrip?: Duration;
  /** Virtual time in one test after which the clock stops jumping. Default: one hour, plus the longest timer and all advances. */
  readonly timeout?: Duration;
  /**
   * The longest real time for which pending file, DNS and crypto operations stop the clock at a stretch.
   * Default `'2s'`.
   */
  readonly maxHold?: Duration;
  /** Whether sleeps are skipped beside a database or another program. Default `'real-time'`. */
  readonly outsidePeers?: OutsidePeers;
  /** The seed of the tests' random values, including those of `node:crypto`. Default: that of the nodes. */
  readonly seed?: number;
}

/** What FileVirtualTime needs to know of the setup entry. @internal */
interface SetupEntry {
  /** Whether the setup entry resets or rolls back the nodes between tests. */
  readonly resets: boolean;
}

interface Opening extends Pick<FileScopeOptions, 'fixture'> {
  /** Without handles, the clock and the seed of a deployment that will join() later. */
  readonly lazyDeployment?: LazyDeployment | undefined;
}

/** @internal The virtual time of one test file or suite. */
export class FileVirtualTime {
  readonly #options: FileTimeOptions;
  readonly #entry: SetupEntry | undefined;
  #scope: FileScope | null = null;
  #notes: VirtualTimeNotes | undefined;
  #warnings: TimeoutWarnings | undefined;

  /**
   * Creates the FileVirtualTime for a hook such as useServer().
   * @param given the option `virtualTime`.
   * @returns null if it is off.
   * @throws RedisTestClusterError INVALID_ARGUMENT
   */
  static of(call: string, given: boolean | FileTimeOptions = false): FileVirtualTime | null {
    if (typeof given !== 'boolean') checkVirtualTimeOption(call, given);
    return given === false ? null : new FileVirtualTime(given === true ? {} : given);
  }

  /** @param entry the setup entry's settings; undefined for a hook such as useServer(). */
  constructor(options: FileTimeOptions, entry?: SetupEntry) {
    this.#entry = entry;
    this.#options = options;
  }

  /**
   * The scope that runs the file's timers and sockets in virtual time, or null before open() and after
   * close().
   */
  get scope(): FileScope | null {
    return this.#scope;
  }

  /**
   * Puts this thread on the clock of the nodes.
   * @param handles the deployments, which run in this process.
   */
  async open(handles: readonly HandleWithKit[], { lazyDeployment, ...opening }: Opening = {}): Promise<void> {
    const { FileScope } = await import('../interception/virtual-time/runners/file-scope.js');
    const { VirtualTimeNotes } = await import('../notes/virtual-time-notes.js');
    const { timeouts = opening.fixture ? 'real' : this.#entry && 'both' } = this.#options;
    const options = { ...this.#options, ...opening, timeouts };
    const kits = handles.map(({ kit }) => kit) as [Kit, ...Kit[]];
    this.#scope =
      lazyDeployment === undefined
        ? await FileScope.open(kits, options)
        : FileScope.openAhead(lazyDeployment, options);
    if (this.#entry !== undefined) this.#scope.application.tie.maxWaitMs = MAX_WAIT_MS;
    if (this.#entry?.resets) this.#scope.run.recommendRewind();
    this.#notes = new VirtualTimeNotes(this.#scope);
    this.#warnings = new TimeoutWarnings(this.#scope, this.#notes, timeouts === undefined);
  }

  /** Lets the clock jump. Except for a fixture, call it from a hook of the runner, before any `await`. */
  beginTests(): void {
    const scope = this.#scope;
    scope?.beginTests();
    if (scope === null || this.#entry === undefined) return;
    // Add the real duration of the test file's imports to the date. node:test gets here before it imports the
    // file, so there this is postponed until the next hook or test.
    if (watchNodeTestHooks()) beforeSuiteHook.watchers.set(this, () => void scope.catchUpDate());
    else scope.catchUpDate();
  }

  beginTest(test: RunningTest): void {
    const [scope, notes] = [this.#scope, this.#notes];
    if (beforeSuiteHook.watchers.delete(this)) scope?.catchUpDate();
    scope?.beginTest(test.name);
    test.onEnd(() => scope?.endTest());
    this.#warnings?.beginTest(test);
    test.noteOnFailure((error) => notes?.noteOnFailure(error) ?? '');
    if (scope !== null) addRunToRepeatHint(test, scope.run);
  }

  endTests(): void {
    this.#scope?.endTests();
    this.#warnings?.reportHooks();
  }

  /** Call it when the process is still alive some time after the tests. */
  warnOfLeftTimers(): void {
    this.#notes?.warnOfLeftTimers();
  }

  async close(): Promise<void> {
    const scope = this.#scope;
    this.#scope = null;
    this.#notes = undefined;
    await scope?.close();
  }
}
