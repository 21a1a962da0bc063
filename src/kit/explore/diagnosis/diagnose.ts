/**
 * Names the cause of a failed run from how it differs from the run without faults. The fault is no evidence: a cause or a
 * remedy is given only if the commands, replies and connections show its premise.
 */
import type { Exchange, Run } from '../trace.js';
import { CLIENT_RULES, partialReply } from './client-rules.js';
import { DATA_RULES } from './data-rules.js';
import {
  commandGroupOf,
  type Difference,
  difference,
  type Evidence,
  evidenceOf,
  faultText,
} from './evidence.js';
import { inversionsOf, lostUpdates, raceOf, reorderedByFault } from './order-rules.js';
import { REMEDIES } from './remedies.js';
import { sawOwnWrite } from './repeat-rules.js';

/** A run with more is beyond explaining by one of them. */
const MAX_DIFFERENCES = 16;
/** Their replies differ between any two runs. */
const READS_CLOCK = /^(?:TIME|H?P?TTL|H?P?EXPIRETIME|LASTSAVE|OBJECT)/;

type Diagnosis = readonly [Difference, ...Difference[]];

const diagnoses = new WeakMap<Run, Diagnosis>();

/**
 * @param run one that failed, with at least one fault.
 * @returns the difference that matters most, and then the others that could explain the failure as well.
 */
export function diagnose(run: Run): Diagnosis {
  let diagnosis = diagnoses.get(run);
  if (diagnosis === undefined) {
    const evidence = evidenceOf(run);
    const distinct = new Map<string, Difference>();
    for (const one of differencesIn(evidence))
      if (!distinct.has(one.key) && distinct.size < MAX_DIFFERENCES)
        distinct.set(one.key, withHint(evidence, one));
    diagnosis = [...distinct.values()] as unknown as Diagnosis;
    diagnoses.set(run, diagnosis);
  }
  return diagnosis;
}

function differencesIn(evidence: Evidence): Difference[] {
  const { run, history, failure, last, hit } = evidence;
  for (const rule of CLIENT_RULES) {
    const found = rule(evidence);
    if (found.length > 0) return found;
  }
  const earliestFirst = (rules: readonly ((evidence: Evidence) => Difference[])[]): Difference[] =>
    rules
      .flatMap((rule) => rule(evidence))
      .sort((one, other) => history.positionOf(one.subject) - history.positionOf(other.subject));
  // A retry that returns something else has harmed no data, so it comes last.
  const found = [...earliestFirst([...DATA_RULES, lostUpdates]), ...earliestFirst([sawOwnWrite])];
  const races = inversionsOf(evidence).map((inversion) => raceOf(evidence, inversion));
  // Any delay changes the order of a worker that polls. That explains a failure only if nothing but the order was changed.
  const isOnlyOrder = run.triggered.some(
    ({ fault }) => fault.kind === 'reorder' || fault.kind === 'slow-task',
  );
  if (isOnlyOrder) found.push(...(races.length > 0 ? races : reorderedByFault(evidence)));
  if (found.length > 0) return found;
  if (failure.source === 'hang') {
    const where = hit.role === 'housekeeping' ? 'while the client was reconnecting' : `at ${hit.text}`;
    const title = `The scenario hung after ${hit.lost === null ? faultText(last) : 'a connection closed'} ${where}`;
    const { group, detail } = firstDifference(evidence);
    return [{ ...difference('hang', hit, title, '', group), ...(detail && { detail }) }, ...races];
  }
  const { group, detail, subject = hit } = firstDifference(evidence);
  const title = `The scenario failed after ${faultText(last)} at ${hit.text}`;
  const unknown = { ...difference('unknown', subject, title, '', group), ...(detail && { detail }) };
  // The client got the usual replies, and one and a half of one of them.
  const isOnlyCut = last.fault.kind === 'cut-reply' && history.baseline !== null && group === '';
  return [...(isOnlyCut ? [partialReply(hit)] : []), unknown, ...races];
}

function withHint({ failure }: Evidence, found: Difference): Difference {
  const mayBeSlow = failure.source === 'hang' && failure.needsMs === undefined;
  return mayBeSlow ? { ...found, remedy: `${found.remedy} ${REMEDIES.maybeSlow}`.trim() } : found;
}

/** For a failure that no rule explains. */
function firstDifference(evidence: Evidence): {
  readonly group: string;
  readonly detail?: string;
  readonly subject?: Exchange;
} {
  const { history } = evidence;
  const { baseline } = history;
  if (baseline === null) return { group: '' };
  const usual = (reply: string | null): string | undefined => reply?.replace(/[\w-]*\d{4}[\w-]*/g, '#');
  const overtaken = new Map(inversionsOf(evidence).map((one) => [one.overtaken.one, one.by.one]));
  const polled = new Set(
    baseline.effective
      .filter(({ wrote }) => !wrote)
      .map(({ fingerprint, reply }) => `${fingerprint} ${reply}`),
  );
  const at = (subject: Exchange, kind: string, text: string) => ({
    subject,
    group: `${kind} ${commandGroupOf(subject)}`,
    detail: `first difference: ${subject.text} ${text}`,
  });
  for (const one of history.effective) {
    const counterpart = history.counterpartOf(one);
    const rival = overtaken.get(one);
    if (counterpart === undefined) {
      if (!polled.has(`${one.fingerprint} ${one.reply}`))
        return at(one, 'extra', 'is not sent without faults');
    } else if (!READS_CLOCK.test(one.name) && usual(one.reply) !== usual(counterpart.reply))
      return at(one, 'reply', `returned ${one.reply}, and without faults ${counterpart.reply}`);
    else if (rival !== undefined)
      return at(one, 'order', `ran after ${rival.text}, and without faults before it`);
  }
  const paired = new Set(history.effective.map((one) => history.counterpartOf(one)));
  const missing = baseline.effective.filter((one) => !paired.has(one));
  const first = missing.find(({ wrote }) => wrote) ?? missing[0];
  if (first === undefined)
    return {
      group: '',
      detail:
        'no difference: inside withFaults() the commands and replies are those of the run without faults',
    };
  const { group, detail } = at(first, 'missing', 'never ran');
  return { group, detail };
}
