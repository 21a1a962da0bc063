/** Differences in the order in which commands used a key. */
import type { ByteString } from '../../../server/resp/byte-string.js';
import { type Exchange, subjectOf } from '../trace.js';
import { type Difference, difference, type Evidence, keyGroupOf } from './evidence.js';
import { groupedBy, type History } from './history.js';
import { REMEDIES } from './remedies.js';

interface Access {
  readonly one: Exchange;
  readonly key: ByteString;
  readonly reads: boolean;
  readonly writes: boolean;
}

/** Without faults, `overtaken` ran before `by`. */
export interface Inversion {
  readonly overtaken: Access;
  readonly by: Access;
}

const DELETES = /^(?:DEL|UNLINK|HDEL)$/;

/** By key, in the order of the run. */
function accessesOf(history: History): Map<ByteString, Access[]> {
  const accesses = history.effective.flatMap((one) => {
    if (one.name === 'WATCH' || one.errorCode !== null) return [];
    // SUBSCRIBE has a channel, but its call has no key.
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

/** The first one. */
function inversionIn(history: History, accesses: readonly Access[]): Inversion | null {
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

/** One per key. */
export function inversionsOf({ history }: Evidence): Inversion[] {
  return [...accessesOf(history).values()].flatMap((accesses) => inversionIn(history, accesses) ?? []);
}

/** A client read the key, somebody else wrote it, and then the client wrote it without having looked again. */
export function lostUpdates(evidence: Evidence): Difference[] {
  const { run, history } = evidence;
  const hasSlowTask = run.triggered.some(({ fault }) => fault.kind === 'slow-task');
  return [...accessesOf(history).values()].flatMap((accesses) => {
    if (history.baseline !== null && inversionIn(history, accesses) === null) return [];
    // Tasks that share a connection cannot be told apart, except that they have changed their order.
    const mayShare = history.baseline !== null || hasSlowTask;
    const writesSinceRead = new Map<number, Access[]>();
    for (const access of accesses) {
      const client = history.clientOf(access.one);
      const isBlind = access.writes && !access.reads && access.one.wrote;
      const rival = writesSinceRead
        .get(client)
        ?.findLast(({ one }) =>
          history.clientOf(one) !== client ? true : mayShare && isShared(history, one, access.one),
        );
      if (isBlind && rival !== undefined)
        return race(
          evidence,
          access,
          rival,
          DELETES.test(rival.one.name) && !rival.one.wrote ? REMEDIES.fillAfterDelete : REMEDIES.atomicUpdate,
        );
      if (access.writes) for (const writes of writesSinceRead.values()) writes.push(access);
      if (access.reads) writesSinceRead.set(client, []);
    }
    return [];
  });
}

/** Two writes on one connection come from different tasks if they are the same step of the code, or have changed places. */
function isShared(history: History, first: Exchange, second: Exchange): boolean {
  if (history.baseline === null || first.signatures[0] === second.signatures[0]) return true;
  const [one, other] = [history.counterpartOf(first), history.counterpartOf(second)];
  return (
    one !== undefined &&
    other !== undefined &&
    history.baseline.positionOf(one) > history.baseline.positionOf(other)
  );
}

export function raceOf(evidence: Evidence, { overtaken, by }: Inversion): Difference {
  const isBlind = [overtaken, by].every(({ reads, writes }) => writes && !reads);
  return race(
    evidence,
    overtaken,
    by,
    isBlind && /SET/.test(overtaken.one.name) ? REMEDIES.lastWriteWins : REMEDIES.fixOrder,
  );
}

/** In a replay there is no run without faults to compare with, but a `reorder` triggers only if its command is overtaken. */
export function reorderedByFault({ run }: Evidence): Difference[] {
  return run.triggered
    .filter(({ fault }) => fault.kind === 'reorder')
    .map(({ exchange }) => subjectOf(run, exchange))
    .map((one) =>
      difference(
        'race',
        one,
        `Another connection got ahead of ${one.text}`,
        REMEDIES.fixOrder,
        keyGroupOf(one, one.keys[0]),
      ),
    );
}

/** Both sides of a race are one difference. */
function race({ history }: Evidence, { one, key }: Access, rival: Access, remedy: string): Difference {
  const who = history.clientOf(one) === history.clientOf(rival.one) ? 'task' : 'connection';
  return difference('race', one, `Another ${who} got ahead of ${one.text}`, remedy, keyGroupOf(one, key));
}
