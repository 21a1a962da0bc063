/**
 * Records and repeats the write commands of a suite hook, such as `afterAll`. The hook runs on the data that
 * the last test has left, so `betweenTests: 'rollback'` runs its commands again on the saved data. Recording
 * the replication stream would miss a DEL of a key that the test had already deleted.
 */
import type { QueuedCommand, Session } from '../../../server/commands/session.js';
import { slotOfCommand } from '../../../server/node/execution/slot-of-command.js';
import { createScriptSession } from '../../../server/node/scripts/script-session.js';
import { MapReply, NO_REPLY, type Reply } from '../../../server/resp/reply.js';
import type { ExecutedCommand } from '../clients/interceptor.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';

/** Matches the commands that change what a rollback restores, but lack the flag `write`. */
const OTHER_CHANGES = /^(eval|evalsha|fcall|script\|(load|flush)|config\|set|acl\|(setuser|deluser))$/;
/**
 * Matches the commands that move keys between nodes. They are not repeated, because a rollback puts each key
 * at the original owner of its slot.
 */
const MOVES = /^(migrate|restore-asking)$/;
/** Matches the commands that hand a job to a worker, and keep it until the worker acknowledges it. */
const CLAIMS = /^(b?lmove|b?rpoplpush|xreadgroup)$/;
const SCRIPTS = /^(eval|fcall)$/;

export interface HookCommand extends QueuedCommand {
  readonly node: TestNode;
  readonly wasOnMaster: boolean;
  readonly dbIndex: number;
  /** The reply that the client has received. */
  readonly reply?: Reply;
  /**
   * Set only if the command is a job queue's periodic poll for due jobs, and found none. All repetitions of
   * one poll have the same id.
   */
  readonly pollId?: string;
}

/** Returns the next commands to run on the saved data, once the earlier steps have run there. */
export type HookReplayStep = () => readonly HookCommand[];

/**
 * Records a hook's command, so that a rollback can repeat it. Call it right after the command has run.
 * @returns null for a command that must not run again.
 */
export function hookCommandOf(node: TestNode, session: Session, call: ExecutedCommand): HookCommand | null {
  const { fullName, isWrite } = call.command;
  if (isWrite ? MOVES.test(fullName) : !OTHER_CHANGES.test(fullName)) return null;
  // Skip a command that has blocked: it runs again, and is recorded then, if it gets data. Also skip the
  // commands of restore() (client id 0), which makes part of its changes without commands.
  if (session.blocked?.kind === 'keys' || session.id === 0) return null;
  const place = { node, wasOnMaster: node.role === 'master', dbIndex: session.dbIndex };
  if (fullName !== 'evalsha') return { ...place, ...call };
  // EVALSHA is recorded as EVAL, because the saved state lacks the scripts that a test has loaded.
  const { scripting, commands } = node.process.node;
  const [source, command] = [scripting?.sourceOf(call.argv[1] ?? ''), commands.original.get('eval')];
  if (source == null || command === undefined) return null;
  return { ...place, ...call, command, argv: ['EVAL', source, ...call.argv.slice(2)] };
}

/**
 * Runs a hook's recorded command on the data saved for a rollback, and ignores an error reply. Call it inside
 * `clockController.input()`, while the nodes hold back their clients' commands.
 * @returns `taken` if this run took a job from a queue that the original run did not, so no client has
 * received it. `locked` if it also created a key with a TTL, as a queue library does to lock a job.
 */
export function replayHookCommand(kit: DeploymentState, recorded: HookCommand): 'taken' | 'locked' | null {
  const nodes = kit.members.map(({ process }) => process.node);
  const process = replayTargetOf(kit, recorded)?.process;
  let job: 'taken' | 'locked' | null = null;
  // Pub/Sub is muted, because subscribers got the messages and keyspace events when the command first ran.
  for (const { pubSub } of nodes) pubSub.isMuted = true;
  process?.deliver(() => {
    const { clients, executor, keyspace } = process.node;
    // A script's client never blocks, and without a user it has all permissions.
    const session = createScriptSession(clients);
    session.user = null;
    session.dbIndex = recorded.dbIndex;
    const { added, dirty } = keyspace;
    const { expiringCount } = keyspace.database(recorded.dbIndex);
    const reply = executor.execute(session, recorded.command, recorded.argv);
    const { fullName } = recorded.command;
    // Guess whether the command has taken a job from a queue. A script that does so creates a key (a lock or
    // a list of active jobs), and returns the job's fields as an array.
    const isClaim = SCRIPTS.test(fullName)
      ? keyspace.added !== added && Array.isArray(reply)
      : CLAIMS.test(fullName) && keyspace.dirty !== dirty;
    if (!isClaim || recorded.reply === NO_REPLY || ['', textOf(recorded.reply)].includes(textOf(reply)))
      return;
    job = keyspace.database(recorded.dbIndex).expiringCount > expiringCount ? 'locked' : 'taken';
  });
  kit.clockController.clock.runDue();
  for (const { pubSub } of nodes) pubSub.isMuted = false;
  return job;
}

/** Joins the strings of a reply. Its numbers are left out, because counts and delays differ harmlessly. */
function textOf(reply: Reply | undefined): string {
  if (reply instanceof MapReply) return reply.flat.map(textOf).join('');
  if (Array.isArray(reply)) return reply.map(textOf).join('');
  return typeof reply === 'string' ? reply : '';
}

/**
 * Chooses the node on which to repeat a command. The rollback has undone the test's failovers and migrations,
 * so another node may now have the command's slot or role.
 */
export function replayTargetOf(
  kit: DeploymentState,
  { node, wasOnMaster, command, argv }: HookCommand,
): TestNode | undefined {
  const slot = slotOfCommand(command, argv);
  if (slot !== null || (wasOnMaster && kit.topology.primary !== undefined))
    return wasOnMaster ? kit.nodes.nodeForSlot(slot ?? 0) : undefined;
  if (!kit.members.includes(node)) return undefined;
  if (wasOnMaster) return node.master ?? node;
  return node.role === 'master' ? node.replicas[0] : node;
}
