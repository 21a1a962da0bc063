/** Selects the commands and clients that a fault, a wait or a recording applies to. */

import { slotForKey } from '../../../../fixtures/keys.js';
import type { ClientFilter } from '../../../api/types/clients.js';
import type { HitOptions } from '../../../api/types/faults.js';
import { describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import { requireSyncCallback } from '../../../base/sync-callback.js';
import type { KnownCommand } from '../../../server/commands/known-command.js';
import type { Session } from '../../../server/commands/session.js';
import type { ModuleName } from '../../../server/modules/index.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { CallFilter, CommandCall } from '../types.js';
import { displayCommandName } from './command-call.js';
import { isKeyless, normalizeCommandName } from './command-names.js';
import { toArray } from './message-filter.js';
import { describeTrigger } from './triggers.js';

/** A command that a node has just received. `call` is built on first access. */
export interface IncomingCall {
  readonly session: Session;
  readonly argv: readonly ByteString[];
  readonly command: KnownCommand | undefined;
  readonly call: CommandCall;
}

export type CallPredicate = (incoming: IncomingCall) => boolean;

/**
 * Builds a predicate for the commands that match a filter.
 * @param takesAnyCommand whether the filter may name unknown commands.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function callPredicate(
  caller: string,
  filter: CallFilter & HitOptions,
  modules: readonly ModuleName[] = [],
  takesAnyCommand = false,
): CallPredicate {
  const { key, match } = filter;
  const isClient = clientPredicate(filter.client);
  const commands =
    filter.command === undefined
      ? null
      : toArray(filter.command).map((name) => normalizeCommandName(caller, name, modules, takesAnyCommand));
  const slots = slotsOf(caller, filter.slot);
  checkKeys(caller, commands, key, slots);
  const matches = match === undefined ? null : requireSyncCallback(caller, 'match', match);
  return (incoming) => {
    const { command, argv, session } = incoming;
    if (commands !== null) {
      const name = command?.fullName ?? (argv[0] ?? '').toLowerCase();
      if (!commands.some((wanted) => name === wanted || name.startsWith(`${wanted}|`))) return false;
    }
    if (!isClient(session)) return false;
    if (key !== undefined && !incoming.call.keys.some((one) => fits(key, one))) return false;
    if (slots !== null) {
      const { slot } = incoming.call;
      if (slot === null || slot < slots[0] || slot > slots[1]) return false;
    }
    return matches === null || matches(incoming.call);
  };
}

export function clientPredicate({ id, address, name }: ClientFilter = {}): (session: Session) => boolean {
  return (session) =>
    (id === undefined || id === session.id) &&
    (address === undefined || address === session.address) &&
    (name === undefined || fits(name, session.name));
}

/** Describes a command filter in words, for the timeline. */
export function describeCalls(filter: CallFilter & HitOptions): string {
  const { command, key, slot, client, match } = filter;
  return describeTrigger(filter, [
    command === undefined ? 'any command' : toArray(command).join(', ').toUpperCase(),
    key === undefined ? '' : `on key ${String(key)}`,
    slot === undefined ? '' : `in slot ${String(slot)}`,
    client === undefined ? '' : `from client ${String(client.name ?? client.id ?? client.address ?? '')}`,
    match === undefined ? '' : 'that matches',
  ]);
}

/** Rejects a filter whose `key` or `slot` can never match. */
function checkKeys(
  caller: string,
  commands: readonly string[] | null,
  key: CallFilter['key'],
  slots: readonly [number, number] | null,
): void {
  if (key === undefined && slots === null) return;
  if (commands?.every(isKeyless) === true)
    throwInvalidArgument(
      caller,
      `${commands.map(displayCommandName).join(', ')} has no keys, so key and slot never match`,
    );
  if (typeof key !== 'string' || slots === null) return;
  const slot = slotForKey(key);
  if (slot < slots[0] || slot > slots[1])
    throwInvalidArgument(
      caller,
      `the key ${describeValue(key)} is in slot ${slot} and never in slot ${slots.join(' to ')}`,
    );
}

function slotsOf(caller: string, given: CallFilter['slot']): readonly [number, number] | null {
  if (given === undefined) return null;
  const range = typeof given === 'number' ? ([given, given] as const) : given;
  const [first, last] = range;
  if (last < first) throwInvalidArgument(caller, `the slot range is reversed: write [${last}, ${first}]`);
  return range;
}

function fits(wanted: string | RegExp, text: string): boolean {
  if (typeof wanted === 'string') return wanted === text;
  // With the flags g and y, the expression would continue after its last match.
  wanted.lastIndex = 0;
  return wanted.test(text);
}
