/** What happened in one run. Generating, shrinking and reporting read this and never see a cluster. */
import type { ByteString } from '../../server/resp/byte-string.js';
import type { ReplyFrame } from '../../server/resp/reply-decoder.js';
import type { CommandId, PlannedFault, Schedule } from './schedule.js';

/** The names of the commands that can wait for data. */
export const BLOCKS = /^(?:B[LRZ]\w+|XREAD(?:GROUP)?)$/;

/** What the bytes of a command reveal. MULTI and EXEC stand for their whole transaction. */
export interface CommandFacts {
  /** In capitals, with its subcommand. */
  readonly name: string;
  /** Shortened and without secrets. */
  readonly text: string;
  /** The SHA1 of its script; empty without one. */
  readonly script: string;
  /** Its script begins with `#!`, so a node that is out of memory can refuse it as a whole. */
  readonly hasShebang?: boolean;
  /** Equal when the same command is sent again. */
  readonly fingerprint: string;
  /** Candidates for its id, most specific first. */
  readonly signatures: readonly string[];
  /** Or its Pub/Sub channel. */
  readonly keys: readonly ByteString[];
  readonly slot: number | null;
  readonly mayWrite: boolean;
  readonly usesScriptCache: boolean;
  /**
   * `queued`: between MULTI and EXEC. `pipelined-exec`: it arrived together with its MULTI.
   * `housekeeping`: client libraries send it on their own. `push`: no command, but a message or invalidation from the node.
   * `timer`: no command, but a timer of the application that fires.
   */
  readonly role: 'command' | 'queued' | 'pipelined-exec' | 'housekeeping' | 'push' | 'timer';
}

/** Relative to withFaults(). */
export type Phase = 'before' | 'during' | 'after';

/** What a node executed for a command: the command itself, or one inside its script or transaction. */
export interface Call {
  readonly name: string;
  readonly keys: readonly ByteString[];
  readonly isWrite: boolean;
  /** It is refused when the memory is full. */
  readonly mayGrow: boolean;
  /** It is an XREADGROUP with NOACK. */
  readonly isNoAck: boolean;
  readonly hasChanged: boolean;
}

/** It stands for the keys that a command such as KEYS or FLUSHDB uses, or for the channels of PSUBSCRIBE. */
export interface KeyPattern {
  readonly glob: ByteString;
  readonly writes: boolean;
  readonly isForChannels: boolean;
}

/** A key that was there, until its TTL ended or its node lost its data. */
export interface MissingKey {
  readonly key: ByteString;
  /** Shortened and without secrets. */
  readonly text: string;
  readonly reason: 'expired' | 'restart';
  /** The command reached it only through a pattern, or through the WATCH before it. */
  readonly isUnnamed?: true;
}

/** A command and its outcome. */
export interface Exchange extends CommandFacts {
  readonly phase: Phase;
  readonly connection: number;
  /** Such as `node 2`, which unlike a port is the same in every run. */
  readonly node: string;
  /** Its node, or the master of that node. */
  readonly shard: string;
  readonly isOnReplica: boolean;
  readonly isOnSentinel: boolean;
  /** Sentinels monitor the nodes. */
  readonly isInGroup: boolean;
  /** Its node has been replaced as primary, but no Sentinel has reconfigured it yet. */
  isOnOldPrimary: boolean;
  /** The master of its shard has a running replica. */
  readonly hasReplica: boolean;
  /** The client sent nothing now: this is a push, a timer, or a blocked command or subscription from before withFaults(). */
  readonly isPassive: boolean;
  /** The command whose reply it followed at once. */
  readonly follows: Exchange | null;
  readonly arrivedAtMs: number;
  /** How many commands and timers had run when it was sent or set, and when it ended. Infinite: it never did. */
  readonly startStep: number;
  endStep: number;
  /** Further commands had arrived behind it. */
  readonly isPipelined: boolean;
  /** Null: no fault can target it. */
  id: CommandId | null;
  /** Finds it in an experiment: its id, or how far it ran behind a command with one. Null outside of withFaults(). */
  place: string | null;
  /** Shortened. Null: the node has not answered. */
  reply: string | null;
  /** The whole reply to a command that may write. */
  frame: ReplyFrame | null;
  /** The node answered before withFaults() settled. */
  isAnsweredInside: boolean;
  /** A fault delayed its reply. */
  isLate: boolean;
  /** The action threw before its late reply arrived. */
  isAbandoned: boolean;
  /** `file:line` of the call that sent it. Only a run that locates commands sets it. */
  source: string | null;
  /** A hash of all the calls that led to it. It is set together with `source`. */
  site: string | null;
  /** The first word of an error reply. */
  errorCode: string | null;
  /** It is an EXEC, and one of its replies is NOSCRIPT. */
  hasMissedScript: boolean;
  /** The database in which it began. Null: it has not run. */
  database: number | null;
  wrote: boolean;
  lost: 'request' | 'reply' | null;
  /** Its reply was lost with a node that died at a later command of its pipeline. */
  isUnsent?: true;
  readonly calls: Call[];
  /** The keys and channels that its calls have used, and those that an EXEC has watched, other than `keys`. */
  readonly derivedKeys: Set<ByteString>;
  readonly patterns: KeyPattern[];
  /** For each key with a TTL that it used, how a fault can make that key expire. */
  readonly expirable: Pick<PlannedFault, 'nthKey' | 'earliest'>[];
  /** The keys that it was the first to find gone. */
  readonly missing: MissingKey[];
}

/** What the rules about repeats need to know of a command that ran. */
export type Executed = Pick<Exchange, 'name' | 'text' | 'keys' | 'reply' | 'errorCode' | 'calls'>;

/** One connection of a client. Positions count the entries of the run that came before. */
export interface ConnectionLife {
  readonly number: number;
  readonly isOnSentinel: boolean;
  readonly isFromSetup: boolean;
  readonly openedAt: number;
  /** `node`: also by a fault. `at` leaves out the notes just before `noticedAt`. Null: it was open when the scenario ended. */
  closed: { readonly at: number; readonly noticedAt: number; readonly by: 'client' | 'node' } | null;
  /** The blocking command or the subscription in which it waited when it closed. */
  waitedIn: Exchange | null;
  /** A fault made it carry no more data. `used`: the client went on sending. */
  silence: 'idle' | 'used' | null;
  /** The database of its last SELECT. Null: it has sent none. */
  readonly selected: number | null;
}

/** What a fault did to the cluster. */
export interface Note {
  readonly note: string;
  readonly node: string;
}

export interface TriggeredFault {
  readonly fault: PlannedFault;
  readonly exchange: Exchange;
  /** The commands that ran while it waited: all for a `slow-task` or a later crash, and the conflicting ones for a `reorder`. */
  readonly overtakers: Exchange[];
  /** If it has held its command back: the last entry of the run at that moment, or null if there was none. */
  heldAfter?: Exchange | Note | null;
  /** For a `key-expiry`: how many keys have expired. */
  expired?: number;
  /** For an `out-of-memory`: the node has refused a write, whether or not the reply says so. */
  hasRefused?: boolean;
}

export interface RunFailure {
  /** `action`: the function given to withFaults() threw. `scenario`: other code of the scenario did. */
  readonly source: 'action' | 'scenario' | 'cleanup' | 'hang' | 'unhandledRejection' | 'uncaughtException';
  readonly error: unknown;
  /** For a hang: the virtual time that the scenario needs to finish. Infinite: it never does. Undefined: unknown. */
  readonly needsMs?: number;
  /** For a hang in virtual time: real time ran out first, because something held the clock back. */
  readonly hasHeldClock?: true;
}

export interface Run {
  /** Repeats this run: it has the order that was observed, and only the faults that triggered. */
  readonly schedule: Schedule;
  readonly entries: readonly (Exchange | Note)[];
  readonly triggered: readonly TriggeredFault[];
  readonly connections: readonly ConnectionLife[];
  /** The keys that expired and were then written again, and have no TTL in the end. */
  readonly keysWithoutTtl: ReadonlySet<ByteString>;
  /** The scenario went on for long enough after its faults for any client to reconnect. */
  readonly hadTimeToReconnect: boolean;
  readonly failure: RunFailure | null;
  /** A client that lives across runs had not connected when the scenario began. */
  readonly lacksClients: boolean;
  /** Describes a function passed to defer() that did not end after the failure. */
  readonly stuckCleanup: string | null;
  /** The run without faults. Null in a replay. */
  readonly baseline: Run | null;
  /** Why a fault could not be carried out. Such a run says nothing about the scenario. */
  readonly obstacle: string | null;
  /** In an experiment: its difference was removed as planned. */
  readonly hasRemoved: boolean;
  /** Commands that look alike arrived together, so the same schedule can run their clients in another order. */
  readonly isAmbiguous: boolean;
  /** Because the run was serial, a command ran before an older one. */
  readonly leftArrivalOrder: boolean;
  /** A client used CLIENT REPLY, so no fault could hit its later commands. */
  readonly hasUnseenCommands: boolean;
  /** It ran out of real time, but passed in this much virtual time. */
  readonly recoveredAfterMs?: number;
  readonly durationMs: number;
}

export function isExchange(entry: Exchange | Note): entry is Exchange {
  return !('note' in entry);
}

/** The command that a fault hit. A transaction is named by its EXEC, which has the text of all its commands. */
export function subjectOf({ entries }: Run, exchange: Exchange): Exchange {
  if (exchange.name !== 'MULTI') return exchange;
  const later = entries.slice(entries.indexOf(exchange)).filter(isExchange);
  return (
    later.find(({ name, connection }) => name === 'EXEC' && connection === exchange.connection) ?? exchange
  );
}

/** A database other than 0 that was selected on a connection which closed before this one opened. */
export function databaseLostBefore(lives: readonly ConnectionLife[], connection: number): number | undefined {
  const openedAt = lives.find(({ number }) => number === connection)?.openedAt ?? -1;
  const lost = lives.findLast(
    ({ number, selected, closed }) =>
      number < connection && selected && closed !== null && closed.at <= openedAt,
  );
  return lost?.selected ?? undefined;
}

/** It is an EXEC that ran nothing, because a watched key had changed. */
export function isAborted({ name, reply }: Exchange): boolean {
  return name === 'EXEC' && reply === 'nil';
}

/** Commands with the same name and key. */
export function signatureOf({ id, signatures }: Exchange): string {
  return id?.signature ?? (signatures[0] as string);
}

/** Its first key, with `#` for each word that has a digit. */
export function keyPatternOf({ keys: [key = ''] }: Pick<CommandFacts, 'keys'>): ByteString {
  return key.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '#' : word));
}

export function sharesKey(one: CommandFacts, other: CommandFacts): boolean {
  if (one.keys.length <= 1) return other.keys.includes(one.keys[0] as ByteString);
  const keys = new Set(one.keys);
  return other.keys.some((key) => keys.has(key));
}

/** A transaction counts once, at its EXEC. */
export function mayOvertake(held: Exchange, other: Exchange): boolean {
  return (
    other.id !== null && !other.isPassive && other.name !== 'MULTI' && other.connection !== held.connection
  );
}

/** Their order can matter, because of a key that both name. */
export function conflicts(held: Exchange, other: Exchange): boolean {
  return mayOvertake(held, other) && (held.mayWrite || other.mayWrite) && sharesKey(held, other);
}

/** Whether it counts for the wait of a command that is held back. @param signature as in `wait` of the fault. */
export function isAwaitedBy(held: Exchange, other: Exchange, signature: string | undefined): boolean {
  if (signature === undefined) return conflicts(held, other);
  return mayOvertake(held, other) && other.signatures.includes(signature);
}
