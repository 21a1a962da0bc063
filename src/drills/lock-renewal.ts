/**
 * Recognises the renewal of a job's lock. A timer sends it, so it can look steady, but only while a job is slow.
 * Its absence in another start or after an outage therefore says nothing.
 */

import type { SeenCommand } from './command-watcher.js';

const LOCK = /(?<![a-z])(?:red)?locks?(?![a-z])/i;

/** @param commands those of one kind. */
export function renewsJobLocks(commands: readonly Pick<SeenCommand, 'verb' | 'keys'>[]): boolean {
  // The renewal of a single lock is the heartbeat of a leader, which must go on.
  const hasSeveralKeys = new Set(commands.map(({ keys }) => keys[0])).size > 1;
  return commands.every(({ verb, keys }) =>
    verb.startsWith('script')
      ? isBullRenewal(keys)
      : hasSeveralKeys && /^P?EXPIRE$/.test(verb) && LOCK.test(keys[0] ?? ''),
  );
}

/** Bull's and BullMQ's scripts for that have the set of stalled jobs as their key, alone or after the job's lock. */
function isBullRenewal(keys: readonly string[]): boolean {
  return (
    keys.at(-1)?.endsWith(':stalled') === true && keys.slice(0, -1).every((key) => key.endsWith(':lock'))
  );
}
