/**
 * The types of a run's trace: its commands, replies, connections and faults. Schedule generation, shrinking
 * and reports read only the trace, never a cluster.
 */
import type { ByteString } from '../server/resp/byte-string.js';
import type { ReplyFrame } from '../server/resp/reply-decoder.js';
import type { CommandId, FaultSchedule, PlannedFault } from './schedule.js';

/** The names of the commands that can wait for data. */
export const BLOCKING_COMMANDS = /^(?:B[LRZ]\w+|XREAD(?:GROUP)?)$/;

/** The facts that follow from a command's arguments. For MULTI and EXEC they cover the whole transaction. */
export interface CommandFacts {
  /** The command's name in capitals, with its subcommand. */
  readonly name: string;
  /** The command with its arguments for reports, shortened and without secrets. */
  readonly text: string;
  /** The SHA1 of the command's script; empty without one. */
  readonly script: string;
  /** The command's script begins with `#!`, so a node that is out of memory can refuse it as a whole. */
  readonly hasShebang?: boolean;
  /** A value that is equal for commands with the same arguments, and so identifies a retry. */
  readonly fingerprint: string;
  /** Hashes that can identify the command across runs, the most specific first. */
  readonly signatures: readonly string[];
  /** The command's keys, or its Pub/Sub channel. */
  readonly keys: readonly ByteString[];
  readonly slot: number | null;
  readonly mayWrite: boolean;
  readonly usesScriptCache: boolean;
  /**
   * The kind of entry, if it is not an ordinary `command`:
   * - `queued`: a command between MULTI and EXEC.
   * - `pipelined-exec`: an EXEC that arrived together with its MULTI.
   * - `housekeeping`: a command that client libraries send on their own.
   * - `push`: a message or invalidation from the node.
   * - `timer`: a timer of the application that fires.
   */
  readonly role: 'command' | 'queued' | 'pipelined-exec' | 'housekeeping' | 'push' | 'timer';
}

/** When a command was sent, relative to withFaults(). */
export type ScenarioPhase = 'before' | 'during' | 'after';

/** What a node executed for a command: the command itself, or one inside its script or transaction. */
export interface ExecutedCall {
  readonly name: string;
  readonly keys: readonly ByteString[];
  readonly isWrite: boolean;
  /** Whether the call can use more memory, so that a node at `maxmemory` refuses it. */
  readonly mayGrow: boolean;
  /** Whether the call is an XREADGROUP with NOACK. */
  readonly isNoAck: boolean;
  readonly hasChanged: boolean;
}

/**
 * A glob pattern for the keys that a command such as KEYS or FLUSHDB uses, or for the channels of PSUBSCRIBE.
 */
export interface KeyGlob {
  readonly glob: ByteString;
  readonly writes: boolean;
  readonly isForChannels: boolean;
}

/** A key that was there, until its TTL ended or its node lost its data. */
export interface MissingKey {
  readonly key: ByteString;
  /** The key's name for reports, shortened and without secrets. */
  readonly text: string;
  readonly reason: 'expired' | 'restart';
  /** The command used the key only through a pattern, or through the WATCH before it. */
  readonly isUnnamed?: true;
}

/** A command and its outcome. */
export interface TracedCommand extends CommandFacts {
  readonly phase: ScenarioPhase;
  readonly connection: number;
  /** The node's label, such as `node 2`, which unlike a port is the same in every run. */
  readonly node: string;
  /** The label of the master of the command's shard. */
  readonly shard: string;
  readonly isOnReplica: boolean;
  readonly isOnSentinel: boolean;
  /** Whether the node belongs to a Sentinel group. */
  readonly isInGroup: boolean;
  /** The command's node has been replaced as primary, but no Sentinel has reconfigured it yet. */
  isOnOldPrimary: boolean;
  /** The master of the command's shard has a running replica. */
  readonly hasReplica: boolean;
  /**
   * Whether the entry has no new request: it is a push, a timer, or a blocked command or subscription from
   * before withFaults().
   */
  readonly isPassive: boolean;
  /** The command whose reply came right before this one was sent, so the client probably awaited it. */
  readonly follows: TracedCommand | null;
  readonly arrivedAtMs: number;
  /**
   * How many commands and timers had run when this one was sent or set. `endStep` is the same count at its
   * end, or Infinity if it never ended.
   */
  readonly startStep: number;
  endStep: number;
  /** Whether further commands had already arrived behind this one on its connection. */
  readonly isPipelined: boolean;
  /** Identifies the command across runs. Null if no fault can target it. */
  id: CommandId | null;
  /**
   * The string that identifies this command in a rerun that tests a suspected cause. It is the command's `id`
   * as text. Without an id it is, for example, `<id>+2`: the second command after `<id>` on the same
   * connection. Null outside of withFaults().
   */
  place: string | null;
  /** The reply as shortened text. Null if the node has not answered. */
  reply: string | null;
  /** The whole reply to a command that may write. */
  frame: ReplyFrame | null;
  /** The node answered before withFaults() settled. */
  isAnsweredDuringFaults: boolean;
  /** Whether a fault delayed the reply. */
  isLate: boolean;
  /** Whether the function given to withFaults() threw before the delayed reply arrived. */
  isAbandoned: boolean;
  /** The `file:line` of the call that sent the command. Only a run with `locatesCommands` sets it. */
  source: string | null;
  /** A hash of the call stack that sent the command. It is set together with `source`. */
  site: string | null;
  /** The first word of an error reply. */
  errorCode: string | null;
  /** Whether the command is an EXEC with NOSCRIPT among its replies. */
  hasMissedScript: boolean;
  /** The database that was selected when the command began. Null if it has not run. */
  database: number | null;
  wrote: boolean;
  lost: 'request' | 'reply' | null;
  /** The reply was never sent, because the node died at a later command of the same pipeline. */
  isUnsent?: true;
  readonly calls: ExecutedCall[];
  /**
   * The keys and channels that the command used besides `keys`, as in a script, or that an EXEC has watched.
   */
  readonly derivedKeys: Set<ByteString>;
  readonly patterns: KeyGlob[];
  /** For each key with a TTL that the command used, how a fault can make that key expire. */
  readonly expirable: Pick<PlannedFault, 'nthKey' | 'earliest'>[];
  /** The expired or lost keys that this command was the first to miss. */
  readonly missing: MissingKey[];
}

/** The fields of an executed command that are needed to judge whether its retry did harm. */
export type CommandOutcome = Pick<TracedCommand, 'name' | 'text' | 'keys' | 'reply' | 'errorCode' | 'calls'>;

/**
 * The lifetime of a client connection. `openedAt` and the times in `closed` are indexes into `RunTrace.entries`.
 */
export interface TracedConnection {
  readonly number: number;
  readonly isOnSentinel: boolean;
  readonly isFromSetup: boolean;
  readonly openedAt: number;
  /**
   * When the connection closed, and which side closed it; a fault counts as `node`. `noticedAt` is the
   * position in the trace at which the close was seen, and `at` lies before any notes that directly precede
   * it. Null if the connection was open when the scenario ended.
   */
  closed: { readonly at: number; readonly noticedAt: number; readonly by: 'client' | 'node' } | null;
  /** The blocking command or the subscription in which the connection waited when it closed. */
  waitedIn: TracedCommand | null;
  /**
   * Set if a fault made the connection drop all data: `used` if the client went on sending, otherwise `idle`.
   */
  silence: 'idle' | 'used' | null;
  /** The database of the connection's last SELECT. Null if it has sent none. */
  readonly selected: number | null;
}

/** What a fault did to the cluster. */
export interface FaultNote {
  readonly note: string;
  readonly node: string;
}

export interface TriggeredFault {
  readonly fault: PlannedFault;
  readonly tracedCommand: TracedCommand;
  /**
   * The commands that ran during the fault's delay: all of them for a `slow-task` or a delayed crash, and the
   * conflicting ones for a `reorder`.
   */
  readonly overtakers: TracedCommand[];
  /**
   * The last entry of the trace at the moment when the fault began to delay its command. Null if the trace
   * was empty then, and undefined if the fault delayed no command.
   */
  heldAfter?: TracedCommand | FaultNote | null;
  /** For a `key-expiry`: how many keys have expired. */
  expired?: number;
  /** For an `out-of-memory`: the node has refused a write, whether or not the reply says so. */
  hasRefused?: boolean;
}

export interface RunFailure {
  /**
   * Where the failure came from. `action`: the function given to withFaults() threw. `scenario`: other code
   * of the scenario did.
   */
  readonly source: 'action' | 'scenario' | 'cleanup' | 'hang' | 'unhandledRejection' | 'uncaughtException';
  readonly error: unknown;
  /** For a hang: the virtual time that the scenario needs to finish. Infinite: it never does. Undefined: unknown. */
  readonly needsMs?: number;
  /**
   * Set if a run in virtual time hit its real-time limit before its virtual timeout, because something kept
   * the virtual clock from advancing.
   */
  readonly hasHeldClock?: true;
  /** Set if an `--exec` program failed between `explore:start` and `explore:stop`. */
  readonly hasExitedEarly?: true;
}

export interface RunTrace {
  /**
   * The schedule that repeats this run: it has the order that was observed, and only the faults that
   * triggered.
   */
  readonly schedule: FaultSchedule;
  readonly entries: readonly (TracedCommand | FaultNote)[];
  readonly triggered: readonly TriggeredFault[];
  readonly connections: readonly TracedConnection[];
  /** The keys that expired and were then written again, and have no TTL in the end. */
  readonly keysWithoutTtl: ReadonlySet<ByteString>;
  /** Whether the scenario went on for long enough after its faults for any client to reconnect. */
  readonly hadTimeToReconnect: boolean;
  readonly failure: RunFailure | null;
  /** A client that lives across runs had not connected when the scenario began. */
  readonly lacksClients: boolean;
  /** Describes a function passed to defer() that did not end after the failure. */
  readonly stuckCleanup: string | null;
  /** The run without faults. Null in a replay. */
  readonly baseline: RunTrace | null;
  /** Why a fault could not be carried out. Such a run says nothing about the scenario. */
  readonly obstacle: string | null;
  /** For a rerun that tests a suspected cause of a failure: whether that cause was removed as planned. */
  readonly hasRemoved: boolean;
  /**
   * Whether identical commands arrived together, so the same schedule can run their clients in another order.
   */
  readonly isAmbiguous: boolean;
  /** Whether running the clients serially made a command execute before one that had arrived earlier. */
  readonly leftArrivalOrder: boolean;
  /** A client used CLIENT REPLY, so no fault could hit its later commands. */
  readonly hasUnseenCommands: boolean;
  /** The virtual time in which the scenario passed when it was repeated after a timeout in real time. */
  readonly recoveredAfterMs?: number;
  readonly durationMs: number;
}

export function isTracedCommand(entry: TracedCommand | FaultNote): entry is TracedCommand {
  return !('note' in entry);
}

/** The command that a fault hit. A transaction is named by its EXEC, which has the text of all its commands. */
export function commandHitByFault({ entries }: RunTrace, tracedCommand: TracedCommand): TracedCommand {
  if (tracedCommand.name !== 'MULTI') return tracedCommand;
  const later = entries.slice(entries.indexOf(tracedCommand)).filter(isTracedCommand);
  return (
    later.find(({ name, connection }) => name === 'EXEC' && connection === tracedCommand.connection) ??
    tracedCommand
  );
}

/** A database other than 0 that was selected on a connection which closed before this one opened. */
export function databaseLostBefore(
  tracedConnections: readonly TracedConnection[],
  connection: number,
): number | undefined {
  const openedAt = tracedConnections.find(({ number }) => number === connection)?.openedAt ?? -1;
  const lost = tracedConnections.findLast(
    ({ number, selected, closed }) =>
      number < connection && selected && closed !== null && closed.at <= openedAt,
  );
  return lost?.selected ?? undefined;
}

/** Whether the command is an EXEC that ran nothing, because a watched key had changed. */
export function isAbortedExec({ name, reply }: TracedCommand): boolean {
  return name === 'EXEC' && reply === 'nil';
}

/** A hash that is equal for commands with the same name and key. */
export function commandSignatureOf({ id, signatures }: TracedCommand): string {
  return id?.signature ?? (signatures[0] as string);
}

/** The command's first key, with `#` for each word that has a digit. */
export function keyPatternOf({ keys: [key = ''] }: Pick<CommandFacts, 'keys'>): ByteString {
  return key.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '#' : word));
}

export function sharesKey(one: CommandFacts, other: CommandFacts): boolean {
  if (one.keys.length <= 1) return other.keys.includes(one.keys[0] as ByteString);
  const keys = new Set(one.keys);
  return other.keys.some((key) => keys.has(key));
}

/** Whether `other` can run ahead of the delayed command `held`. A transaction counts once, at its EXEC. */
export function mayOvertake(held: TracedCommand, other: TracedCommand): boolean {
  return (
    other.id !== null && !other.isPassive && other.name !== 'MULTI' && other.connection !== held.connection
  );
}

/** Whether the order of two commands can matter: they name the same key, and at least one may write. */
export function commandsConflict(held: TracedCommand, other: TracedCommand): boolean {
  return mayOvertake(held, other) && (held.mayWrite || other.mayWrite) && sharesKey(held, other);
}

/**
 * Whether `other` is one of the commands that the delayed command `held` waits for.
 * @param signature the fault's `wait.signature`.
 */
export function isAwaitedBy(
  held: TracedCommand,
  other: TracedCommand,
  signature: string | undefined,
): boolean {
  if (signature === undefined) return commandsConflict(held, other);
  return mayOvertake(held, other) && other.signatures.includes(signature);
}
