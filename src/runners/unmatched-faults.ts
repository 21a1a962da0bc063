/**
 * Fails a file for the faults of inject() that no command has matched, because their tests pass without the failure that
 * they are about. The faults of one calling line and `command` filter are judged together, so a loop over the
 * masters or a `beforeEach` hook needs only one match.
 */
import { fileURLToPath } from 'node:url';
import type { PendingCalls } from '../api/calls/pending-calls.js';
import type { MatchRecord, UnmatchedCommand } from '../api/protocol.js';
import type { CallFilterOf } from '../api/types/clients.js';
import { describeValue, escapeControlCharacters } from '../base/arguments.js';
import { type CallSite, callerLineOf } from '../base/call-site.js';
import { RedisTestClusterError } from '../base/error.js';
import { warn } from '../runtime/warning.js';
import { type CallingTest, findCallingTests } from './calling-tests.js';
import { failFile } from './fail-file.js';
import { isInGlobalSetup } from './in-global-setup.js';
import { isPartialRun, mayHaveOnly } from './partial-run.js';
import { ensureTeardown, type TaskInFile, type VitestSuite } from './vitest-suites.js';
import { vitestWorker } from './vitest-worker.js';

/** The most lines that are watched at one time, and the most tests that are remembered for each. */
const MAX_WATCHED = 1000;
const MAX_LISTED = 10;
const MAX_COMMANDS = 5;
const LONGEST_DESCRIPTION = 300;

/** The kit of a deployment, or a connection to shared nodes. */
export interface FaultOwner {
  readonly calls: PendingCalls;
  /** Whether its faults end with its last use. */
  readonly isStopped: boolean;
  readonly lifecycle: { onLastUse(run: () => void): void };
  /** Completes the records of its faults, if another process keeps them. */
  fetchMatches?(): Promise<void>;
}

type Filter = Pick<CallFilterOf<never>, 'command' | 'key' | 'slot' | 'client'> & { readonly match?: unknown };

/** What is known about the faults of one calling line and `command` filter. */
interface Line extends MatchRecord {
  readonly place: string;
  /** The description of the line's first fault. */
  readonly description: string;
  readonly vitestFile: VitestSuite | undefined;
  /**
   * The deployments on which a fault of this line may still match, of which a fixture has several for concurrent
   * tests. Each comes with the number of its tests that had ended before the line's first fault.
   */
  readonly kits: Map<FaultOwner, number>;
  readonly tests: Map<object, CallingTest>;
  hasFilter: boolean;
  mayBeInHook: boolean;
}

const lines = new Map<string, Line>();
/** The lines that have had their match or their verdict. A `beforeEach` may run them again on new nodes. */
const settled = new Set<string>();
const watchedOwners = new WeakSet<object>();
/** The tests whose result is not known yet, although they may have stopped their nodes. */
const runningTests = new WeakSet<object>();

/**
 * Fails the test file later, unless a command matches the fault.
 * @returns the record in which to note the fault's matches; null if there is nothing to find out.
 */
export function failUnlessMatched(
  kit: FaultOwner,
  site: CallSite,
  description: string,
  filter: Filter,
): MatchRecord | null {
  const line = isInGlobalSetup() ? undefined : lineOf(site, description, filter);
  if (line === undefined) return null;
  waitForEndOfUse(kit, line);
  if (line.isExcused) return null;
  const { command, key, slot, client, match } = filter;
  line.hasFilter ||= [command, key, slot, client, match].some((field) => field !== undefined);
  noteCallers(kit, line);
  return line;
}

function lineOf(site: CallSite, description: string, { command = [] }: Filter): Line | undefined {
  const frame = callerLineOf(site);
  const place = /^at .*? \((.*)\)$/.exec(frame)?.[1] ?? frame.replace(/^at /, '');
  const id = `${vitestWorker()?.filepath} ${place} ${String(command).toUpperCase()}`;
  if (!lines.has(id) && !settled.has(id) && lines.size < MAX_WATCHED)
    lines.set(id, {
      place,
      description: shortened(description),
      vitestFile: currentVitestFile(),
      sent: [],
      kits: new Map(),
      tests: new Map(),
      isExcused: false,
      hasFilter: false,
      mayBeInHook: false,
    });
  return lines.get(id);
}

function currentVitestFile(): VitestSuite | undefined {
  return (vitestWorker()?.current as TaskInFile | undefined)?.file;
}

/** Arranges the decision for when the nodes stop, or the file's tests have ended. */
function waitForEndOfUse(kit: FaultOwner, line: Line): void {
  if (!line.kits.has(kit)) line.kits.set(kit, kit.calls.endedTests);
  if (isNew(kit)) kit.lifecycle.onLastUse(() => endUse(kit));
  // The nodes of a worker-scoped fixture stop only when vitest no longer prints the worker's output.
  const file = currentVitestFile();
  if (file !== undefined && isNew(file)) ensureTeardown(file, decideAllLines);
}

async function decideAllLines(): Promise<void> {
  for (const { kits } of lines.values()) for (const kit of kits.keys()) await kit.fetchMatches?.();
  decide(() => true);
}

function endUse(kit: FaultOwner): void {
  for (const line of lines.values()) {
    // On nodes that keep running, a fault from after the last test may still meet a client's shutdown.
    if (!kit.isStopped && line.tests.size === 0 && line.kits.get(kit) === kit.calls.endedTests)
      line.isExcused = true;
    line.kits.delete(kit);
  }
  decideFinishedLines();
}

function isNew(owner: object): boolean {
  return !watchedOwners.has(owner) && Boolean(watchedOwners.add(owner));
}

function noteCallers({ calls }: FaultOwner, line: Line): void {
  const { tests, isTestFunction } = findCallingTests(calls.owners);
  line.mayBeInHook ||= !isTestFunction;
  for (const test of tests) {
    const { identity, onEnd } = test;
    if (line.tests.size < MAX_WATCHED) line.tests.set(identity, test);
    if (onEnd === undefined || runningTests.has(identity)) continue;
    runningTests.add(identity);
    onEnd(() => {
      runningTests.delete(identity);
      decideFinishedLines();
    });
  }
}

function decideFinishedLines(): void {
  decide(({ kits, tests }) => kits.size === 0 && ![...tests.keys()].some((test) => runningTests.has(test)));
}

/** Forgets the lines that are due, and reports those among them that deserve it. */
function decide(isDue: (line: Line) => boolean): void {
  const due = [...lines].filter(([, line]) => isDue(line));
  for (const [id, line] of due) {
    lines.delete(id);
    if (settled.size === MAX_WATCHED) settled.clear();
    if (line.isExcused || isMissed(line)) settled.add(id);
  }
  const missed = due.map(([, line]) => line).filter(isMissed);
  if (missed.length === 0) return;
  const text = [
    `inject(): no command has matched ${missed.length === 1 ? 'this fault, so it' : 'these faults, so they'} never happened.`,
    ...missed.slice(0, MAX_LISTED).flatMap(describe),
    ...(missed.length > MAX_LISTED ? [`  and ${missed.length - MAX_LISTED} more`] : []),
    "Correct the filter or the node. If no command should match, assert that the fault's hits is 0.",
  ].join('\n');
  // A test that the run has left out may be the one whose command matches.
  const [failing] = missed.filter(
    ({ vitestFile, place }) => !isPartialRun(vitestFile) && !mayHaveOnly(fileOf(place)),
  );
  if (failing === undefined) warn(text);
  else failFile(new RedisTestClusterError('INVALID_ARGUMENT', text), failing.vitestFile);
}

function fileOf(place: string): string {
  const file = place.replace(/(:\d+)+$/, '');
  return file.startsWith('file:') ? fileURLToPath(file) : file;
}

function isMissed({ isExcused, hasFilter, sent, tests, mayBeInHook, vitestFile }: Line): boolean {
  if (isExcused || (!hasFilter && sent.length === 0)) return false;
  const failures = [...tests.values()].filter((test) => test.hasFailed()).length;
  // The fault of a hook may be meant for the very test that has failed, or that the run has left out.
  return mayBeInHook ? failures === 0 && !isPartialRun(vitestFile) : failures < tests.size;
}

function describe({ place, description, sent }: Line): string[] {
  return [
    `  "${escapeControlCharacters(description)}"${place === '' ? '' : `, injected at ${escapeControlCharacters(place)}`}`,
    sent.length === 0
      ? '    Clients sent nothing meanwhile.'
      : '    Meanwhile, clients sent commands such as:',
    ...[...new Set(sent.toSorted((one, other) => other.likeness - one.likeness).map(describeCommand))].slice(
      0,
      MAX_COMMANDS,
    ),
  ];
}

function describeCommand({ command, key, node, client }: UnmatchedCommand): string {
  const from =
    client === undefined ? '' : `, from ${client ? describeValue(client) : 'a client without a name'}`;
  return `      ${escapeControlCharacters(command)}${key === undefined ? '' : ` ${describeValue(key)}`} to ${node}${from}`;
}

/** Cuts out the middle, because a description begins with the effect and ends with the filter. */
function shortened(description: string): string {
  const half = LONGEST_DESCRIPTION / 2;
  return description.length > LONGEST_DESCRIPTION
    ? `${description.slice(0, half)}...${description.slice(-half)}`
    : description;
}
