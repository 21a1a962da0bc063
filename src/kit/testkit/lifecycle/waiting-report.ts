/** Lists what clients may be waiting for at the nodes, to explain a timeout. */
import { escaped } from '../../../base/arguments.js';
import type { Core } from '../core.js';
import type { Fault } from '../faults/fault.js';
import type { BlockedClient } from '../types.js';

const MAX_LINES = 10;
const LONGEST_KEY = 80;

interface Parts extends Core {
  readonly faults: { readonly active: readonly Fault[] };
  readonly clients: { readonly blockedClients: readonly BlockedClient[] };
}

/** The section of blocked commands, and that of the faults if there are any. */
export function describeBlocked(kits: readonly Parts[]): [string, ...string[]] {
  const faults = kits.flatMap((kit) => kit.faults.active).map(({ description }) => description);
  return [
    section(
      'blocked commands',
      kits.flatMap((kit) => (kit.isStopped ? [] : blockedCommands(kit))),
    ),
    ...(faults.length > 0 ? [section('faults', faults)] : []),
  ];
}

export function section(title: string, lines: readonly string[]): string {
  if (lines.length === 0) return `${title}: none`;
  const more = lines.length > MAX_LINES ? [`and ${lines.length - MAX_LINES} more`] : [];
  return [`${title}:`, ...[...lines.slice(0, MAX_LINES), ...more].map((line) => `  ${escaped(line)}`)].join(
    '\n',
  );
}

function blockedCommands({ members, clients }: Parts): string[] {
  const onKeys = clients.blockedClients.map(({ node, client, command, keys }) => {
    const names = keys.map((key) => key.slice(0, LONGEST_KEY)).slice(0, MAX_LINES);
    return `${command} ${names.join(' ')} on ${node.name}, from ${client.name || client.address}`;
  });
  const others = members.flatMap(({ name, state, isRunning, instance }) => {
    if (state === 'paused') return [`every command on ${name}, which is paused`];
    return [...(isRunning ? instance.node.sessions.values() : [])].flatMap((session) =>
      session.blocked === null || session.blocked.kind === 'keys'
        ? []
        : [`a command (${session.blocked.kind}) on ${name}, from ${session.name || session.address}`],
    );
  });
  return [...onKeys, ...others];
}
