/** Finds out whether a command matches a fault, and until then keeps the few commands that resemble its filter most. */
import type { MatchRecord, UnmatchedCommand } from '../../../api/protocol.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import type { CallFilter, CommandCall } from '../types.js';
import { callPredicate, type IncomingCall } from './call-filter.js';
import { toArray } from './message-filter.js';

const MAX_KEPT = 5;
const LONGEST_COMMAND = 40;
/** More of a name is kept than is printed, so that describeValue() can recognise a password in it. */
const LONGEST_NAME = 2000;

/** Follows the commands that arrive while one fault is active. */
export interface FaultMatchWatcher {
  /** Notes that the fault's whole filter, with the user's `match`, has rejected a command. */
  reject(incoming: IncomingCall): void;
  /** Call it for each command, after the faults have been applied. */
  see(incoming: IncomingCall): void;
}

/** @param nodes the affected nodes; null for all. */
export function watchMatches(
  { backend }: DeploymentState,
  nodes: readonly TestNode[] | null,
  filter: CallFilter,
  record: MatchRecord,
): FaultMatchWatcher {
  const { command, key, slot, client } = filter;
  // The user's `match` is not called again. If it has not seen a command that fits the other fields, because a
  // newer fault took that command, the command counts as a match.
  const mayMatch = callPredicate(
    'inject()',
    { command, key, slot, client } as CallFilter,
    backend.modules,
    true,
  );
  const keep = recorderFor(filter, record.sent);
  let rejected: IncomingCall | null = null;
  return {
    reject(incoming) {
      rejected = incoming;
    },
    see(incoming) {
      const isRejected = rejected === incoming;
      rejected = null;
      if (record.isExcused) return;
      if (!isRejected && nodes?.includes(incoming.call.node) !== false && mayMatch(incoming))
        record.isExcused = true;
      else keep(incoming.call);
    },
  };
}

/** Returns a function that adds to `kept` the commands which this filter has not matched. */
function recorderFor(filter: CallFilter, kept: UnmatchedCommand[]): (call: CommandCall) => void {
  const likenessOf = comparerFor(filter);
  return (call) => {
    const command = call.command.slice(0, LONGEST_COMMAND);
    const key = call.keys[0]?.slice(0, LONGEST_NAME);
    const node = call.node.name;
    if (kept.some((one) => one.command === command && one.key === key && one.node === node)) return;
    const client = filter.client === undefined ? undefined : call.client.name.slice(0, LONGEST_NAME);
    kept.push({ command, key, node, client, likeness: likenessOf(command, key) });
    if (kept.length > MAX_KEPT) dropOne(kept);
  };
}

/** Drops the least similar command. Among equals, it drops the latest whose name is listed twice, or else the latest. */
function dropOne(kept: UnmatchedCommand[]): void {
  const worths = kept.map(({ command, likeness }, index) =>
    kept.findIndex((one) => one.command === command) === index ? likeness + 0.5 : likeness,
  );
  kept.splice(worths.lastIndexOf(Math.min(...worths)), 1);
}

/**
 * Returns a function that rates how much a command resembles the filter. Its name and its key each count most
 * if they are equal, and less if they have a part in common. Any key counts more than none, as in a handshake.
 */
function comparerFor(filter: CallFilter): (command: string, key: string | undefined) => number {
  const names = toArray(filter.command ?? []).map((name) => name.toUpperCase());
  const wanted = filter.key ?? '';
  const words = new Set(wordsOf(typeof wanted === 'string' ? wanted : wanted.source));
  const ofCommand = (command: string): number =>
    names.includes(command)
      ? 2
      : Number(names.some((name) => name.includes(command) || command.includes(name)));
  const ofKey = (key: string): number => {
    if (filter.key === undefined) return 0;
    const fits = typeof wanted === 'string' ? wanted === key : key.search(wanted) >= 0;
    return fits ? 3 : 2 * Number(wordsOf(key).some((word) => words.has(word)));
  };
  return (command, key) => ofCommand(command) + (key === undefined ? 0 : 1 + ofKey(key));
}

function wordsOf(name: string): string[] {
  return name.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
}
