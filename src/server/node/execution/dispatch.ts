/**
 * The checks before a command runs, in the order of processCommand in server.c: existence, arity, authentication, ACL,
 * routing, server state, pauses and the MULTI queue.
 */

import { type RoutingResult, routeRequest, servesLocally } from '../../cluster/slots/routing.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { aclErrorFor } from '../../commands/acl/refusals.js';
import { argumentBytes } from '../../commands/client-memory.js';
import type { NodeContext } from '../../commands/context.js';
import { slotOfFixedKeys } from '../../commands/fixed-keys.js';
import { keywordAt } from '../../commands/keywords.js';
import type { EffectiveCommandFlags, KnownCommand } from '../../commands/known-command.js';
import { hasTooLongArgument } from '../../commands/long-arguments.js';
import type { SlowLog } from '../../commands/server/slow-log.js';
import { mustObeyClient, type QueuedCommand, type Transaction } from '../../commands/session.js';
import { declarationOf } from '../../commands/table.js';
import type { RedisVersion } from '../../releases/releases.js';
import { inValkey, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, NO_REPLY, QUEUED, type Reply } from '../../resp/reply.js';
import type { ClientLimits } from '../clients/client-limits.js';
import type { ClientSession } from '../clients/client-session.js';
import type { PauseState } from '../clients/pause.js';
import type { PendingPushes } from '../clients/pending-pushes.js';
import type { Memory } from '../dataset/memory.js';
import type { MigrationLinkCache } from '../dataset/migration-links.js';
import type { Monitors } from '../notifications/monitors.js';
import type { Tracking } from '../notifications/tracking.js';
import type { Scripts } from '../scripts/scripts.js';
import { countKeyUse, countQueued } from '../statistics/key-use.js';
import { logLargeCommand } from '../statistics/slow-commands.js';
import type { Executor } from './execution.js';
import { ReplicaDiskErrors } from './replica-disk-errors.js';
import { routedKeysOf } from './routed-keys.js';

export interface DispatchHost {
  readonly scripting: Scripts | null;
  readonly context: NodeContext;
  readonly commandLogs: Readonly<Record<'large-request' | 'large-reply', SlowLog>>;
  readonly executor: Executor;
  readonly pendingPushes: PendingPushes;
  readonly tracking: Tracking;
  readonly monitors: Monitors;
  readonly pause: PauseState;
  readonly memory: Memory;
  readonly limits: ClientLimits;
  readonly migrationLinks: MigrationLinkCache;
  halted: boolean;
  readonly loading: boolean;
  onUnknownCommand(argv: readonly ByteString[]): void;
  readonly asyncLoading: boolean;
  authRequired(session: ClientSession): boolean;
  redirect(session: ClientSession, result: Exclude<RoutingResult, { kind: 'local' }>): ErrorReply;
  /** Holds the command back until the session is resumed. */
  postpone(session: ClientSession, argv: readonly ByteString[]): void;
  discardTransaction(session: ClientSession): void;
}

/** Commands that are not queued inside MULTI, but run at once. */
const NOT_QUEUED = new Set(['exec', 'discard', 'multi', 'watch', 'quit', 'reset']);
/** Commands that are allowed in a transaction when out of memory. EXEC is judged by its queue. */
const ALLOWED_WITHOUT_MEMORY = new Set(['exec', 'discard', 'quit', 'reset']);
/** The commands that a RESP2 subscriber may send. */
const FOR_SUBSCRIBERS = new Set([
  'ping',
  'subscribe',
  'ssubscribe',
  'unsubscribe',
  'sunsubscribe',
  'psubscribe',
  'punsubscribe',
  'quit',
  'reset',
]);
/** Cluster redirections, which EXEC returns unchanged. */
const REDIRECTIONS = new Set(['MOVED', 'ASK', 'TRYAGAIN', 'CLUSTERDOWN', 'CROSSSLOT']);
const NO_COMMANDS: readonly QueuedCommand[] = [];
/** The first words of an HTTP request, which may be a cross-protocol attack through a browser. */
const HTTP_WORDS = new Set(['host:', 'post']);

/** Authentication is checked before the command is looked up. */
const checksAuthBeforeLookup = since({ valkey: '9.0.0' });
/** Whether MULTI refuses to queue any command when out of memory. Later releases refuse only `denyoom` commands. */
const queuesNothingWithoutMemory = until({ redis: '7.4.0', valkey: '8.0.0' });

/** Replicas also serve an EXEC that has a shard channel command and no write. */
const publishesInExec = since({ redis: '7.4.0', valkey: '8.0.0' });

/** FLUSHALL and FLUSHDB empty the database in a background thread. */
const flushesApart = since({ redis: '7.4.0' });

/** Whether the command is a flush that blocks its client until a background thread has finished. */
function answersLater(version: RedisVersion, command: KnownCommand, argv: readonly ByteString[]): boolean {
  const isFlush = command.fullName === 'flushall' || command.fullName === 'flushdb';
  return isFlush && flushesApart(version) && keywordAt(argv, 1) !== 'async';
}

export class CommandDispatcher {
  readonly #host: DispatchHost;
  readonly #diskErrors: ReplicaDiskErrors;

  constructor(host: DispatchHost) {
    this.#host = host;
    this.#diskErrors = new ReplicaDiskErrors(host.context);
  }

  dispatch(session: ClientSession, argv: readonly ByteString[]): void {
    const name = argv[0] as ByteString;
    const { context } = this.#host;
    const command = this.#commandOf(session, argv);
    if (
      checksAuthBeforeLookup(context.version) &&
      command?.needsNoAuth !== true &&
      this.#host.authRequired(session)
    ) {
      this.#refuseUnauthenticated(session, command, argv);
      return;
    }
    if (command === undefined || declarationOf(command).run === undefined) {
      this.#refuseUnknown(session, argv, name);
      return;
    }
    session.lastCommand = command.fullName;
    if (session.transaction !== null) dropDoomedQueue(session, session.transaction, context.version);
    if (!command.acceptsArgumentCount(argv.length)) {
      this.#reject(session, command, errors.wrongArity(command.fullName), argv);
      return;
    }
    const refusal = this.#refusalBeforeRouting(session, command, argv);
    if (refusal !== null) {
      this.#reject(session, command, refusal, argv);
      return;
    }
    const { cluster } = context;
    const traits = declarationOf(command).traitsOf?.(context, command, argv) ?? command;
    if (
      cluster !== null &&
      session.kind === 'normal' &&
      (command.mayHaveKeys || command.fullName === 'exec')
    ) {
      const redirect = this.#redirectOf(session, cluster, command, argv, traits);
      if (redirect !== null) {
        this.#redirect(session, command, this.#host.redirect(session, redirect));
        return;
      }
    }
    if (cluster === null && session.followsRedirects && this.#sendToMaster(session, command, argv, traits))
      return;
    const { limits } = this.#host;
    if (limits.isEvicting) {
      limits.evict();
      if (session.isEnding) return;
    }
    const stateRefusal = this.#refusalAfterRouting(session, command, traits);
    if (stateRefusal !== null) {
      this.#reject(session, command, stateRefusal, argv);
      return;
    }
    if (this.#isPaused(session, command, traits)) {
      this.#host.postpone(session, argv);
      return;
    }
    if (command.fullName === 'migrate' && session.transaction === null && session.kind === 'normal')
      this.#runMigrate(session, command, argv);
    else this.#run(session, command, argv, traits);
  }

  /**
   * Runs MIGRATE, postponing it while its target does not respond. In a transaction or script it cannot be
   * postponed, and so does not notice if the target recovers.
   */
  #runMigrate(session: ClientSession, command: KnownCommand, argv: readonly ByteString[]): void {
    const host = this.#host;
    host.migrationLinks.whenAnswering(
      declarationOf(command).targetOf?.(host.context, session.dbIndex, argv) ?? null,
      () => this.#run(session, command, argv, command),
      () => {
        host.postpone(session, argv);
        host.halted = true;
        return () => session.resume();
      },
    );
  }

  #commandOf(session: ClientSession, argv: readonly ByteString[]): KnownCommand | undefined {
    const { commands } = this.#host.context;
    if (session.usesOriginalNames) return commands.original.resolve(argv);
    const command = commands.resolve(argv);
    // The master sends commands under their original names.
    if (command === undefined && session.kind === 'master-link') return commands.original.resolve(argv);
    return command;
  }

  /** Replies with an error or redirect instead of running the command. */
  refuse(session: ClientSession, argv: readonly ByteString[], error: ErrorReply): void {
    const command = this.#host.context.commands.resolve(argv);
    if (command === undefined) {
      abortTransaction(session);
      session.reply(error);
      session.endCommand(false);
      return;
    }
    session.lastCommand = command.fullName;
    if (command.fullName === 'exec' && REDIRECTIONS.has(error.code)) {
      this.#host.discardTransaction(session);
      this.#countRejected(command);
      session.reply(error);
      session.endCommand(false);
      return;
    }
    this.#reject(session, command, error, argv);
  }

  /** Runs a command that passed all checks before it blocked. */
  runUnchecked(session: ClientSession, command: KnownCommand, argv: readonly ByteString[]): void {
    this.#run(session, command, argv, command);
  }

  #run(
    session: ClientSession,
    command: KnownCommand,
    argv: readonly ByteString[],
    traits: EffectiveCommandFlags,
  ): void {
    const { transaction } = session;
    if (transaction !== null && !NOT_QUEUED.has(command.fullName)) {
      // A transaction that is bound to fail queues no more commands, so that they cannot get EXEC redirected.
      if (!transaction.aborted && !session.watchedKeyChanged) {
        transaction.queue.push({ command, argv, traits });
        if (command.fullName === 'select') transaction.dbIndex = Number(parseInteger(argv[1]!) ?? 0);
        transaction.bytes += argumentBytes(argv);
      }
      session.reply(QUEUED);
      countQueued(this.#host.context, session, command, argv);
    } else {
      const { executor, pendingPushes, tracking } = this.#host;
      const queuedBefore = session.queuedBytes;
      const reply = executor.execute(session, command, argv);
      if (tracking.isPending && answersLater(this.#host.context.version, command, argv))
        tracking.sendPending(session);
      // A blocked command gets its reply later, through session.unblock().
      if (pendingPushes.isPending) pendingPushes.reply(session, reply);
      else if (reply !== NO_REPLY) session.reply(reply);
      const replyBytes = Math.max(0, session.queuedBytes - queuedBefore);
      logLargeCommand(this.#host.commandLogs, this.#host.context, session, command, argv, replyBytes);
      const { lastDurationUs: durationUs } = executor;
      countKeyUse(this.#host.context, session, command, argv, { replyBytes, durationUs, transaction });
      if (tracking.isPending) tracking.sendPending(session);
    }
    // A blocked command ends when it gets its reply.
    if (session.blocked === null) session.endCommand(command.fullName === 'asking');
  }

  /** An unauthenticated client does not learn whether the command exists. */
  #refuseUnauthenticated(
    session: ClientSession,
    command: KnownCommand | undefined,
    argv: readonly ByteString[],
  ): void {
    session.lastCommand = command?.fullName ?? 'NULL';
    if (command !== undefined) {
      this.#reject(session, command, errors.NO_AUTH, argv);
      return;
    }
    abortTransaction(session);
    session.reply(errors.NO_AUTH);
    session.endCommand(false);
  }

  #refuseUnknown(session: ClientSession, argv: readonly ByteString[], name: ByteString): void {
    const container = this.#host.context.commands.get(name);
    let error: ErrorReply;
    if (container === undefined) {
      if (HTTP_WORDS.has(name.toLowerCase())) {
        this.#host.context.log(
          'warning',
          'Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands to Redis. This is likely due to an attacker attempting to use Cross Protocol Scripting to compromise your Redis instance. Connection aborted.',
        );
        session.close('security');
        return;
      }
      error = errors.unknownCommand(this.#host.context.version, name, argv.slice(1));
    } else if (argv.length < 2) {
      session.lastCommand = container.fullName;
      this.#reject(session, container, errors.wrongArity(container.fullName), argv);
      return;
    } else {
      error = errors.unknownSubcommand(name, argv[1] as ByteString);
    }
    this.#host.onUnknownCommand(argv);
    session.lastCommand = 'NULL';
    abortTransaction(session);
    session.reply(error);
    session.endCommand(false);
  }

  #refusalBeforeRouting(
    session: ClientSession,
    command: KnownCommand,
    argv: readonly ByteString[],
  ): ErrorReply | null {
    const { context } = this.#host;
    const { config } = context;
    const forbidden = context.refusalOf?.(command, argv);
    if (forbidden) return new ErrorReply(`ERR ${forbidden}`);
    if (command.isProtected && session.kind === 'normal') {
      const directive = command.fullName.startsWith('debug')
        ? 'enable-debug-command'
        : 'enable-module-command';
      const allowed = config.values[directive];
      if (allowed === 'no' || (allowed === 'local' && !isLocal(session)))
        return errors.protectedCommand(directive === 'enable-debug-command' ? 'DEBUG' : 'MODULE');
    }
    if (!command.needsNoAuth && this.#host.authRequired(session)) return errors.NO_AUTH;
    if (session.transaction !== null && command.flags.has('no_multi'))
      return errors.notAllowedInTransaction(context.version, command.fullName);
    if (hasTooLongArgument(command, argv)) return errors.ARGUMENT_TOO_LONG;
    const { user } = session;
    return user === null || user.isUnrestricted ? null : aclErrorFor(context, session, command, argv);
  }

  /** Routes the command in a cluster. @returns null if it runs on this node. */
  #redirectOf(
    session: ClientSession,
    cluster: ClusterStateMachine,
    command: KnownCommand,
    argv: readonly ByteString[],
    traits: EffectiveCommandFlags,
  ): Exclude<RoutingResult, { kind: 'local' }> | null {
    const slot = slotOfFixedKeys(command, argv);
    if (slot !== null && servesLocally(cluster.state, slot)) return null;
    const { transaction } = session;
    const commands: readonly QueuedCommand[] =
      command.fullName === 'exec' ? (transaction?.queue ?? []) : [{ command, argv, traits }];
    let isWrite = false;
    let isShardedPubsub = false;
    for (const queued of commands) {
      isWrite ||= traitsOf(queued).isWrite;
      isShardedPubsub ||= hasChannels(queued);
    }
    const { databases } = this.#host.context.keyspace;
    const { keys, dbIndexes, crossesDatabases } = routedKeysOf(commands, session.dbIndex, databases.length);
    const firstChannel = isShardedPubsub ? commands.findIndex(hasChannels) : 0;
    const result = routeRequest(cluster.state, {
      keysBeforeChannel:
        firstChannel === 0
          ? 0
          : routedKeysOf(commands.slice(0, firstChannel), session.dbIndex, databases.length).keys.length,
      keys,
      dbIndexes,
      crossesDatabases,
      isWrite,
      isExec: command.fullName === 'exec',
      isQueued: transaction !== null && command.fullName !== 'exec',
      // For EXEC, its own flags count, not those of the queued commands.
      asking: session.asking || command.flags.has('asking'),
      readonlyMode: session.readonlyMode,
      isMigrate: command.fullName === 'migrate',
      isShardedPubsub:
        isShardedPubsub && (command.fullName !== 'exec' || publishesInExec(this.#host.context.version)),
    });
    return result.kind === 'local' ? null : result;
  }

  /**
   * Redirects a client that sent `CLIENT CAPA redirect` to the master, outside cluster mode.
   * @returns false if the command runs here.
   */
  #sendToMaster(
    session: ClientSession,
    command: KnownCommand,
    argv: readonly ByteString[],
    traits: EffectiveCommandFlags,
  ): boolean {
    const { replication } = this.#host.context;
    const master = replication.masterAddress();
    if (master === null || mustObeyClient(session)) return false;
    const all = command.fullName === 'exec' ? (session.transaction?.queue ?? []).map(traitsOf) : [traits];
    if (!all.some(({ isWrite, isReadonly }) => isWrite || (isReadonly && !session.readonlyMode)))
      return false;
    // The failover's target has not been promoted yet, and would redirect the client back.
    if (replication.failover.state === 'failover-in-progress') this.#host.postpone(session, argv);
    else this.#redirect(session, command, errors.redirectToMaster(master.host, master.port));
    return true;
  }

  #redirect(session: ClientSession, command: KnownCommand, error: ErrorReply): void {
    if (command.fullName === 'exec') this.#host.discardTransaction(session);
    else abortTransaction(session);
    this.#countRejected(command);
    session.reply(error);
    session.endCommand(false);
  }

  #refusalAfterRouting(
    session: ClientSession,
    command: KnownCommand,
    traits: EffectiveCommandFlags,
  ): ErrorReply | null {
    const { context, loading, asyncLoading, tracking } = this.#host;
    const { replication, config } = context;
    const queue = command.fullName === 'exec' ? (session.transaction?.queue ?? NO_COMMANDS) : NO_COMMANDS;
    const isInScript = this.#host.scripting?.runner.hasYielded === true;
    if (config.values.maxmemory !== 0 && !isInScript && this.#lacksMemory(session, command, traits, queue))
      return errors.OUT_OF_MEMORY;
    if (tracking.isActive) tracking.limit();
    const isWrite = traits.isWrite || queue.some(isQueuedWrite);
    const obeys = mustObeyClient(session);
    const isPing = command.fullName === 'ping';
    if (isWrite || isPing) {
      const misconf = context.persistence.writeRefusal;
      if (misconf !== null && !(obeys && this.#diskErrors.accept(isPing))) return misconf;
    }
    if (isWrite && !obeys) {
      if (!replication.hasEnoughGoodReplicas()) return errors.NO_REPLICAS;
      if (replication.masterAddress() !== null && config.values['replica-read-only'])
        return errors.READONLY_REPLICA;
    }
    if (session.subscriptions !== null && session.protocol === 2 && !FOR_SUBSCRIBERS.has(command.fullName))
      return errors.notForSubscribers(context.version, command.fullName);
    if (
      replication.masterAddress() !== null &&
      !replication.isMasterLinkUp() &&
      !config.values['replica-serve-stale-data'] &&
      (!traits.flags.has('stale') || queue.some(isNotForStale))
    ) {
      return errors.MASTER_DOWN;
    }
    if (loading && (!command.flags.has('loading') || queue.some(isNotForLoading))) {
      return errors.LOADING;
    }
    if (
      asyncLoading &&
      (traits.flags.has('no_async_loading') ||
        queue.some((queued) => traitsOf(queued).flags.has('no_async_loading')))
    ) {
      return errors.LOADING;
    }
    const busy = this.#host.scripting?.busyError ?? null;
    if (busy !== null && !command.flags.has('allow_busy')) return busy;
    if ((session.isReplica || session.isMonitor) && (isWrite || traits.isReadonly || traits.mayReplicate)) {
      return errors.REPLICA_KEYSPACE_ACCESS;
    }
    return null;
  }

  /**
   * Enforces maxmemory, evicting first. Before Redis 7.4 and Valkey 8, MULTI queues nothing when out of
   * memory, because the queue needs memory too.
   */
  #lacksMemory(
    session: ClientSession,
    command: KnownCommand,
    traits: EffectiveCommandFlags,
    queue: readonly QueuedCommand[],
  ): boolean {
    const { memory, tracking } = this.#host;
    memory.isOutOfMemory = !memory.makeRoom();
    if (tracking.isPending) tracking.sendPending(session);
    if (!memory.isOutOfMemory) return false;
    const isQueued = session.transaction !== null && !ALLOWED_WITHOUT_MEMORY.has(command.fullName);
    if (isQueued && queuesNothingWithoutMemory(this.#host.context.version)) return true;
    return traits.flags.has('denyoom') || queue.some((queued) => traitsOf(queued).flags.has('denyoom'));
  }

  /**
   * Whether a pause holds back this command from our master. Redis exempts only replicas from a pause
   * (processCommand in server.c).
   */
  holdsBackOfMaster(session: ClientSession, argv: readonly ByteString[]): boolean {
    if (this.#host.pause.active === null) return false;
    const command = this.#commandOf(session, argv);
    if (command === undefined) return false;
    const traits = declarationOf(command).traitsOf?.(this.#host.context, command, argv) ?? command;
    return this.#isHeldBack(session, command, traits);
  }

  #isPaused(session: ClientSession, command: KnownCommand, traits: EffectiveCommandFlags): boolean {
    if (session.isReplica || session.isMonitor || session.kind !== 'normal') return false;
    return this.#isHeldBack(session, command, traits);
  }

  #isHeldBack(session: ClientSession, command: KnownCommand, traits: EffectiveCommandFlags): boolean {
    const mode = this.#host.pause.active;
    if (mode === null) return false;
    return mode === 'all' || traits.mayReplicate || this.#queueMayReplicate(session, command);
  }

  #queueMayReplicate(session: ClientSession, command: KnownCommand): boolean {
    if (command.fullName !== 'exec' || session.transaction === null) return false;
    return session.transaction.queue.some((queued) => traitsOf(queued).mayReplicate);
  }

  #reject(
    session: ClientSession,
    command: KnownCommand,
    error: ErrorReply,
    argv: readonly ByteString[],
  ): void {
    this.#countRejected(command);
    let reply: Reply = error;
    if (command.fullName === 'exec') {
      this.#host.discardTransaction(session);
      reply = errors.execAborted(error);
    } else {
      abortTransaction(session);
    }
    session.reply(reply);
    // MONITOR showed the MULTI, so it also shows the end of the transaction.
    if (reply !== error && !this.#host.monitors.isEmpty) this.#host.monitors.show(session, argv);
    session.endCommand(command.fullName === 'asking');
  }

  #countRejected(command: KnownCommand): void {
    const { commands } = this.#host.context.stats;
    const counters = commands.get(command.fullName);
    if (counters === undefined)
      commands.set(command.fullName, { calls: 0, rejected: 1, failed: 0, microseconds: 0, histogram: null });
    else counters.rejected++;
  }
}

function traitsOf({ command, traits }: QueuedCommand): EffectiveCommandFlags {
  return traits ?? command;
}

// Named functions, to avoid allocating closures on the path of every command.
function isQueuedWrite(queued: QueuedCommand): boolean {
  return traitsOf(queued).isWrite;
}

function isNotForStale(queued: QueuedCommand): boolean {
  return !traitsOf(queued).flags.has('stale');
}

function isNotForLoading({ command }: QueuedCommand): boolean {
  return !command.flags.has('loading');
}

/** Valkey forgets the commands of a transaction that cannot succeed, so EXEC is not refused or redirected because of them. */
function dropDoomedQueue(session: ClientSession, transaction: Transaction, version: RedisVersion): void {
  if (!(transaction.aborted || session.watchedKeyChanged) || !inValkey(version)) return;
  transaction.queue.length = 0;
  transaction.bytes = 0;
}

function abortTransaction(session: ClientSession): void {
  if (session.transaction !== null) session.transaction.aborted = true;
}

function isLocal(session: ClientSession): boolean {
  return (
    session.address.startsWith('127.') ||
    session.address.startsWith('[::1]') ||
    session.address.startsWith('/')
  );
}

function hasChannels({ command }: QueuedCommand): boolean {
  return command.declaration.channelPositions !== undefined;
}
