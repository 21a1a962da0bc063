/** Lists the faults, outages, names and slot migrations that are in effect now, and that a reset would undo. */
import type { DeploymentState } from '../deployment-state.js';
import { beginsOutage } from '../events/begins-outage.js';
import type { ActiveFaults } from '../faults/active-faults.js';
import type { TestNode } from '../nodes/test-node.js';
import { isInAtomicMigration, openSlots } from './unfinished-migrations.js';

/**
 * Descriptions by identity. The identity stays the same while something lasts, and is new each time that it
 * is set up, so two lists show what was set up between them.
 */
export type UndoableChanges = ReadonlyMap<unknown, string>;

export type UndoableChangesKit = DeploymentState & {
  readonly faults: ActiveFaults;
  readonly hostnames: { readonly setByUser: UndoableChanges };
};

/**
 * @param sinceEvent a value of `log.total`. If there has been a failover since then, a node that is down counts
 * only if it is a master that has not been replaced.
 */
export function changesUndoneByReset(kit: UndoableChangesKit, sinceEvent: number): UndoableChanges {
  const { faults, hostnames, members } = kit;
  return new Map([
    ...faults.unspent.map((fault) => [fault, `the fault "${fault.description}"`] as const),
    ...downNodes(kit, sinceEvent),
    ...members.flatMap(unresponsiveness),
    ...hostnames.setByUser,
    ...describeOpenMigrations(kit),
  ]);
}

export function describeOpenMigrations(kit: DeploymentState): [unknown, string][] {
  return [
    ...openSlots(kit).map((slot) => `slot ${slot} was being migrated`),
    ...kit.members.filter(isInAtomicMigration).map(({ name }) => `${name} was in an atomic slot migration`),
  ].map((words) => [words, words]);
}

function downNodes({ members, topology, log }: DeploymentState, sinceEvent: number): [unknown, string][] {
  const down = members.filter(({ state }) => state !== 'running');
  if (down.length === 0) return [];
  const { entries, total } = log;
  const recent = entries.slice(Math.max(0, entries.length - (total - sinceEvent)));
  const hasFailedOver = recent.some(({ event }) => event.kind === 'promoted');
  const unreplaced = topology.unreplacedMasters?.() ?? [topology.endpoint?.primary];
  return down
    .filter((node) => !hasFailedOver || unreplaced.includes(node))
    .map((node) => [
      entries.findLast((entry) => entry.node === node.name && beginsOutage(entry)) ?? node,
      `${node.name} was ${node.state}`,
    ]);
}

/** The outages of a node that is running: it is loading its data, or CLIENT PAUSE holds its commands. */
function unresponsiveness({ name, isRunning, backendNode: { builtIn } }: TestNode): [unknown, string][] {
  if (!isRunning || builtIn === null) return [];
  const { node, clock } = builtIn;
  if (node.isStarting) return [[node, `${name} was loading its data`]];
  const untilMs = node.pause.of('client-command')?.untilMs ?? 0;
  return untilMs > clock.nowMs() ? [[`${name} ${untilMs}`, `CLIENT PAUSE on ${name}`]] : [];
}
