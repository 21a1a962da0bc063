/** Diagnosis rules for a key which had expired, or was lost in a restart, when a command used it. */
import type { ByteString } from '../../server/resp/byte-string.js';
import type { Experiment } from '../experiment.js';
import {
  commandHitByFault,
  commandSignatureOf,
  type ExecutedCall,
  isAbortedExec,
  type TracedCommand,
} from '../trace.js';
import { suspectErrorReply } from './client-rules.js';
import {
  type Evidence,
  keyGroupOf,
  type SuspectedCause,
  suspectedCause,
  withExperiment,
  withFallbackExperiment,
} from './evidence.js';
import { rerunKeepingData } from './experiments.js';
import { REMEDIES } from './remedies.js';
import { isRefused } from './retries.js';

/**
 * How many commands with missing keys are examined. After a stall all keys can be gone, but only the first
 * matter.
 */
const MAX_MISSING = 64;
/**
 * A rerun can restore a missing key, to test whether its absence caused the failure. The restored key lives
 * this much longer than the rerun is expected to take.
 */
const MARGIN_MS = 1000;

export function findMissingKeys(evidence: Evidence): SuspectedCause[] {
  const { run, history, failure, last, hit } = evidence;
  const usual = new Set(history.baseline?.sent.flatMap(({ missing }) => missing.map(({ key }) => key)));
  const endMs = history.sent.reduce((latest, { arrivedAtMs }) => Math.max(latest, arrivedAtMs), 0);
  // Allow for the duration of a whole run, because the failure may have ended this one early.
  const restMs = (run.baseline?.durationMs ?? 0) + MARGIN_MS;
  const usualKinds = new Set(history.baseline?.effective.map(commandSignatureOf));
  const isOfTime = run.triggered.some(({ fault }) => /^(?:stall|key-expiry|empty-restart)$/.test(fault.kind));
  // Skip commands that were not sent in the run without faults. They come from a run that already hangs or
  // has taken a different branch. Keys that expire by then are a result of the failure, not its cause.
  const isComparable = (one: TracedCommand): boolean => {
    if (history.counterpartOf(one) !== undefined) return true;
    if (failure.source === 'hang') return history.baseline === null && isOfTime;
    return (
      history.baseline === null ||
      one.phase === 'after' ||
      isRefused(one) ||
      usualKinds.has(commandSignatureOf(one))
    );
  };
  return history.sent
    .filter((one) => one.missing.length > 0 && isComparable(one))
    .slice(0, MAX_MISSING)
    .flatMap((one) => {
      const sizes = groupSizesOf(one);
      return one.missing.flatMap(({ key, text, reason, isUnnamed }) => {
        if ((isUnnamed || one.isOnReplica) && evidence.asReleased) return [];
        const group = keyGroupOf(one, key);
        const counterpart = history.counterpartOf(one);
        if (counterpart === undefined ? usual.has(key) : counterpart.missing.length > 0) return [];
        // Mention the similar keys too. The rerun that tests this cause restores all keys of one pattern, so
        // it cannot show which of them mattered.
        const others = (sizes.get(group) ?? 1) - 1;
        const subject =
          others === 0 ? text : `${text} and ${others} similar ${others === 1 ? 'key' : 'keys'}`;
        const survives: Experiment = {
          removals: [
            { kind: 'missing-key', at: one.place, pattern: group, ms: endMs - one.arrivedAtMs + restMs },
          ],
          condition: `${subject} ${others === 0 ? 'is' : 'are'} still there`,
        };
        if (reason === 'restart') {
          if (one.errorCode === 'NOGROUP')
            return withFallbackExperiment(rerunKeepingData(), suspectErrorReply(run, one));
          const lost = `${text} was lost in a restart before ${one.text}`;
          return withExperiment(survives, suspectedCause('lost-data', one, lost, REMEDIES.rebuild, group));
        }
        const title =
          last.fault.kind === 'stall'
            ? `Time passed before ${hit.text}, and ${text} expired`
            : `${text} expired before ${one.text}`;
        return withExperiment(
          survives,
          suspectedCause('stalled', one, title, expiryRemedy(evidence, one, key), group),
        );
      });
    });
}

function groupSizesOf(one: TracedCommand): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const key of new Set(one.missing.map((missing) => missing.key))) {
    const group = keyGroupOf(one, key);
    sizes.set(group, (sizes.get(group) ?? 0) + 1);
  }
  return sizes;
}

/**
 * Proposes the loss of all data in an `empty-restart` as the cause. It names no key, because the run stops at
 * the first missing one, while the scenario may need several, such as a job and its queue.
 */
export function findKeysLostInRestart({ run }: Evidence): SuspectedCause[] {
  const restart = run.triggered.find(({ fault }) => fault.kind === 'empty-restart');
  if (restart === undefined) return [];
  const one = commandHitByFault(run, restart.tracedCommand);
  const found = suspectedCause(
    'lost-data',
    one,
    `Data was lost in a restart at ${one.text}`,
    REMEDIES.rebuild,
    '',
  );
  return [{ ...withExperiment(rerunKeepingData(), found), weight: 'needs proof' }];
}

/**
 * Chooses the advice for an expired key. It never suggests a script where the code already uses one.
 * @param one the command that found the key gone.
 */
function expiryRemedy({ run, history }: Evidence, one: TracedCommand, key: ByteString): string {
  if (run.keysWithoutTtl.has(key)) return REMEDIES.renewTtl;
  if (isAbortedExec(one)) return REMEDIES.retryAborted;
  const isOnKey = ({ keys }: Pick<ExecutedCall, 'keys'>): boolean => keys.includes(key);
  const writesOthers = ({ calls }: TracedCommand): boolean =>
    calls.some((call) => call.hasChanged && !isOnKey(call));
  const writers = history.sent.filter(({ calls }) => calls.some((call) => call.hasChanged && isOnKey(call)));
  const isRepeat =
    writers.includes(one) && writers.some((other) => other !== one && other.fingerprint === one.fingerprint);
  const later = history.effective.filter((other) => history.positionOf(other) > history.positionOf(one));
  const hasUnguardedWrite = later.some((other) => writesOthers(other) && !other.calls.some(isOnKey));
  if (isRepeat && (writesOthers(one) || !hasUnguardedWrite)) return REMEDIES.outlastRepeats;
  // A key that was acquired twice, as with SET NX, is treated as a lock with a TTL.
  const claims = writers.filter(({ text }) => /^SETNX |^SET .* NX\b|^EVAL.*\bSET\b/i.test(text));
  const isPlainUse = (other: TracedCommand): boolean => !isAtomicStep(other) && isOnKey(other);
  if (claims.length > 1 && (hasUnguardedWrite || later.some((other) => other.wrote && isPlainUse(other))))
    return REMEDIES.checkLease;
  if (claims.length > 1 && claims.includes(one)) return REMEDIES.noticeLoss;
  const isCheckedApart = history.effective.some(
    (other) => other !== one && !other.wrote && isPlainUse(other),
  );
  return isAtomicStep(one) && !isCheckedApart ? REMEDIES.handleMissing : REMEDIES.expectExpiry;
}

function isAtomicStep({ script, name }: TracedCommand): boolean {
  return script !== '' || name === 'EXEC' || name.startsWith('FCALL');
}
