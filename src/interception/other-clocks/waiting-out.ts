/**
 * The rule for other clocks, which virtual time and `run` share: time that nobody has asked for is skipped
 * only while no other clock is involved. What was skipped before is waited out, with the clocks stopped.
 */
import { formatDuration } from '../../base/words.js';

/** More skipped time than this is not waited out under `run` and the setup entry, whose suites also run in real time. */
export const MAX_WAIT_MS = 300_000;
/** The same for tests that were written for virtual time, and have never taken the time of their sleeps. */
export const MAX_FREE_WAIT_MS = 30_000;
/** A longer wait is announced, because it could be taken for a hang. */
export const NOTABLE_WAIT_MS = 30_000;

export const HOW_TO_SKIP =
  "To skip sleeps anyway, set outsidePeers: 'databases' beside a database, or 'replies-only' beside any service";

export function describeWait(name: string, durationMs: number): string {
  return `The process waits ${formatDuration(durationMs)} for the clock of ${name}, which has not skipped the earlier sleeps. ${HOW_TO_SKIP}.`;
}

export function describeLongLead(name: string, leadMs: number): string {
  return `The date is ${formatDuration(leadMs)} ahead of the clock of ${name}`;
}
