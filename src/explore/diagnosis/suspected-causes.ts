/**
 * Proposes causes for a failed run from how it differs from the run without faults. The kind of fault is not
 * enough: a cause is proposed only if the commands, replies and connections support it.
 */
import {
  CLIENT_RULES,
  findAbandonedCommands,
  findAbandonedInOutage,
  findLateWrites,
  suspectPartialReply,
} from './client-rules.js';
import { DATA_RULES, findMissingScripts } from './data-rules.js';
import {
  type Evidence,
  faultText,
  isApplicationError,
  type SuspectedCause,
  suspectedCause,
} from './evidence.js';
import { firstDifference } from './first-difference.js';
import { groupedBy } from './history.js';
import { findLostSelects } from './lost-select.js';
import { findKeysLostInRestart } from './missing-keys.js';
import {
  findLostUpdates,
  findOvertakenCallbacks,
  findReorderRaces,
  findSwappedAccesses,
  latestRacesFirst,
  suspectRace,
} from './order-rules.js';
import { REMEDIES } from './remedies.js';
import { findRetriesSeeingOwnWrite, findSuspiciousRetries } from './retry-rules.js';

/** The maximum number of causes proposed at a time. If a run has more, no single one explains it. */
const MAX_DIFFERENCES = 16;

/**
 * Yields the proposed causes in batches. A batch is needed only if all earlier causes were ruled out. The
 * last batch cannot be ruled out.
 */
export function* suspectedCauseBatches(evidence: Evidence): Generator<SuspectedCause[]> {
  // Collects the suspected client problems that no rerun can test. They are proposed later, so that they do
  // not hide a cause that a rerun can confirm. A misbehaving client need not be why the application failed.
  const guesses: SuspectedCause[] = [];
  for (const rule of CLIENT_RULES) {
    const ofClient = distinct(evidence, rule(evidence));
    if (!isApplicationError(evidence)) yield ofClient.map((one) => ({ ...one, isEvident: true }));
    else if (ofClient.some(({ experiment }) => experiment !== undefined)) yield ofClient;
    else guesses.push(...ofClient);
  }
  yield distinct(evidence, likelyCut(evidence));
  const races = racesIn(evidence);
  const suspects = [
    ...findMissingScripts(evidence),
    ...(races.length > 0 ? races : findOvertakenCallbacks(evidence)),
  ];
  const found = [
    ...guesses,
    ...findLostSelects(evidence),
    ...findAbandonedCommands(evidence),
    ...latestRacesFirst(inData(evidence)),
  ];
  const further = suspects.filter(({ key }) => !found.some((one) => one.key === key));
  yield distinct(evidence, [
    ...found,
    ...further.map((one): SuspectedCause => ({ ...one, weight: 'needs proof' })),
    // This cause is tested last, because its rerun removes the whole outage, and with it every more specific
    // cause that happened during the outage.
    ...findAbandonedInOutage(evidence),
  ]);
  yield distinct(evidence, findKeysLostInRestart(evidence));
  yield distinct(evidence, findSuspiciousRetries(evidence));
  yield distinct(evidence, onlyCut(evidence));
  yield distinct(evidence, [...cutReply(evidence), ...findLateWrites(evidence)]);
  yield distinct(evidence, [unexplained(evidence)]);
}

/**
 * Returns the suspected causes of a failure, the most likely first, without testing them in reruns. Release
 * 0.3 reported these causes, so users may have stored them in `accept` entries.
 */
export function likelyCausesOf(evidence: Evidence): SuspectedCause[] {
  for (const rule of [...CLIENT_RULES, inData]) {
    const found = rule(evidence);
    if (found.length > 0) return distinct(evidence, found);
  }
  return distinct(evidence, [...onlyCut(evidence), unexplained(evidence), ...racesIn(evidence)]);
}

/**
 * Merges suspected causes that have the same `key` into the first of them. The rerun that tests the merged
 * cause removes all of them, except for races, where it removes only the first.
 */
function distinct({ failure }: Evidence, suspects: readonly SuspectedCause[]): SuspectedCause[] {
  const mayBeSlow = failure.source === 'hang' && failure.needsMs === undefined;
  const advice = failure.hasHeldClock ? REMEDIES.releaseClock : REMEDIES.maybeSlow;
  return [...groupedBy(suspects, ({ key }) => key).values()].slice(0, MAX_DIFFERENCES).map((alike) => {
    const { experiment, ...first } = alike[0] as SuspectedCause;
    const removals = (first.cause === 'race' ? alike.slice(0, 1) : alike).flatMap(
      (one) => one.experiment?.removals ?? [],
    );
    const checks = alike.map((one) => one.experiment?.crossCheck);
    const crossCheck = checks.every((one) => one !== undefined) ? checks.flat() : undefined;
    return {
      ...first,
      ...(experiment && { experiment: { ...experiment, removals, crossCheck } }),
      ...(mayBeSlow && { remedy: `${first.remedy} ${advice}`.trim() }),
    };
  });
}

function inData(evidence: Evidence): SuspectedCause[] {
  const { run, history } = evidence;
  const earliestFirst = (rules: readonly ((evidence: Evidence) => SuspectedCause[])[]): SuspectedCause[] =>
    rules
      .flatMap((rule) => rule(evidence))
      .sort((one, other) => history.positionOf(one.subject) - history.positionOf(other.subject));
  // A retry that only got a different reply has harmed no data, so that cause comes last.
  const found = [
    ...earliestFirst([...DATA_RULES, findLostUpdates]),
    ...earliestFirst([findRetriesSeeingOwnWrite]),
  ];
  // Suspect a race only after a `reorder` or `slow-task` fault. Other faults change the order of commands as
  // a side effect, for example those of a polling worker.
  if (!run.triggered.some(({ fault }) => fault.kind === 'reorder' || fault.kind === 'slow-task'))
    return found;
  const races = racesIn(evidence);
  return [...found, ...(races.length > 0 ? races : findReorderRaces(evidence))];
}

function racesIn(evidence: Evidence): SuspectedCause[] {
  return findSwappedAccesses(evidence).map((inversion) => suspectRace(evidence, inversion));
}

/**
 * Proposes a truncated reply as the first cause to test, if the fault hit a push message or the run hung.
 * Other rules would wrongly blame a lost message or an unanswered command.
 */
function likelyCut(evidence: Evidence): SuspectedCause[] {
  return evidence.hit.role === 'push' || evidence.failure.source === 'hang' ? cutReply(evidence) : [];
}

/** Proposes a truncated reply as the cause if all commands and replies were otherwise as without faults. */
function onlyCut(evidence: Evidence): SuspectedCause[] {
  const isCut = evidence.last.fault.kind === 'cut-reply' && evidence.failure.source !== 'hang';
  return isCut && firstDifference(evidence).isUsual ? [suspectPartialReply(evidence)] : [];
}

/**
 * Proposes a truncated reply as the cause, to be reported only if a rerun confirms it. A client that keeps
 * half of a reply can hang or send unexpected commands, and the trace alone does not show why.
 */
function cutReply(evidence: Evidence): SuspectedCause[] {
  return evidence.last.fault.kind === 'cut-reply'
    ? [{ ...suspectPartialReply(evidence), weight: 'needs proof' }]
    : [];
}

/**
 * The fallback if no rule explains a failure. All runs with that failure form one finding, whatever their
 * faults.
 */
export function unexplained(evidence: Evidence): SuspectedCause {
  const { failure, last, hit } = evidence;
  const { detail, subject = hit } = firstDifference(evidence);
  const where = hit.role === 'housekeeping' ? 'while the client was reconnecting' : `at ${hit.text}`;
  const after = hit.lost === null ? faultText(last) : 'a connection closed';
  const found =
    failure.source === 'hang'
      ? suspectedCause('hang', hit, `The scenario hung after ${after} ${where}`, '', '')
      : suspectedCause(
          'unknown',
          subject,
          `The scenario failed after ${faultText(last)} at ${hit.text}`,
          '',
          '',
        );
  return { ...found, ...(detail && { detail }) };
}
