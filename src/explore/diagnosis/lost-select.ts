/** The diagnosis rule for a client that reconnects to database 0, because it does not repeat its SELECT. */
import { databaseLostBefore, isTracedCommand } from '../trace.js';
import { type Evidence, type SuspectedCause, suspectedCause } from './evidence.js';
import { groupedBy } from './history.js';
import { REMEDIES } from './remedies.js';

/**
 * Detects a client that reconnected without repeating its SELECT. The trace does not show which new
 * connection replaces which old one, so a rerun that inserts the SELECT has to confirm this cause.
 */
export function findLostSelects({ run, history, hit }: Evidence): SuspectedCause[] {
  if (!run.connections.some(({ selected }) => selected)) return [];
  const ran = run.entries
    .filter(isTracedCommand)
    .filter((one) => one.database !== null && one.phase !== 'before');
  return [...groupedBy(ran, ({ connection }) => String(connection)).values()].flatMap(
    (all): SuspectedCause[] => {
      const first = all.find(({ role }) => role !== 'housekeeping');
      if (first?.database !== 0) return [];
      const index = databaseLostBefore(run.connections, first.connection);
      const usual =
        history.baseline?.sent.filter(({ fingerprint }) => fingerprint === first.fingerprint) ?? [];
      const isMeantForZero = usual.length > 0 && usual.every(({ database }) => database === 0);
      if (index === undefined || isMeantForZero) return [];
      const title = `The client reconnected without its SELECT ${index}, and went on in database 0`;
      return [
        {
          ...suspectedCause('lost-select', hit, title, REMEDIES.configureDatabase, ''),
          detail: `${first.text} ran in database 0, and without faults in database ${index}`,
          weight: 'needs proof',
          experiment: {
            removals: [{ kind: 'lost-select', signature: first.signatures[1] as string }],
            condition: `the new connection is in database ${index}`,
          },
        },
      ];
    },
  );
}
