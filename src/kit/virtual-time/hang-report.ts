/** Lists what code inside virtual time is waiting for. */
import { escaped } from '../../base/arguments.js';
import type { Kit } from '../testkit/kit.js';
import type { Application } from './application.js';
import type { PendingTimer } from './timers.js';

const MAX_LINES = 10;
const LONGEST_KEY = 80;
/** Frames of Node.js and of the hooks in this folder, which come before the one that set the timer. */
const INTERNAL_FRAME = /[( ]node:|<anonymous>\)?$|^at (\S+\.)?wrapped\b|runInAsyncScope/;

export function describePending(kits: readonly Kit[], application: Application): string {
  const { work, peers } = application.sockets.inspect(false);
  const real = [...application.work.pending, ...work].map(({ what }) => what);
  const outside =
    kits.flatMap(({ members }) => members).reduce((sum, node) => sum + node.connectionCount, 0) -
    application.connections.count;
  const faults = kits.flatMap((kit) => kit.faults.active).map(({ description }) => description);
  return [
    section('pending timers', application.timers.pending.map(describeTimer)),
    section(
      'blocked commands',
      kits.flatMap((kit) => (kit.isStopped ? [] : blockedCommands(kit))),
    ),
    section('real work', [...real, ...peers.map((peer) => `an open connection to ${peer}`)]),
    ...(faults.length > 0 ? [section('faults', faults)] : []),
    ...(outside > 0
      ? [`${outside} connection(s) to the nodes were opened outside. Their clients run in real time.`]
      : []),
  ].join('\n');
}

function section(title: string, lines: readonly string[]): string {
  if (lines.length === 0) return `${title}: none`;
  const more = lines.length > MAX_LINES ? [`and ${lines.length - MAX_LINES} more`] : [];
  return [`${title}:`, ...[...lines.slice(0, MAX_LINES), ...more].map((line) => `  ${escaped(line)}`)].join(
    '\n',
  );
}

/** Names the frame that set it, and the first one in the user's own code if that is another. */
function describeTimer({ remainingMs, delayMs, repeats, hasRef, stack }: PendingTimer): string {
  const frames = stack
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line.startsWith('at ') && !INTERNAL_FRAME.test(line));
  const [first = 'by Node.js'] = frames;
  const own = frames.find((frame) => !frame.includes('node_modules')) ?? first;
  const kind = `${repeats ? 'interval' : 'timeout'} of ${delayMs} ms${hasRef ? '' : ', unref'}`;
  return `in ${remainingMs} ms (${kind}), set ${first}${own === first ? '' : `, called ${own}`}`;
}

function blockedCommands({ members, clients }: Kit): string[] {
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
