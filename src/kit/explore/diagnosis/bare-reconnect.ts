/**
 * A control experiment for an unproved cause: the command gets its reply, and only then does the connection
 * close. A pass proves nothing, because this undoes most of the fault. But the same failure shows that the
 * reconnect alone breaks the scenario.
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
 * Whether no rule explains why the control run failed. If the reconnect lost the next command or a WATCH,
 * that run has a cause of its own and refutes nothing.
 * @param control a control run that has failed.
 */
export function isUnexplained(control: Run): boolean {
  const evidence = evidenceOf(control);
  const explains = ({ cause, weight }: Difference): boolean =>
    cause !== 'unknown' && weight !== 'needs proof';
  return neverRan(evidence.history).length === 0 && ![...proposalsOf(evidence)].flat().some(explains);
}
