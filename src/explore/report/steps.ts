/** Picks the steps of a run that explain its failure. The message prints them, and the HTML report draws them. */

import type { SuspectedCause } from '../diagnosis/evidence.js';
import { commandHistoryOf } from '../diagnosis/history.js';
import { isRefused } from '../diagnosis/retries.js';
import type { ExploreFaultKind } from '../schedule.js';
import {
  commandHitByFault,
  type FaultNote,
  isTracedCommand,
  type RunTrace,
  type ScenarioPhase,
  sharesKey,
  type TracedCommand,
} from '../trace.js';

export interface CommandStep
  extends Pick<
    TracedCommand,
    'text' | 'node' | 'reply' | 'lost' | 'isOnReplica' | 'isOnOldPrimary' | 'isLate'
  > {
  /** The connection's number, counted in the order in which the report mentions connections. */
  readonly connection: number;
  readonly phase: ScenarioPhase;
  readonly isError: boolean;
  /** A message from the node, without a command. */
  readonly isPush: boolean;
  /** A blocked command or a subscription from before withFaults(). */
  readonly isWaiting: boolean;
  readonly isResent: boolean;
  /** The fault hit a transaction after its commands had been answered with QUEUED. */
  readonly isPartial: boolean;
  readonly fault: ExploreFaultKind | null;
}

export type ReportStep = CommandStep | FaultNote | { readonly omitted: number };

/**
 * The Sentinel traffic that a report shows: the primary's address and its changes. The rest would be noise.
 */
const PRIMARY_NEWS = /^SENTINEL GET-\w+-ADDR-BY-NAME|^message on \+switch-master/;

/**
 * Selects the commands and notes that the report of a failed run shows.
 * @param most the maximum number of steps, unless the faults alone need more.
 */
export function reportStepsOf(run: RunTrace, found: SuspectedCause | null, most: number): ReportStep[] {
  const faults = new Map(
    run.triggered.map(({ fault, tracedCommand }) => [
      commandHitByFault(run, tracedCommand),
      fault.stage === 'after' ? null : fault.kind,
    ]),
  );
  const focus = [...faults.keys(), ...(found === null ? [] : [found.subject])];
  const entries = withoutNoise(run, focus);
  const shown = mostRelevant(
    entries,
    focus.filter(({ role }) => role !== 'timer'),
    most,
  );
  const connections = new Map<number, number>();
  // Do not mark a command as sent again if it only follows a redirect that the report leaves out.
  const told = new Set(entries);
  const resent = new Set<TracedCommand>();
  for (const [retry, first] of commandHistoryOf(run).earlier)
    if (told.has(first) || resent.has(first) || !isRefused(first)) resent.add(retry);
  const steps: ReportStep[] = [];
  let omitted = 0;
  for (const entry of entries) {
    if (shown.has(entry) && omitted > 0 && steps.length > 0) steps.push({ omitted });
    omitted = shown.has(entry) ? 0 : omitted + 1;
    if (!isTracedCommand(entry)) {
      steps.push(entry);
      continue;
    }
    const { text, node, reply, lost, phase, isOnReplica, isLate, errorCode } = entry;
    if (!shown.has(entry)) continue;
    for (const { text: key, reason } of entry === found?.subject ? entry.missing : [])
      if (reason === 'expired') steps.push({ note: `${key} has expired`, node });
    const connection = connections.get(entry.connection) ?? connections.size + 1;
    connections.set(entry.connection, connection);
    steps.push({
      text,
      node,
      reply,
      lost,
      phase,
      isOnReplica,
      isOnOldPrimary: entry.isOnOldPrimary,
      connection,
      isResent: resent.has(entry),
      isLate,
      isPush: entry.role === 'push',
      isWaiting: entry.isPassive && entry.role !== 'push',
      isPartial: entry.name === 'EXEC' && run.triggered.some(({ tracedCommand }) => tracedCommand === entry),
      isError: errorCode !== null,
      fault: faults.get(entry) ?? null,
    });
  }
  return found?.detail === undefined ? steps : [...steps, { note: found.detail, node: found.subject.node }];
}

/**
 * The entries of a run that are worth showing. A transaction is shown as its EXEC. Redirects of a client that
 * merely tried a random node are left out.
 */
function withoutNoise(
  { entries, triggered }: RunTrace,
  focus: readonly TracedCommand[],
): (TracedCommand | FaultNote)[] {
  const isSplit = triggered.some(({ fault }) => fault.nthQueued !== undefined);
  const misrouted = new Set<number>();
  return entries.filter((entry) => {
    if (!isTracedCommand(entry)) return true;
    // Timers are left out, because notes already describe a delayed one.
    if (entry.role === 'timer') return false;
    if (focus.includes(entry)) return true;
    const { name, role, errorCode, id, connection } = entry;
    if (errorCode === 'MOVED' && role === 'queued') misrouted.add(connection);
    if (entry.isPassive && entry.reply === null && entry.lost === null) return false;
    if (entry.isOnSentinel) return PRIMARY_NEWS.test(entry.text) && entry.phase === 'during';
    if (name === 'MULTI' || role === 'housekeeping') return false;
    if (role === 'queued' && entry.lost === 'request' && isSplit) return true;
    if (role === 'queued') return errorCode !== null && focus.some((one) => one.connection === connection);
    return !((misrouted.delete(connection) || errorCode === 'MOVED') && id === null);
  });
}

/**
 * Picks the `most` entries closest to the faults. Retries and commands on the same keys come before all
 * others.
 */
function mostRelevant(
  entries: readonly (TracedCommand | FaultNote)[],
  focus: readonly TracedCommand[],
  most: number,
): Set<TracedCommand | FaultNote> {
  const places = focus.length === 0 ? [entries.length] : focus.map((one) => entries.indexOf(one));
  const ranked = entries.map((entry, index) => {
    if (!isTracedCommand(entry)) return { entry, distance: 0 };
    const distance = Math.min(...places.map((place) => Math.abs(place - index)));
    const isRelated =
      focus.length === 0 ||
      focus.some((one) => one.fingerprint === entry.fingerprint || sharesKey(one, entry));
    if (isRelated) return { entry, distance };
    return {
      entry,
      distance: entry.phase === 'before' ? Number.POSITIVE_INFINITY : distance + entries.length,
    };
  });
  ranked.sort((one, other) => one.distance - other.distance);
  return new Set(
    ranked
      .filter(({ distance }, rank) => distance === 0 || (rank < most && Number.isFinite(distance)))
      .map(({ entry }) => entry),
  );
}

export function formatSteps(steps: readonly ReportStep[], namesConnections: boolean): string[] {
  return steps.map((step, index) => {
    if ('omitted' in step) return `(${step.omitted} more)`;
    if ('note' in step) return `! ${step.note}`;
    const who = namesConnections ? `connection ${step.connection}: ` : '';
    const when = { before: 'setup: ', during: who, after: 'afterwards: ' }[step.phase];
    const previous = steps.slice(0, index).findLast((other) => 'text' in other);
    const isObvious = previous?.text === step.text;
    const what = step.isResent ? `the client sends ${isObvious ? 'it' : step.text} again` : step.text;
    return `${step.lost !== null || step.isLate || step.fault === 'reorder' ? '! ' : ''}${when}${what}${step.isWaiting ? ' (waiting since the setup)' : ''} ${outcomeOf(step)}`;
  });
}

function outcomeOf(step: CommandStep): string {
  const { lost, reply, fault, isOnReplica, isError, isPartial } = step;
  const answer = step.isPush ? 'it' : 'the reply';
  if (fault === 'app-crash') return '-> never sent';
  if (fault === 'silent-connection' || fault === 'node-frozen')
    return `-> ${reply === null ? 'no reply' : `${reply}, but ${answer} is lost`}`;
  if (lost === 'request' && step.isWaiting) return '-> the connection closes';
  if (step.isLate) return `-> ${reply}, but ${answer} is delayed`;
  if (fault === 'cut-reply') return `-> ${reply}, but the connection closes halfway through ${answer}`;
  if (lost === 'request' && isPartial) return '-> QUEUED, but the connection closes before EXEC runs';
  if (lost === 'request') return '-> request lost: the connection closes before it runs';
  if (reply === null) return '-> no reply yet';
  if (lost === 'reply')
    return `-> ${reply}, but ${answer}${isPartial ? ' to EXEC' : ''} is lost${fault === 'lost-reply' ? ': the connection closes' : ''}`;
  if (fault === 'reorder') return `-> ${reply} (sent earlier, but delayed)`;
  if (step.isOnOldPrimary) return `-> ${reply} (from the old primary)`;
  return `-> ${reply}${isOnReplica && !isError ? ' (from a replica)' : ''}`;
}
