/**
 * Tests whether a reconnect alone breaks the scenario: the failed run is repeated, but the connection closes
 * only after the command has got its reply. The same failure rules out the suspected cause. A passing run
 * proves nothing, because most of the fault was left out.
 */
import type { Removal } from '../experiment.js';
import type { Run } from '../trace.js';
import { closedByFaults } from './client-rules.js';
import { type Difference, type Evidence, evidenceOf, isOwnError } from './evidence.js';
import { neverRan } from './first-difference.js';
import { proposalsOf } from './proposals.js';

/**
 * The changes to a run that reduce its last fault to a mere reconnect. Undefined if the error itself shows
 * its cause, or if the fault led to no reconnect.
 */
export function bareReconnect(evidence: Evidence): Removal[] | undefined {
  const { last, hit } = evidence;
  if (!isOwnError(evidence) || hit.isPassive || last.fault.kind === 'app-crash') return undefined;
  if (last.exchange.place === null || closedByFaults(evidence).closed.length === 0) return undefined;
  const { at } = last.fault;
  return [
    { kind: 'fault', at, milder: { kind: 'lost-reply', at } },
    { kind: 'lost-reply', at: last.exchange.place },
  ];
}

/**
 * Whether nothing but the reconnect itself explains why `control` failed. Returns false if there is a more
 * specific cause, for example a command or a WATCH that was lost in the reconnect.
 * @param control a failed rerun in which the fault was reduced to a mere reconnect.
 */
export function isUnexplained(control: Run): boolean {
  const evidence = evidenceOf(control);
  const explains = ({ cause, weight }: Difference): boolean =>
    cause !== 'unknown' && weight !== 'needs proof';
  return neverRan(evidence.history).length === 0 && ![...proposalsOf(evidence)].flat().some(explains);
}
