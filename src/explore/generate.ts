/** Derives schedules from a run that passed: its own faults, plus one more at a later command. */

import { commandHistoryOf, groupedBy, wasExecuted } from './diagnosis/history.js';
import { hasEffect } from './diagnosis/retry-rules.js';
import { FAULTS, needsSerialRun } from './faults.js';
import { type CallSiteHashes, excessPolls } from './polling.js';
import {
  type CommandId,
  type ExploreFaultKind,
  type FaultSchedule,
  MAX_OVERTAKING_COMMANDS,
  type MigrationStage,
  type PlannedFault,
} from './schedule.js';
import type { ExploredTopology } from './topologies.js';
import {
  BLOCKING_COMMANDS,
  commandSignatureOf,
  isAwaitedBy,
  isTracedCommand,
  type RunTrace,
  type TracedCommand,
} from './trace.js';
import { OVERTAKE_LOOKAHEAD, TracedCommandLookup } from './traced-command-lookup.js';

/** A delayed command waits as long as the competing command took to arrive, plus twice this margin. */
const WAIT_MARGIN_MS = 50;
/**
 * The longest delay of a command that gets only the fixed margin. The part of a delay beyond this is extended
 * by 5%. The command waits for a competing client, whose small real-time lags add up.
 */
const SHORT_WAIT_MS = 1000;
/**
 * The fault `reorder` delays a command until another client has sent its own commands. After this many equal
 * commands, that client counts as being in a loop, and the delay ends.
 */
const LOOP_ROUNDS = 3;

type Variant = Omit<PlannedFault, 'kind' | 'at'>;
type Target = TracedCommand & { readonly id: CommandId };

/** The faults that a search tries. */
export interface FaultSelection {
  /** The selected fault kinds that the topology allows. */
  readonly kinds: readonly ExploreFaultKind[];
  readonly topology: Pick<ExploredTopology, 'failoverStages' | 'restartStages'>;
}

export interface CandidateFault {
  readonly fault: PlannedFault;
  readonly target: TracedCommand;
}

export interface CandidateFaults {
  readonly candidates: readonly CandidateFault[];
  /** How many schedules were left out because they are equivalent to others. */
  readonly equivalent: number;
  /** How many commands conflict with more commands of other connections than can be tried. */
  readonly dropped: number;
}

/** The commands and timers that faults can hit. */
export function faultTargetsOf({ entries }: Pick<RunTrace, 'entries'>): Target[] {
  return entries.filter((entry): entry is Target => isTracedCommand(entry) && entry.id !== null);
}

export function commandCountOf(run: RunTrace): number {
  return faultTargetsOf(run).filter(({ role }) => role !== 'timer').length;
}

export function candidateFaultsOf(
  run: RunTrace,
  choice: FaultSelection,
  sites: CallSiteHashes,
): CandidateFaults {
  const kinds = choice.kinds.filter((kind) => run.schedule.isSerial || !needsSerialRun(kind));
  // Nothing of the application runs after its crash.
  if (run.triggered.some(({ fault }) => fault.kind === 'app-crash'))
    return { candidates: [], equivalent: 0, dropped: 0 };
  const targets = targetsAfterFaults(run);
  const commandIndex = new TracedCommandLookup(targets);
  const polls = excessPolls(targets, sites);
  const isBeforeRetry = kinds.includes('key-expiry') ? untilRetries(run) : () => false;
  const candidates: CandidateFault[] = [];
  let equivalent = 0;
  let dropped = 0;
  for (const target of targets)
    for (const kind of kinds) {
      if (!canHit(kind, target, commandIndex) || (kind === 'key-expiry' && isBeforeRetry(target))) continue;
      if (!fitsHolds(kind, target, run, commandIndex)) continue;
      const race = kind === 'reorder' ? commandIndex.rivalsOf(target) : null;
      const unnamed = race === null ? null : commandIndex.unnamedRivalsOf(target);
      const variants: Variant[] =
        race === null
          ? variantsOf(kind, target, commandIndex, choice)
          : [
              ...multiClientWaits(target, race.rivals, commandIndex, polls),
              ...[...groupedBy(unnamed?.rivals ?? [], commandSignatureOf)].flatMap(([signature, rivals]) =>
                multiClientWaits(target, rivals, commandIndex, polls, signature),
              ),
              ...waitsFor(target, race.rivals, polls),
              ...waitsBySignature(target, unnamed?.rivals ?? [], commandIndex, polls),
            ];
      const isEquivalent = polls.has(target) || hasEquivalent(kind, target, kinds);
      for (const variant of variants)
        if (isEquivalent && variant.stage !== 'after') equivalent++;
        else candidates.push({ target, fault: { kind, at: target.id, ...variant } });
      if (kind === 'lost-request')
        for (let nthQueued = 1, steps = stepsAfter(target, run); nthQueued <= steps; nthQueued++)
          candidates.push({ target, fault: { kind, at: target.id, nthQueued } });
      const isCutShort = [race, unnamed].some(
        (one) => one?.hasMore && !polls.has(one.rivals.at(-1) as TracedCommand),
      );
      if (!isEquivalent && isCutShort) dropped++;
    }
  return { candidates, equivalent, dropped };
}

/**
 * Counts the commands queued after a MULTI, or returns 0 if the MULTI was pipelined. Queued commands have no
 * ids, so a fault targets them by their position after the MULTI.
 */
function stepsAfter(multi: TracedCommand, { entries }: RunTrace): number {
  if (multi.name !== 'MULTI' || multi.isPipelined) return 0;
  const later = entries
    .slice(entries.indexOf(multi) + 1)
    .filter(isTracedCommand)
    .filter(({ connection, phase }) => connection === multi.connection && phase === 'during');
  const end = later.findIndex(({ role }) => role !== 'queued');
  return end < 0 ? later.length : end;
}

/**
 * The commands and timers after the run's last fault. Adding faults only there avoids duplicate schedules.
 */
function targetsAfterFaults(run: RunTrace): Target[] {
  const starts = new Set(
    run.triggered.flatMap(({ fault, tracedCommand, overtakers, heldAfter }) => {
      if (heldAfter !== undefined) return heldAfter ?? [];
      // A `lost-write` with a delayed crash spans all commands from its write until the master dies.
      return fault.stage === 'later' ? [tracedCommand, ...overtakers] : tracedCommand;
    }),
  );
  return faultTargetsOf({
    entries: run.entries.slice(run.entries.findLastIndex((entry) => starts.has(entry)) + 1),
  });
}

/**
 * Whether the fault is worth trying at a command that an earlier fault has delayed, or that runs while other
 * commands are delayed.
 */
function fitsHolds(
  kind: ExploreFaultKind,
  target: TracedCommand,
  run: RunTrace,
  commandIndex: TracedCommandLookup,
): boolean {
  const held = run.triggered.flatMap(({ tracedCommand, heldAfter }) =>
    heldAfter === undefined ? [] : tracedCommand,
  );
  if (held.length === 0) return true;
  // Delaying a command twice equals one longer delay, which is already a variant of the first fault.
  if (held.includes(target) && (kind === 'reorder' || kind === 'stall')) return false;
  const history = commandHistoryOf(run);
  const waiting = held.filter((one) => history.positionOf(one) > history.positionOf(target));
  if (waiting.length === 0) return true;
  // Try a second `reorder` only if a third connection sends commands. With two connections that delay each
  // other, the resulting order is one that a single `reorder` already covers.
  if (kind === 'reorder')
    return commandIndex.hasOthersAfter(
      target,
      [target, ...waiting].map(({ connection }) => connection),
    );
  return FAULTS[kind].mayOvertake === true;
}

/**
 * Rewrites the `key-expiry` faults of a run that called TIME so that they also advance the date. Such code
 * can tell that a key has expired too early, and may call TIME only once the key is gone.
 * @returns the schedule to run instead; null if the run needs no change.
 */
export function withMovingDate({ schedule, triggered, entries }: RunTrace): FaultSchedule | null {
  if (triggered.every(({ expired }) => expired === undefined)) return null;
  if (!entries.some((one) => isTracedCommand(one) && one.calls.some(({ name }) => name === 'TIME')))
    return null;
  const faults = triggered.map(
    ({ fault, expired }): PlannedFault =>
      expired === undefined ? fault : { kind: fault.kind, at: fault.at, earliest: expired, movesDate: true },
  );
  return { ...schedule, faults };
}

/**
 * Returns shorter variants of the run's last fault, if that is a `slow-task` or a `stall`. The search first
 * tries the longest delay, during which as many commands as possible run. Each variant ends the delay after
 * fewer commands, and so gives a new order.
 */
export function shorterDelayVariants(run: RunTrace, sites: CallSiteHashes): CandidateFaults {
  const last = run.triggered.at(-1);
  const wait = last?.fault.wait;
  const isStall = last?.fault.kind === 'stall';
  if (
    !(isStall || last?.fault.kind === 'slow-task') ||
    wait?.commands !== (isStall ? OVERTAKE_LOOKAHEAD : MAX_OVERTAKING_COMMANDS)
  )
    return { candidates: [], equivalent: 0, dropped: 0 };
  const { fault, tracedCommand: target, overtakers } = last;
  const polls = excessPolls(overtakers, sites);
  const candidates = overtakers
    .slice(0, -1)
    .flatMap((other, index) =>
      polls.has(other) ? [] : { target, fault: { ...fault, wait: { ...wait, commands: index + 1 } } },
    );
  // A `stall` is also tried with no overtaking command, because the time that passes is a fault in itself.
  const alone =
    isStall && overtakers.length > 0 ? [{ target, fault: { kind: fault.kind, at: fault.at } }] : [];
  return {
    candidates: [...alone, ...candidates],
    equivalent: Math.max(0, overtakers.length - 1) - candidates.length,
    dropped: overtakers.length < MAX_OVERTAKING_COMMANDS ? 0 : 1,
  };
}

/**
 * A variant of the run's last `reorder` that lets one more command overtake. The overtaking client may have
 * taken another branch, with more commands than it sent in the run without faults.
 */
export function longerDelayVariant(run: RunTrace): CandidateFaults {
  const none = { candidates: [], equivalent: 0, dropped: 0 };
  const last = run.triggered.at(-1);
  const wait = last?.fault.wait;
  if (run.failure !== null || !wait?.isLongest || last?.overtakers.length !== wait.commands) return none;
  const { fault, tracedCommand: target, overtakers } = last;
  // Find the next command that could overtake the delayed one. Use positions in the run, and not
  // `TracedCommand.follows`: the delayed command runs as soon as it is released, so a command can come right
  // after its reply without having waited for it.
  const targets: TracedCommand[] = faultTargetsOf(run);
  const sentBefore = (rival: TracedCommand): TracedCommand[] =>
    overtakers.filter(({ connection }) => connection === rival.connection);
  const next = targets
    .slice(targets.indexOf(target) + 1)
    .find((rival) => sentBefore(rival).length > 0 && isAwaitedBy(target, rival, wait.signature));
  if (next === undefined) return none;
  if (
    sentBefore(next).filter((one) => commandSignatureOf(one) === commandSignatureOf(next)).length >=
    LOOP_ROUNDS
  )
    return none;
  const ms = Math.max(wait.ms, waitMs(next.arrivedAtMs - target.arrivedAtMs));
  return {
    ...none,
    candidates: [{ target, fault: { ...fault, wait: { ...wait, commands: wait.commands + 1, ms } } }],
  };
}

/**
 * Returns a function that tells whether a command lies between an executed command and its retry (inclusive).
 * `key-expiry` is not tried there, because clients retry too quickly for a TTL to run out.
 */
function untilRetries(run: RunTrace): (target: TracedCommand) => boolean {
  const history = commandHistoryOf(run);
  const spans = [...history.retries.keys()]
    .filter(wasExecuted)
    .map((first) =>
      [first, history.attemptsAfter(first).find(wasExecuted) ?? first].map((one) => history.positionOf(one)),
    );
  return (target) => {
    const position = history.positionOf(target);
    return spans.some(([from = 0, to = 0]) => from < position && position <= to);
  };
}

function hasEquivalent(
  kind: ExploreFaultKind,
  target: TracedCommand,
  kinds: readonly ExploreFaultKind[],
): boolean {
  if (target.role === 'pipelined-exec') return FAULTS[kind].when === 'before';
  // For a read, a lost request equals a lost reply: nobody can tell whether it ran.
  return (
    kind === 'lost-request' &&
    kinds.includes('lost-reply') &&
    target.role === 'command' &&
    !target.mayWrite &&
    !target.isPipelined &&
    !target.isPassive &&
    target.isAnsweredDuringFaults
  );
}

function canHit(kind: ExploreFaultKind, target: TracedCommand, commandIndex: TracedCommandLookup): boolean {
  const { when, needsRequest, atSentinel, changesPrimary } = FAULTS[kind];
  if (target.role === 'housekeeping')
    return kind === 'lost-request' && commandIndex.isUsed(target.connection);
  if (target.role === 'push') return when === 'reply' || kind === 'silent-connection';
  if (target.role === 'timer') return kind === 'slow-task';
  if (target.isPassive && needsRequest) return false;
  if (target.isOnSentinel && !atSentinel) return false;
  return !(target.isOnOldPrimary && changesPrimary);
}

function variantsOf(
  kind: ExploreFaultKind,
  target: Target,
  commandIndex: TracedCommandLookup,
  { topology }: FaultSelection,
): Variant[] {
  const when = (applies: boolean): Variant[] => (applies ? [{}] : []);
  switch (kind) {
    case 'failover':
      if (topology.failoverStages.length === 0 || !target.hasReplica) return when(target.hasReplica);
      return topology.failoverStages.map((stage) => ({ stage }));
    case 'rolling-restart':
      return [{}, ...topology.restartStages.map((stage) => ({ stage }))];
    case 'node-down':
    case 'node-frozen':
      return when(target.hasReplica);
    case 'lost-reply':
    case 'cut-reply':
    case 'late-reply':
      return when(target.isAnsweredDuringFaults);
    case 'silent-connection': {
      const atReply: Variant[] = [{ stage: 'after' }];
      if (target.role === 'push') return atReply;
      const hasData = target.isAnsweredDuringFaults && target.reply !== 'nil';
      return BLOCKING_COMMANDS.test(target.name) && hasData && !target.isPassive ? [{}, ...atReply] : [{}];
    }
    case 'crash':
      return when(target.isAnsweredDuringFaults && !target.isOnReplica);
    case 'empty-restart':
      if (target.isOnReplica) return [];
      return commandIndex.isLastOnNode(target) ? [{}, { stage: 'after' }] : [{}];
    case 'app-crash':
      // Crash after the command too only if it had an effect. After a read, the state is the same as before
      // it.
      return target.isAnsweredDuringFaults && (target.wrote || target.calls.some(hasEffect))
        ? [{}, { stage: 'after' }]
        : [{}];
    case 'lost-write':
      if (!(target.wrote && target.isAnsweredDuringFaults && target.hasReplica)) return [];
      return commandIndex.isMasterUsedAfter(target) ? [{}, { stage: 'later' }] : [{}];
    case 'script-flush':
      return when(target.usesScriptCache && target.errorCode !== 'NOSCRIPT');
    case 'cluster-down':
      return when(target.slot !== null && !target.isPassive);
    case 'stale-read':
      if (!target.wrote) return [];
      return [
        ...when(commandIndex.isReadFromReplicaAfter(target)),
        ...(commandIndex.isReadUnnamedFromReplicaAfter(target) ? [{ stage: 'unnamed' } as const] : []),
        ...commandIndex.replicasToLagAfter(target).map((replica) => ({ replica })),
      ];
    case 'migration':
      return [
        ...stagesFor(target).map((stage) => ({ stage })),
        ...(derivesKeys(commandIndex.endOf(target)) ? [{ stage: 'unnamed' } as const] : []),
      ];
    case 'key-expiry':
      return target.expirable;
    case 'out-of-memory': {
      // Transactions, functions and scripts with a shebang can be refused as a whole, whatever they do. The
      // node decides, by its release and the flags of the script.
      if (target.name === 'MULTI' || target.name === 'FCALL' || target.hasShebang) return [{}];
      // Only the first write of a script can be refused with OOM.
      const writes = commandIndex.endOf(target).calls.filter(({ isWrite }) => isWrite);
      return when((target.script === '' ? writes : writes.slice(0, 1)).some(({ mayGrow }) => mayGrow));
    }
    case 'slow-task': {
      if (!target.isAnsweredDuringFaults || !commandIndex.overlapsAnother(target)) return [];
      const ms = waitMs(commandIndex.endMs - target.arrivedAtMs);
      return [{ wait: { commands: MAX_OVERTAKING_COMMANDS, ms } }];
    }
    case 'stall': {
      // Let as many commands as possible overtake the stalled one, because other clients may send more
      // than usual once a lock has expired.
      const other = commandIndex.firstConcurrentWith(target);
      if (other === undefined) return [{}];
      const ms = Math.min(waitMs(other.arrivedAtMs - target.arrivedAtMs), SHORT_WAIT_MS);
      const rival = commandIndex.rivalsOf(target).rivals[0];
      const rivalMs = rival === undefined ? 0 : waitMs(rival.arrivedAtMs - target.arrivedAtMs);
      return [{ wait: { commands: OVERTAKE_LOOKAHEAD, ms: Math.max(ms, rivalMs) } }];
    }
    default:
      return [{}];
  }
}

function derivesKeys({ slot, isOnReplica, calls, derivedKeys }: TracedCommand): boolean {
  if (slot === null || isOnReplica) return false;
  return calls.some(({ name, keys }) => name !== 'PUBLISH' && keys.some((key) => derivedKeys.has(key)));
}

function stagesFor({ slot, keys, isOnReplica, isPassive }: TracedCommand): MigrationStage[] {
  if (slot === null) return [];
  if (isOnReplica || isPassive) return ['moved', 'moved-new'];
  const stages: MigrationStage[] = keys.length > 1 ? ['moved', 'ask', 'tryagain'] : ['moved', 'ask'];
  return [...stages, 'moved-new', 'ask-new'];
}

/**
 * Returns variants of a `reorder` fault in which `target` is delayed until 1, 2, 3 ... of the conflicting
 * commands (`rivals`) have run.
 */
function waitsFor(
  target: TracedCommand,
  rivals: readonly TracedCommand[],
  polls: ReadonlySet<TracedCommand>,
): Required<Pick<Variant, 'wait'>>[] {
  return rivals.flatMap((rival, index) =>
    polls.has(rival) && index > 0 && index < rivals.length - 1
      ? []
      : {
          wait: {
            commands: index + 1,
            ms: waitMs(rival.arrivedAtMs - target.arrivedAtMs),
            isLongest: rival === rivals.at(-1),
          },
        },
  );
}

/**
 * The `reorder` variants for three or more clients: a later connection overtakes both the target and the
 * conflicting commands of the connections in between.
 */
function multiClientWaits(
  target: TracedCommand,
  rivals: readonly TracedCommand[],
  commandIndex: TracedCommandLookup,
  polls: ReadonlySet<TracedCommand>,
  signature?: string,
): Variant[] {
  return commandIndex
    .byConnection(rivals)
    .slice(1)
    .flatMap((own, index) =>
      waitsFor(target, own, polls).map(({ wait }) => ({
        wait: { ...wait, companions: index + 1, ...(signature !== undefined && { signature }) },
      })),
    );
}

/**
 * Returns one variant of a `reorder` fault for each conflicting command in `rivals`. The variant delays
 * `target` until that command has run, and recognizes it by a hash of its name and key (its signature).
 */
function waitsBySignature(
  target: TracedCommand,
  rivals: readonly TracedCommand[],
  commandIndex: TracedCommandLookup,
  polls: ReadonlySet<TracedCommand>,
): Variant[] {
  return rivals
    .filter((rival, index) => !polls.has(rival) || index === 0 || index === rivals.length - 1)
    .map((rival) => ({
      wait: {
        commands: commandIndex.countAlikeUntil(target, rival),
        ms: waitMs(rival.arrivedAtMs - target.arrivedAtMs),
        signature: commandSignatureOf(rival),
        isLongest: rival === rivals.at(-1),
      },
    }));
}

function waitMs(gapMs: number): number {
  const paddedMs = Math.max(0, gapMs) + Math.max(0, gapMs - SHORT_WAIT_MS) / 20;
  return (Math.round(paddedMs / WAIT_MARGIN_MS) + 2) * WAIT_MARGIN_MS;
}
