/** Recognizes a difference that test/long-runs.md lists, from the logs of the last step. */
import { since } from '../../../src/server/releases/since.js';
import type { Side } from './side.js';

const FOLLOWS_NEW_MASTER = 'Configuration change detected';
const IMPORT_ASSERTION = /ASSERTION FAILED.*kvstoreSetIsImporting/s;

/** If the old master is heard first, Redis stays its replica, and Valkey forgets the slots that its shard is migrating. */
const dependsOnWhoSpeaksFirst = since({ redis: '7.4.0', valkey: '8.1.0' });

export function knownCauseOf(builtIn: Side, real: Side): string | undefined {
  const crashed = real.running.find((node) => IMPORT_ASSERTION.test(real.logSinceMark(node)));
  if (crashed !== undefined) return `n${crashed} crashed while it imported a slot in which it had keys`;
  if (!dependsOnWhoSpeaksFirst(real.version)) return undefined;
  const replica = real.running.find((node) => {
    const log = real.logSinceMark(node);
    return (
      builtIn.logSinceMark(node).includes(FOLLOWS_NEW_MASTER) &&
      !log.includes(FOLLOWS_NEW_MASTER) &&
      log.includes('A failover occurred in shard')
    );
  });
  return replica === undefined ? undefined : `n${replica} heard of the failover from its old master first`;
}
