/** Diagnosis rules for races: changes in the order in which commands used a key. */
import type { ByteString } from '../../server/resp/byte-string.js';
import type { Experiment, UndoneEffect } from '../experiment.js';
import type { PlannedFault } from '../schedule.js';
import {
  commandHitByFault,
  commandSignatureOf,
  isAbortedExec,
  type TracedCommand,
  type TriggeredFault,
} from '../trace.js';
import { patternsMatchingKey } from '../undeclared-keys.js';
import {
  type Evidence,
  keyGroupOf,
  type SuspectedCause,
  suspectedCause,
  withExperiment,
  withFallbackExperiment,
} from './evidence.js';
import { rerunWithoutFault } from './experiments.js';
import { type CommandHistory, groupedBy } from './history.js';
import { REMEDIES } from './remedies.js';

interface Access {
  readonly one: TracedCommand;
  readonly key: ByteString;
  readonly reads: boolean;
  readonly writes: boolean;
}

/** Two accesses to a key that swapped their order: without faults, `overtaken` ran before `by`. */
export interface SwappedAccesses {
  readonly overtaken: Access;
  readonly by: Access;
}

const DELETES = /^(?:DEL|UNLINK|HDEL)$/;
/**
 * A rerun that tests a suspected race delays commands to enforce their order. This margin is added to the
 * longest delay, which is estimated from the failed run.
 */
const WAIT_MARGIN_MS = 1500;

const accessesByHistory = new WeakMap<CommandHistory, Map<ByteString, Access[]>>();

/** The reads and writes of each key, in execution order. */
function accessesOf({ history, asReleased }: Evidence): Map<ByteString, Access[]> {
  if (asReleased) return findAccesses(history);
  const known = accessesByHistory.get(history) ?? withPatterns(history, findAccesses(history, true));
  accessesByHistory.set(history, known);
  return known;
}

function findAccesses(history: CommandHistory, seesWatches = false): Map<ByteString, Access[]> {
  const accesses = history.effective.flatMap((one) => {
    if (one.name === 'WATCH' || one.errorCode !== null) return [];
    if (seesWatches && isAbortedExec(one))
      return [...one.derivedKeys].map((key) => ({ one, key, reads: true, writes: false }));
    // For a plain command, use its own keys: they include the channel of SUBSCRIBE, which `calls` lacks.
    if (one.script === '' && one.name !== 'EXEC' && one.name !== 'FCALL')
      return one.keys.map((key) => ({ one, key, reads: !one.mayWrite, writes: one.mayWrite }));
    const uses = one.calls.flatMap(({ keys, isWrite }) => keys.map((key) => ({ key, isWrite })));
    return [...groupedBy(uses, ({ key }) => key)].map(([key, calls]) => ({
      one,
      key,
      reads: calls.some(({ isWrite }) => !isWrite),
      writes: calls.some(({ isWrite }) => isWrite),
    }));
  });
  return groupedBy(accesses, ({ key }) => key);
}

/** Adds a command such as KEYS or FLUSHDB to the accesses of each key that its pattern matches. */
function withPatterns(history: CommandHistory, byKey: Map<ByteString, Access[]>): Map<ByteString, Access[]> {
  const broad = history.effective.filter(({ patterns }) => patterns.length > 0);
  for (const [key, accesses] of broad.length === 0 ? [] : byKey) {
    const { one: user } = accesses[0] as Access;
    for (const one of broad) {
      const patterns = patternsMatchingKey(one, user, key);
      if (patterns.length === 0 || accesses.some((access) => access.one === one)) continue;
      const writes = patterns.some((pattern) => pattern.writes);
      accesses.push({ one, key, reads: !writes, writes });
    }
    accesses.sort((first, second) => history.positionOf(first.one) - history.positionOf(second.one));
  }
  return byKey;
}

/** The first pair of accesses that ran in another order than without faults, or null. */
function inversionIn(history: CommandHistory, accesses: readonly Access[]): SwappedAccesses | null {
  const usualPosition = (access: Access | undefined): number => {
    const counterpart = access && history.counterpartOf(access.one);
    return counterpart === undefined ? -1 : (history.baseline?.positionOf(counterpart) ?? -1);
  };
  let latest: Access | undefined;
  let latestWrite: Access | undefined;
  for (const access of accesses) {
    const position = usualPosition(access);
    if (position < 0) continue;
    const by = usualPosition(latestWrite) > position || !access.writes ? latestWrite : latest;
    if (by !== undefined && usualPosition(by) > position) return { overtaken: access, by };
    if (position > usualPosition(latest)) latest = access;
    if (access.writes && position > usualPosition(latestWrite)) latestWrite = access;
  }
  return null;
}

/** For each key, the first pair of accesses that ran in another order than without faults. */
export function findSwappedAccesses(evidence: Evidence): SwappedAccesses[] {
  return [...accessesOf(evidence).values()].flatMap(
    (accesses) => inversionIn(evidence.history, accesses) ?? [],
  );
}

/**
 * Detects lost updates: a client read a key, another wrote it, and the first wrote it without reading it
 * again.
 */
export function findLostUpdates(evidence: Evidence): SuspectedCause[] {
  const { run, history, asReleased } = evidence;
  const hasSlowTask = run.triggered.some(({ fault }) => fault.kind === 'slow-task');
  return [...accessesOf(evidence).values()].flatMap((accesses) => {
    if (history.baseline !== null && inversionIn(history, accesses) === null) return [];
    // Look for races within one connection only if a changed order can be detected: by comparison with the
    // run without faults, or from a `slow-task` fault.
    const mayShare = history.baseline !== null || hasSlowTask;
    const writesSinceRead = new Map<number, Access[]>();
    /**
     * Maps a conditional write that had no effect, such as a refused SET NX, to the competing write that ran
     * first.
     */
    const winners = new Map<Access, Access>();
    let refused: SuspectedCause | undefined;
    for (const access of accesses) {
      const client = history.clientOf(access.one);
      const isBlind = access.writes && !access.reads && access.one.wrote;
      const rival = writesSinceRead
        .get(client)
        ?.findLast(({ one }) =>
          history.clientOf(one) !== client ? true : mayShare && isShared(history, one, access.one),
        );
      if (!asReleased && isDeclined(access) && rival?.one.wrote) winners.set(access, rival);
      const winner = rival && winners.get(rival);
      // If this client won a conditional write such as SET NX, its next write (such as releasing the lock) is
      // no lost update. Blame the other client's refused write instead.
      if (isBlind && rival !== undefined && winner !== undefined && history.clientOf(winner.one) === client)
        refused ??= race(evidence, rival, winner, REMEDIES.atomicUpdate);
      else if (isBlind && rival !== undefined)
        return race(
          evidence,
          access,
          rival,
          DELETES.test(rival.one.name) && !rival.one.wrote ? REMEDIES.fillAfterDelete : REMEDIES.atomicUpdate,
        );
      if (access.writes) for (const writes of writesSinceRead.values()) writes.push(access);
      if (access.reads) writesSinceRead.set(client, []);
    }
    return refused ?? [];
  });
}

/** Whether the access is a write such as SET NX whose condition did not hold. */
function isDeclined({ one, writes }: Access): boolean {
  return writes && !one.wrote && !DELETES.test(one.name);
}

/**
 * Whether two writes on one connection come from concurrent async tasks that share the client. That is
 * assumed if the writes have the same command name and key, or ran in the opposite order without faults.
 */
function isShared(history: CommandHistory, first: TracedCommand, second: TracedCommand): boolean {
  if (history.baseline === null || first.signatures[0] === second.signatures[0]) return true;
  const [one, other] = [history.counterpartOf(first), history.counterpartOf(second)];
  return (
    one !== undefined &&
    other !== undefined &&
    history.baseline.positionOf(one) > history.baseline.positionOf(other)
  );
}

export function suspectRace(evidence: Evidence, { overtaken, by }: SwappedAccesses): SuspectedCause {
  if (isAbortedExec(overtaken.one)) return race(evidence, overtaken, by, REMEDIES.retryAborted);
  const isBlind = [overtaken, by].every((access) => access.writes && !access.reads && !isDeclined(access));
  return race(
    evidence,
    overtaken,
    by,
    isBlind && /SET/.test(overtaken.one.name) ? REMEDIES.lastWriteWins : REMEDIES.fixOrder,
  );
}

/**
 * Proposes a race for each `reorder` fault. In a replay there is no run without faults to compare with, but a
 * `reorder` triggers only if its command is overtaken.
 */
export function findReorderRaces({ run }: Evidence): SuspectedCause[] {
  return run.triggered
    .filter(({ fault }) => fault.kind === 'reorder')
    .map(({ fault, tracedCommand }) => ({ fault, one: commandHitByFault(run, tracedCommand) }))
    .map(({ fault, one }) =>
      withFallbackExperiment(
        rerunWithoutFault(fault, 'that command is not overtaken'),
        suspectedCause(
          'race',
          one,
          `Another connection got ahead of ${one.text}`,
          REMEDIES.fixOrder,
          keyGroupOf(one, one.keys[0]),
        ),
      ),
    );
}

/** Describes a race on a key. It is grouped by the key, so it is one finding whichever side wins. */
function race(evidence: Evidence, { one, key }: Access, rival: Access, remedy: string): SuspectedCause {
  const { history } = evidence;
  const who = history.clientOf(one) === history.clientOf(rival.one) ? 'task' : 'connection';
  const found = suspectedCause(
    'race',
    one,
    `Another ${who} got ahead of ${one.text}`,
    remedy,
    keyGroupOf(one, key),
  );
  return withExperiment(inUsualOrder(evidence, key), found);
}

function inUsualOrder(evidence: Evidence, key: ByteString): Experiment | undefined {
  const { run, history } = evidence;
  const condition = 'the commands on that key keep their usual order';
  const accesses = accessesOf(evidence).get(key) ?? [];
  const { baseline } = history;
  const inversion = inversionIn(history, accesses);
  if (baseline === null || inversion === null) return undefined;
  const usualPosition = ({ one }: Access): number => baseline.positionOf(history.counterpartOf(one) ?? one);
  const delay = run.triggered.findLast(
    ({ overtakers, fault }) =>
      overtakers.length > 0 && (fault.kind === 'reorder' || fault.kind === 'slow-task'),
  );
  if (delay !== undefined) {
    const first = accesses.find(
      (access) => usualPosition(access) > usualPosition(inversion.overtaken),
    ) as Access;
    const before = delay.overtakers.filter((one) => history.positionOf(one) < history.positionOf(first.one));
    // A `slow-task` delay cannot be shortened to end in the middle of a pipeline, because the rest of the
    // pipeline runs before the delayed code can send anything.
    const previous = before.at(-1);
    const endsInPipeline = previous?.isPipelined && previous.connection === first.one.connection;
    if (delay.fault.kind !== 'slow-task' || !endsInPipeline)
      return withShorterDelay(delay, Math.min(before.length, delay.overtakers.length - 1), condition);
  }
  const usual = baseline.effective.filter((one) =>
    accesses.some((access) => commandSignatureOf(access.one) === commandSignatureOf(one)),
  );
  const ms = (accesses.at(-1)?.one.arrivedAtMs ?? 0) - (accesses[0]?.one.arrivedAtMs ?? 0);
  const mayPass = inversion.overtaken.one.connection === inversion.by.one.connection;
  return {
    removals: [
      {
        kind: 'order',
        signatures: usual.map(commandSignatureOf),
        ms: Math.abs(ms) + WAIT_MARGIN_MS,
        mayPass,
      },
    ],
    condition,
  };
}

/**
 * Plans a rerun in which the fault's delay ends earlier.
 * @param commands how many commands may still run during the delay. With 0, the fault is left out.
 */
function withShorterDelay({ fault }: TriggeredFault, commands: number, condition: string): Experiment {
  const milder =
    commands === 0 ? null : { ...fault, wait: { ...fault.wait, commands, ms: fault.wait?.ms ?? 0 } };
  return {
    removals: [{ kind: 'fault', at: fault.at, milder }],
    condition,
    ...(fault.kind === 'slow-task' && { control: [withoutOvertaking(fault)] }),
  };
}

function withoutOvertaking({ wait }: PlannedFault): UndoneEffect {
  return { kind: 'overtaking', ms: (wait?.ms ?? 0) + WAIT_MARGIN_MS };
}

/**
 * Sorts the suspected races so that the latest is tested first. Causes that are not races keep their
 * positions. A race is tested by a rerun with a shorter delay, which also removes all later races. So the
 * race to blame is the latest one whose rerun passes.
 */
export function latestRacesFirst(suspects: readonly SuspectedCause[]): SuspectedCause[] {
  const overtakers = ({ experiment }: SuspectedCause): number => {
    const [removal] = experiment?.removals ?? [];
    return removal?.kind === 'fault' ? (removal.milder?.wait?.commands ?? 0) : 0;
  };
  const races = suspects
    .filter(({ cause }) => cause === 'race')
    .sort((one, other) => overtakers(other) - overtakers(one));
  return suspects.map((one) => (one.cause === 'race' ? (races.shift() as SuspectedCause) : one));
}

/**
 * Detects a race in which the commands kept their order, but some ran between a reply or a timer and the code
 * that awaits it.
 */
export function findOvertakenCallbacks({ last: { fault, overtakers }, hit }: Evidence): SuspectedCause[] {
  if (fault.kind !== 'slow-task' || overtakers.length === 0) return [];
  const experiment: Experiment = {
    removals: [withoutOvertaking(fault)],
    condition: 'that code is as late, but no command runs meanwhile',
  };
  const title = `Another task got ahead of the code that awaits ${hit.text}`;
  return [withExperiment(experiment, suspectedCause('race', hit, title, REMEDIES.listenFirst, 'code'))];
}
