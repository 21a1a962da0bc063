/** redis.call() and redis.pcall(): the checks before a script's command runs (scriptCall in script.c). */

import { hashSlotOfBytes } from '../../../../fixtures/key-slot.js';
import { routeRequest, servesLocally } from '../../cluster/slots/routing.js';
import { noPermissionTextInScript } from '../../commands/acl/denial-texts.js';
import { denialOf } from '../../commands/acl/permission.js';
import { logDenial } from '../../commands/acl/refusals.js';
import type { CommandContext, NodeContext } from '../../commands/context.js';
import { slotOfFixedKeys } from '../../commands/fixed-keys.js';
import type { KnownCommand } from '../../commands/known-command.js';
import { mustObeyClient, type QueuedCommand, type Transaction } from '../../commands/session.js';
import { declarationOf } from '../../commands/table.js';
import { allOf, inValkey, perRelease, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import {
  ARGUMENT_TOO_LONG,
  NO_REPLICAS,
  OUT_OF_MEMORY,
  READONLY_REPLICA,
  unknownSubcommand,
} from '../../resp/errors/index.js';
import { withValkeyWording } from '../../resp/errors/valkey-wording.js';
import { LongBytes } from '../../resp/long-bytes.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import {
  type CallRefusal,
  LOG_LEVELS,
  type LogLevel,
  ReplicationFlag,
  type ScriptRun,
} from '../../scripting/script-run.js';
import type { ClientSession } from '../clients/client-session.js';
import type { CommandInterceptor } from '../clients/command-interceptor.js';
import type { Executor } from '../execution/execution.js';
import type { PropagationTarget } from '../execution/propagation.js';
import { routedKeysOf } from '../execution/routed-keys.js';
import { slotOfQueue } from '../execution/slot-of-command.js';
import type { ScriptingHost } from '../node-host.js';

const reportsReasons = allOf(since({ redis: '7.4.0', valkey: '8.0.0' }), until({ valkey: '9.1.0' }));

/** The real time after which a script yields to the event loop, if it may. */
const TURN_MS = 20;
/** A script that cannot yield blocks the whole process, so it is aborted after this much real time. */
const STUCK_MS = 10_000;

export interface ScriptCallHost {
  readonly context: NodeContext;
  readonly executor: Executor;
  readonly interceptor: CommandInterceptor | null;
  onErrorReply(session: ClientSession, error: ErrorReply): void;
  onUnknownCommand(argv: readonly ByteString[]): void;
}

/** What a script may do, decided before it begins. */
export interface ScriptPermissions {
  readonly readOnly: boolean;
  readonly crossSlot: boolean;
  /** Whether the script lacks the flag no-cluster. */
  readonly inCluster: boolean;
  /** Whether the script may write when out of memory. */
  readonly outOfMemory: boolean;
  /** Whether `noscript` commands are allowed (DEBUG SET-DISABLE-DENY-SCRIPTS). */
  readonly everyCommand: boolean;
}

const EXEC: readonly ByteString[] = ['EXEC'];

/** An ACL denial is counted as NOPERM, although the script gets ERR. */
const countsDenials = since({ valkey: '9.1.0' });

const namesSubcommands = since({ valkey: '9.1.0' });

/** The cluster checks come before those that forbid writes. */
const asksClusterFirst = since({ valkey: '9.1' });
const nonLocalKeyInScript = perRelease(
  'Script attempted to access a non local key in a cluster node',
  [asksClusterFirst, 'Attempted to access a non local key in a cluster node'],
  [until('7.0'), 'Lua script attempted to access a non local key in a cluster node'],
);
const clusterDownInScript = perRelease(
  'Script attempted to execute a command while the cluster is down',
  [asksClusterFirst, "Can not execute a command '%s' while the cluster is down"],
  [until('7.0'), 'Lua script attempted to execute a command while the cluster is down'],
);
const clusterReadOnlyInScript = perRelease(
  'Script attempted to execute a write command while the cluster is down and readonly',
  [asksClusterFirst, "Can not execute a write command '%s' while the cluster is down and readonly"],
  [until('7.0'), 'Lua script attempted to execute a write command while the cluster is down and readonly'],
);
const unknownInScript = perRelease(
  'Unknown Redis command called from script',
  [inValkey, 'Unknown command called from script'],
  [until('7.0'), 'Unknown Redis command called from Lua script'],
);
const wrongArityInScript = perRelease(
  'Wrong number of args calling Redis command from script',
  [inValkey, 'Wrong number of args calling command from script'],
  [until('7.0'), 'Wrong number of args calling Redis command From Lua script'],
);
const forbiddenInScript = perRelease(
  'This Redis command is not allowed from script',
  [since({ valkey: '9.0.0' }), 'This Valkey command is not allowed from script'],
  [until('7.0'), 'This Redis command is not allowed from scripts'],
);

/** The propagation targets, indexed by the flags of redis.set_repl(). */
const TARGETS: readonly (PropagationTarget | null)[] = [null, 'aof', 'replicas', 'all'];

export class RunningScript implements ScriptRun {
  replicationFlags: number = ReplicationFlag.all;
  isKilled = false;
  /** Whether the script has called a write command, which makes it unkillable. */
  hasWritten = false;
  /** Whether the script has raised an error to its caller. */
  hasFailed = false;
  /** How many errors in the script's reply were already counted. */
  countedErrors = 0;
  /** How often the script has called TIME. */
  timeReads = 0;
  readonly kind: 'eval' | 'function';
  readonly caller: CommandContext;
  readonly session: ClientSession;
  /** Whether the script may yield, which requires that its caller can block. */
  mayYield = false;
  turnEndsAtMs = 0;
  readonly #host: ScriptCallHost;
  readonly #lua: ScriptingHost;
  readonly #startedAtMs: number;
  readonly #rights: ScriptPermissions;
  /** The command that runs the script. */
  readonly called: QueuedCommand;
  /** The client's command: the script call, or EXEC in a transaction. */
  readonly #sent: readonly ByteString[];
  /** The slot of the script's keys; null until one is known. */
  #slot: number | null = null;
  /** The transaction that contains the script. */
  readonly #transaction: Transaction | null;

  constructor(
    host: ScriptCallHost,
    lua: ScriptingHost,
    kind: 'eval' | 'function',
    caller: CommandContext,
    session: ClientSession,
    rights: ScriptPermissions,
    firstKey: ByteString | undefined,
  ) {
    this.#host = host;
    this.#lua = lua;
    this.#startedAtMs = lua.realNowMs();
    this.beginTurn();
    this.kind = kind;
    this.caller = caller;
    this.session = session;
    this.#rights = rights;
    this.called = { command: caller.command, argv: host.executor.argv };
    this.#sent = caller.session.transaction === null ? host.executor.argv : EXEC;
    this.#transaction = caller.session.transaction;
    if (firstKey !== undefined) this.#slot = hashSlotOfBytes(firstKey);
    else if (this.#transaction !== null)
      this.#slot = this.#transaction.slot ?? slotOfQueue(this.#transaction);
  }

  get protocol(): 2 | 3 {
    return this.session.protocol;
  }

  set protocol(protocol: 2 | 3) {
    this.session.protocol = protocol;
  }

  get obeys(): boolean {
    return mustObeyClient(this.caller.session);
  }

  call(argv: readonly ByteString[]): Reply | CallRefusal {
    const { context, executor } = this.#host;
    const command = context.commands.resolve(argv);
    if (command === undefined) this.#host.onUnknownCommand(argv);
    const refusal = this.#refusalOf(command, argv);
    if (refusal !== null || command === undefined) return this.#refuse(command, refusal ?? '');
    const { session } = this;
    session.lastCommand = command.fullName;
    if (command.fullName === 'time') this.timeReads++;
    const reply = executor.executeForScript(
      session,
      command,
      argv,
      TARGETS[this.replicationFlags] ?? null,
      this.called,
    );
    const given = isTooLongForLua(reply) ? ARGUMENT_TOO_LONG : reply;
    if (given instanceof ErrorReply) this.#host.onErrorReply(session, given);
    return given;
  }

  mayRun(argv: readonly ByteString[]): boolean | null {
    const command = this.#host.context.commands.resolve(argv);
    if (command === undefined) return null;
    return (
      denialOf(this.caller.session, command, argv, this.#host.context.keyspace.databases.length) === null
    );
  }

  log(level: LogLevel, text: ByteString): void {
    const least = LOG_LEVELS.indexOf(this.#host.context.config.values.loglevel as LogLevel);
    if (least >= 0 && LOG_LEVELS.indexOf(level) >= least) this.#host.context.log(level, text);
  }

  /** Whether the script should yield now, because its time slice is over. */
  isInterrupted(): boolean {
    return this.#lua.realNowMs() >= this.turnEndsAtMs && this.mayYield;
  }

  isStuck(): boolean {
    return this.#lua.realNowMs() >= this.turnEndsAtMs + STUCK_MS;
  }

  /** Real time since the script began. */
  get elapsedMs(): number {
    return this.#lua.realNowMs() - this.#startedAtMs;
  }

  beginTurn(): void {
    this.turnEndsAtMs = this.#lua.realNowMs() + TURN_MS;
  }

  /** The code under which INFO errorstats counts a refusal. The script may see another. */
  #countedAs = 'ERR';

  #refuse(command: KnownCommand | undefined, text: ByteString): CallRefusal {
    this.#host.onErrorReply(
      this.session,
      new ErrorReply(text.startsWith('-') ? text.slice(1) : `${this.#countedAs} ${text}`),
    );
    this.#countedAs = 'ERR';
    if (command !== undefined) this.#host.executor.countRejected(command);
    return { refusal: text };
  }

  /** @returns the error text, as `-CODE message` or just the message; null if the command may run. */
  #refusalOf(command: KnownCommand | undefined, argv: readonly ByteString[]): ByteString | null {
    const { version } = this.#host.context;
    if ((command === undefined || declarationOf(command).run === undefined) && !hasSubcommands(command))
      return this.#unknownSubcommand(argv) ?? unknownInScript(version);
    if (declarationOf(command).run === undefined || !command.acceptsArgumentCount(argv.length))
      return wrongArityInScript(version);
    if (command.flags.has('noscript') && !this.#rights.everyCommand) return forbiddenInScript(version);
    const forbidden = this.#host.context.refusalOf?.(command, argv);
    if (forbidden) return forbidden;
    if (asksClusterFirst(version)) {
      const refusal =
        this.#memoryRefusalOf(command) ??
        this.#aclRefusalOf(command, argv) ??
        this.#clusterRefusalOf(command, argv) ??
        this.#writeRefusalOf(command) ??
        this.#staleRefusalOf(command);
      if (refusal === null && command.isWrite) this.hasWritten = true;
      return refusal;
    }
    const refusal =
      this.#staleRefusalOf(command) ??
      this.#aclRefusalOf(command, argv) ??
      this.#writeRefusalOf(command) ??
      this.#memoryRefusalOf(command);
    if (refusal !== null) return refusal;
    if (command.isWrite) this.hasWritten = true;
    return this.#clusterRefusalOf(command, argv);
  }

  #unknownSubcommand([name = '', subcommand]: readonly ByteString[]): ByteString | null {
    const { commands, version } = this.#host.context;
    if (subcommand === undefined || !namesSubcommands(version) || commands.get(name) === undefined)
      return null;
    return unknownSubcommand(name, subcommand).text.slice('ERR '.length);
  }

  #staleRefusalOf(command: KnownCommand): ByteString | null {
    return this.#isStale && !command.flags.has('stale')
      ? 'Can not execute the command on a stale replica'
      : null;
  }

  get #isStale(): boolean {
    const { replication, config } = this.#host.context;
    return (
      replication.masterAddress() !== null &&
      !replication.isMasterLinkUp() &&
      !config.values['replica-serve-stale-data']
    );
  }

  #aclRefusalOf(command: KnownCommand, argv: readonly ByteString[]): ByteString | null {
    const { session } = this.caller;
    const { user } = session;
    const denial =
      user === null || user.isUnrestricted
        ? null
        : denialOf(session, command, argv, this.#host.context.keyspace.databases.length);
    if (denial === null || user === null) return null;
    const { context } = this.#host;
    logDenial(context, session, command, argv, { ...denial, context: 'lua', sent: this.#sent });
    if (countsDenials(context.version)) this.#countedAs = 'NOPERM';
    return noPermissionTextInScript(context.version, user, command, denial);
  }

  /**
   * Refuses a `denyoom` command if memory was short at the script's start, unless the script has allow-oom,
   * has already written, or comes from the master, the AOF or a slot migration.
   */
  #memoryRefusalOf(command: KnownCommand): ByteString | null {
    const { memory, config } = this.#host.context;
    const isRefused =
      config.values.maxmemory !== 0 &&
      memory.isOutOfMemory &&
      command.flags.has('denyoom') &&
      !this.#rights.outOfMemory &&
      !this.hasWritten &&
      !this.obeys;
    return isRefused ? `-${OUT_OF_MEMORY.text}` : null;
  }

  #writeRefusalOf(command: KnownCommand): ByteString | null {
    if (this.#rights.readOnly && command.mayReplicate)
      return 'Write commands are not allowed from read-only scripts.';
    // A script that has already written must be able to finish.
    if (!command.isWrite || this.hasWritten) return null;
    const { replication, config } = this.#host.context;
    const isReadOnly =
      replication.masterAddress() !== null && config.values['replica-read-only'] && !this.obeys;
    const refusals = [
      isReadOnly ? READONLY_REPLICA : null,
      this.#host.context.persistence.writeRefusal,
      replication.hasEnoughGoodReplicas() ? null : NO_REPLICAS,
    ].filter((refusal) => refusal !== null);
    const told = refusals.at(asksClusterFirst(this.#host.context.version) ? -1 : 0);
    if (told === undefined) return null;
    return `-${(this.#host.context.saysValkey ? withValkeyWording(told) : told).text}`;
  }

  #clusterRefusalOf(command: KnownCommand, argv: readonly ByteString[]): ByteString | null {
    const { cluster } = this.#host.context;
    if (this.caller.session.isIntercepted)
      this.#host.interceptor?.onScriptCall?.({
        command,
        argv,
        script: this.called,
        runsInCluster: this.#rights.inCluster,
        isRefused: (slot) => this.#crossSlotRefusalOf(slot) !== null,
      });
    if (cluster === null || !command.mayHaveKeys || this.obeys) return null;
    const fixedSlot = slotOfFixedKeys(command, argv);
    if (fixedSlot !== null && servesLocally(cluster.state, fixedSlot))
      return this.#crossSlotRefusalOf(fixedSlot);
    const { databases } = this.#host.context.keyspace;
    const { keys, dbIndexes, crossesDatabases } = routedKeysOf(
      [{ command, argv }],
      this.session.dbIndex,
      databases.length,
    );
    const [firstKey] = keys;
    if (firstKey === undefined) return null;
    const { session } = this.caller;
    const route = routeRequest(cluster.state, {
      keys,
      dbIndexes,
      crossesDatabases,
      isWrite: command.isWrite,
      asking: session.asking || command.flags.has('asking'),
      readonlyMode: session.readonlyMode,
      isInScript: true,
      isMigrate: command.fullName === 'migrate',
      isShardedPubsub: command.declaration.channelPositions !== undefined,
    });
    if (route.kind === 'downReadsOnly' || route.kind === 'down') {
      const text = route.kind === 'down' ? clusterDownInScript : clusterReadOnlyInScript;
      return text(this.#host.context.version).replace('%s', command.fullName);
    }
    if (route.kind === 'crossslot' && reportsReasons(this.#host.context.version))
      return `Command '${command.fullName}' in script attempted to access keys that don't hash to the same slot`;
    if (route.kind === 'tryagain' && reportsReasons(this.#host.context.version))
      return `Unable to execute command '${command.fullName}' in script because undeclared keys were accessed during rehashing of the slot`;
    if (route.kind === 'unbound' && reportsReasons(this.#host.context.version))
      return 'Script attempted to access a slot not served';
    if (route.kind !== 'local') return nonLocalKeyInScript(this.#host.context.version);
    return this.#crossSlotRefusalOf(hashSlotOfBytes(firstKey));
  }

  #crossSlotRefusalOf(slot: number): ByteString | null {
    if (this.#rights.crossSlot) return null;
    this.#slot ??= slot;
    // The slot belongs to the whole EXEC, so later scripts in the transaction must use it too.
    if (this.#transaction !== null) this.#transaction.slot = this.#slot;
    return this.#slot === slot ? null : 'Script attempted to access keys that do not hash to the same slot';
  }
}

/** A container called without a subcommand is known, but has too few arguments. */
function hasSubcommands(command: KnownCommand | undefined): command is KnownCommand {
  return command !== undefined && command.subcommands.size > 0;
}

function isTooLongForLua(reply: Reply): boolean {
  return Array.isArray(reply) ? reply.some(isTooLongForLua) : reply instanceof LongBytes;
}
