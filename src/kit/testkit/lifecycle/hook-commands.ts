/**
 * The write commands of a suite hook that has run on a test's data, which a rollback runs again on the saved data.
 * The replication stream would not do: it lacks a DEL of a key that the test had already deleted.
 */
import type { QueuedCommand, Session } from '../../../server/commands/session.js';
import { slotOfCommand } from '../../../server/node/execution/slot-of-command.js';
import { createScriptSession } from '../../../server/node/scripts/script-session.js';
import type { Core } from '../core.js';
import type { TestNode } from '../nodes/test-node.js';

/** These change what a rollback restores, but lack the flag `write`. */
const OTHER_CHANGES = /^(eval|evalsha|fcall|script\|(load|flush)|config\|set|acl\|(setuser|deluser))$/;
/** These move keys between nodes, and a rollback puts each key at the original owner of its slot. */
const MOVES = /^(migrate|restore-asking)$/;

export interface HookCommand extends QueuedCommand {
  readonly node: TestNode;
  readonly wasOnMaster: boolean;
  readonly dbIndex: number;
}

/** Call it right after the command has run. @returns null for a command that must not run again. */
export function hookCommandOf(node: TestNode, session: Session, call: QueuedCommand): HookCommand | null {
  const { fullName, isWrite } = call.command;
  if (isWrite ? MOVES.test(fullName) : !OTHER_CHANGES.test(fullName)) return null;
  // A blocked command runs once more if it gets data. The client with id 0 is restore(), which also writes directly.
  if (session.blocked?.kind === 'keys' || session.id === 0) return null;
  const place = { node, wasOnMaster: node.role === 'master', dbIndex: session.dbIndex };
  if (fullName !== 'evalsha') return { ...place, ...call };
  // The saved state lacks a script that a test has loaded.
  const { scripting, commands } = node.process.node;
  const [source, command] = [scripting?.sourceOf(call.argv[1] ?? ''), commands.original.get('eval')];
  if (source == null || command === undefined) return null;
  return { ...place, command, argv: ['EVAL', source, ...call.argv.slice(2)] };
}

/** Ignores error replies. Call it within an input of the pump, while the nodes hold their clients. */
export function runAgain(kit: Core, commands: readonly HookCommand[]): void {
  const nodes = kit.members.map(({ process }) => process.node);
  for (const recorded of commands) {
    // Subscribers have had these events already. CONFIG SET can turn them on again.
    for (const { keyspaceEvents } of nodes) keyspaceEvents.configure('');
    const process = targetOf(kit, recorded)?.process;
    process?.deliver(() => {
      // Such a client never blocks, and without a user it has all permissions.
      const session = createScriptSession(process.node.clients);
      session.user = null;
      session.dbIndex = recorded.dbIndex;
      process.node.executor.execute(session, recorded.command, recorded.argv);
    });
    kit.pump.clock.runDue();
  }
  for (const { keyspaceEvents, config } of nodes)
    keyspaceEvents.configure(config.values['notify-keyspace-events']);
}

/** The rollback has undone the test's failovers and migrations, so another node may now have that slot or role. */
function targetOf(kit: Core, { node, wasOnMaster, command, argv }: HookCommand): TestNode | undefined {
  const slot = slotOfCommand(command, argv);
  if (slot !== null || (wasOnMaster && kit.topology.primary !== undefined))
    return wasOnMaster ? kit.nodes.nodeForSlot(slot ?? 0) : undefined;
  if (!kit.members.includes(node)) return undefined;
  if (wasOnMaster) return node.master ?? node;
  return node.role === 'master' ? node.replicas[0] : node;
}
