/** Lists what clients may be waiting for at the nodes, to explain a timeout. */
import { escapeControlCharacters } from '../../../base/arguments.js';
import { remediesForFakedTicks } from '../../../server/io/faked-ticks.js';
import { fromByteString } from '../../../server/resp/byte-string.js';
import type { DeploymentClients } from '../clients/clients.js';
import type { Fault } from '../faults/fault.js';
import { type RemediesKit, speedUpAdviceFor } from '../time/remedies.js';

const MAX_LINES = 10;
const LONGEST_KEY = 80;
const MAX_ERRORS = 5;
/** Matches the commands that clients send in each handshake, and whose errors they ignore. */
const OPTIONAL_COMMAND = /^client (setinfo|maint_notifications)$/i;

interface KitSubset extends RemediesKit {
  readonly faults: { readonly active: readonly Fault[] };
  readonly clients: Pick<DeploymentClients, 'blockedClients' | 'counters' | 'latestOf'>;
}

/** The section of blocked commands, followed by the other sections and the remedies that apply. */
export function describeBlockedClients(kits: readonly KitSubset[]): [string, ...string[]] {
  const faults = kits.flatMap((kit) => kit.faults.active).map(({ description }) => description);
  const running = kits.filter(({ isStopped }) => !isStopped);
  const errors = running.flatMap(latestErrors);
  const stopped = running
    .flatMap(({ members }) => members)
    .filter(({ isRunning }) => !isRunning)
    .map(({ name }) => name);
  return [
    reportSection('blocked commands', running.flatMap(blockedCommands)),
    ...(faults.length > 0 ? [reportSection('faults', faults)] : []),
    ...(errors.length > 0 ? [reportSection('latest error replies', errors)] : []),
    ...running.flatMap(absenceOfClients),
    ...(stopped.length > 0 ? [reportSection('stopped nodes', stopped)] : []),
    ...speedUpAdviceFor(kits),
    ...remediesForFakedTicks(),
  ];
}

export function reportSection(title: string, lines: readonly string[]): string {
  if (lines.length === 0) return `${title}: none`;
  const more = lines.length > MAX_LINES ? [`and ${lines.length - MAX_LINES} more`] : [];
  return [
    `${title}:`,
    ...[...lines.slice(0, MAX_LINES), ...more].map((line) => `  ${escapeControlCharacters(line)}`),
  ].join('\n');
}

function blockedCommands({ members, clients }: KitSubset): string[] {
  const onKeys = clients.blockedClients.map(({ node, client, command, keys }) => {
    const names = keys.map((key) => key.slice(0, LONGEST_KEY)).slice(0, MAX_LINES);
    return `${command} ${names.join(' ')} on ${node.name}, from ${client.name || client.address}`;
  });
  const others = members.flatMap(({ name, state, isRunning, backendNode }) => {
    if (state === 'paused') return [`every command on ${name}, which is paused`];
    return [...(isRunning ? backendNode.node.sessions.values() : [])].flatMap((session) =>
      session.blocked === null || session.blocked.kind === 'keys'
        ? []
        : [`a command (${session.blocked.kind}) on ${name}, from ${session.name || session.address}`],
    );
  });
  return [...onKeys, ...others];
}

/** The last reply for each command and error code, oldest first, so that a retry loop takes one line. */
export function latestErrors({ members, clients }: KitSubset): string[] {
  const failed = members
    .flatMap((node) => clients.latestOf(node).map((command) => ({ ...command, node })))
    .filter(({ error, argv }) => error !== null && !OPTIONAL_COMMAND.test(`${argv[0]} ${argv[1]}`))
    .sort((one, other) => one.atMs - other.atMs);
  const lines = new Map<string, string>();
  for (const { argv, error, reply, node } of failed) {
    const command = fromByteString(argv[0]!).slice(0, LONGEST_KEY).toUpperCase();
    const kind = `${command} ${error}`;
    lines.delete(kind);
    lines.set(kind, `${command} on ${node.name}: ${fromByteString(reply!)}`);
  }
  return [...lines.values()].slice(-MAX_ERRORS);
}

function absenceOfClients({ members: [first], topology, clients: { counters } }: KitSubset): string[] {
  if (first === undefined || counters.commands() > 0) return [];
  const where = `the nodes at ${first.host}:${(topology.endpoint ?? first).port}`;
  const { opened, refused } = counters.connections;
  if (opened + refused > 0) return [`commands from ${opened + refused} connection(s) to ${where}: none`];
  return [`clients that connected${first.ports.isSecure ? ' with TLS' : ''} to ${where}: none`];
}
