/**
 * Tests whether a reconnect alone breaks the scenario: the failed run is repeated, but the connection closes
 * only after the command has got its reply. The same failure rules out the suspected cause. A passing run
 * proves nothing, because most of the fault was left out.
 */
import type { UndoneEffect } from '../experiment.js';
import type { RunTrace } from '../trace.js';
import { connectionsClosedByFaults } from './client-rules.js';
import { type Evidence, evidenceOf, isApplicationError, type SuspectedCause } from './evidence.js';
import { commandsThatNeverRan } from './first-difference.js';
import { suspectedCauseBatches } from './suspected-causes.js';

/**
 * The changes to a run that reduce its last fault to a mere reconnect. Undefined if the error itself shows
 * its cause, or if the fault led to no reconnect.
 */
export function reduceToReconnect(evidence: Evidence): UndoneEffect[] | undefined {
  const { last, hit } = evidence;
  if (!isApplicationError(evidence) || hit.isPassive || last.fault.kind === 'app-crash') return undefined;
  if (last.tracedCommand.place === null || connectionsClosedByFaults(evidence).closed.length === 0)
    return undefined;
  const { at } = last.fault;
  return [
    { kind: 'fault', at, milder: { kind: 'lost-reply', at } },
    { kind: 'lost-reply', at: last.tracedCommand.place },
  ];
}

/**
 * Whether nothing but the reconnect itself explains why `control` failed. Returns false if there is a more
 * specific cause, for example a command or a WATCH that was lost in the reconnect.
 * @param control a failed rerun in which the fault was reduced to a mere reconnect.
 */
export function failsByReconnectAlone(control: RunTrace): boolean {
  const evidence = evidenceOf(control);
  const explains = ({ cause, weight }: SuspectedCause): boolean =>
    cause !== 'unknown' && weight !== 'needs proof';
  return (
    commandsThatNeverRan(evidence.history).length === 0 &&
    ![...suspectedCauseBatches(evidence)].flat().some(explains)
  );
}
