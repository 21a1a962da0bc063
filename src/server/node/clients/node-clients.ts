/** Connects client sessions to the node: accepts them, dispatches their commands and counts their traffic. */
import { logInByCertificate } from '../../commands/acl/refusals.js';
import type { NodeContext } from '../../commands/context.js';
import type { Session } from '../../commands/session.js';
import type { RedisVersion } from '../../releases/releases.js';
import type { ByteString } from '../../resp/byte-string.js';
import { maxClientsReached } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Timer } from '../../time/clock.js';
import type { CommandDispatcher } from '../execution/dispatch.js';
import type { Executor } from '../execution/execution.js';
import type { ClientConnection, NodeHost } from '../node-host.js';
import type { Monitors } from '../notifications/monitors.js';
import type { PubSub } from '../notifications/pub-sub.js';
import type { Tracking } from '../notifications/tracking.js';
import type { Scripts } from '../scripts/scripts.js';
import { requestLimitsOf } from '../settings/config-changes.js';
import { countError } from '../statistics/error-counts.js';
import type { ServerStats } from '../statistics/stats.js';
import type { BlockedOnKeys } from './blocked-on-keys.js';
import type { ClientLimits } from './client-limits.js';
import { ClientSession, type SessionOwner } from './client-session.js';
import { applyCommandAction, type CommandAction, type CommandActionHost } from './command-interceptor.js';
import type { DeferredClientReads } from './unread-clients.js';
import type { WaitingClients } from './waiting-clients.js';

/**
 * Redis notices the deadline of a blocking command 1 to 100 ms late, so a client's timer of the same length fires first.
 * This lag also covers the time that a process needs to wake after `run` has skipped time.
 */
const TIMEOUT_LAG_MS = 10;

interface ClientsNode extends NodeContext {
  readonly saysValkey: boolean;
  readonly halted: boolean;
  readonly isInScript: boolean;
  readonly sessions: Map<number, ClientSession>;
  readonly unread: DeferredClientReads<ClientSession>;
  readonly stats: ServerStats;
  readonly limits: ClientLimits;
  readonly waiting: WaitingClients;
  readonly blockedOnKeys: BlockedOnKeys;
  readonly executor: Executor;
  readonly scripting: Scripts | null;
  readonly pubSub: PubSub;
  readonly tracking: Tracking;
  readonly monitors: Monitors;
  authRequired(session: ClientSession): boolean;
  dispatch(session: ClientSession, argv: readonly ByteString[]): void;
  onClosed(session: ClientSession): void;
  onOutput(session: ClientSession): void;
  onInternalError(error: unknown, command: string): void;
}

export class NodeClients implements SessionOwner {
  readonly version: RedisVersion;
  readonly unread: DeferredClientReads<ClientSession>;
  readonly #node: ClientsNode;
  readonly #host: NodeHost;
  readonly #dispatcher: CommandDispatcher;
  readonly #actions: CommandActionHost;
  #nextId = 1;

  constructor(node: ClientsNode, host: NodeHost, dispatcher: CommandDispatcher) {
    this.version = node.version;
    this.unread = node.unread;
    this.#node = node;
    this.#host = host;
    this.#dispatcher = dispatcher;
    this.#actions = {
      run: (session, argv) => this.#dispatcher.dispatch(session as ClientSession, argv),
      refuse: (session, argv, error) => this.#dispatcher.refuse(session as ClientSession, argv, error),
    };
  }

  get saysValkey(): boolean {
    return this.#node.saysValkey;
  }

  get halted(): boolean {
    return this.#node.halted;
  }

  nowMs(): number {
    return this.#host.clock.nowMs();
  }

  schedule(dueAtMs: number, run: () => void): Timer {
    return this.#host.clock.schedule(dueAtMs, run);
  }

  /** A test that moves the clock by the timeout, as with advance(), expects the reply at once. */
  get timeoutLagMs(): number {
    const { isFlowing, expiresOnTime } = this.#host.clock;
    return isFlowing && !expiresOnTime ? TIMEOUT_LAG_MS : 0;
  }

  authRequired(session: ClientSession): boolean {
    return this.#node.authRequired(session);
  }

  /** The next CLIENT ID. */
  get nextId(): number {
    return this.#nextId;
  }

  takeId(): number {
    return this.#nextId++;
  }

  /** Restarts client ids at `first`, or after the highest id in use if that is greater. */
  restartIds(first: number): void {
    this.#nextId = first;
    for (const id of this.#node.sessions.keys()) this.#nextId = Math.max(this.#nextId, id + 1);
  }

  /** How many more connections `maxclients` allows. */
  get room(): number {
    const busLinks = this.#node.cluster === null ? 0 : 2 * (this.#node.cluster.state.nodes.size - 1);
    return this.#node.config.values.maxclients - this.#node.sessions.size - busLinks;
  }

  countRejection(): void {
    this.#node.stats.rejectedConnections++;
  }

  accept(connection: ClientConnection): ClientSession {
    if (this.room <= 0) {
      this.countRejection();
      const session = new ClientSession(this, 0, 'normal', connection);
      connection.write(`-${maxClientsReached(this.#node.cluster !== null).text}\r\n`);
      session.close('max number of clients reached');
      return session;
    }
    const session = new ClientSession(this, this.takeId(), 'normal', connection);
    session.user = this.#node.acl.defaultUser;
    session.authenticated = !this.#node.acl.authRequired;
    session.setRequestLimits(requestLimitsOf(this.#node));
    this.#node.stats.totalConnectionsReceived++;
    this.#node.sessions.set(session.id, session);
    if (connection.certificateNames !== undefined)
      logInByCertificate(this.#node, session, connection.certificateNames);
    this.#node.limits.account(session);
    return session;
  }

  dispatch(session: ClientSession, argv: readonly ByteString[]): void {
    this.#node.dispatch(session, argv);
  }

  /** Runs a command, unless an injected fault decides otherwise. */
  run(session: ClientSession, argv: readonly ByteString[]): void {
    if (session.migration !== null) {
      session.migration.receive(argv);
      return;
    }
    try {
      const action = session.isIntercepted ? this.#actionOf(session, argv) : null;
      if (action === null) this.#dispatcher.dispatch(session, argv);
      else applyCommandAction(this.#actions, session, argv, action);
    } catch (error) {
      this.#onDispatchError(session, argv, error);
    }
    // A halted node, as after DEBUG SLEEP in a transaction, serves blocked clients only when it wakes,
    // because the key may expire meanwhile.
    if (this.#node.blockedOnKeys.hasReadyKeys && !this.#node.isInScript && !this.#node.halted)
      this.#node.blockedOnKeys.serve();
  }

  /** Commands from the master wait while a script runs. */
  dispatchFromMaster(session: ClientSession, argv: readonly ByteString[]): void {
    if (this.#node.scripting === null) this.dispatch(session, argv);
    else this.#node.scripting.runner.whenFree(() => this.dispatch(session, argv));
  }

  redirectOfBlocked(session: ClientSession): ErrorReply | null {
    return this.#node.waiting.redirectOf(session);
  }

  onUnblocked(session: ClientSession, reply: Reply, by?: 'client-unblock'): void {
    this.#node.executor.countUnblocked(session, reply, by);
  }

  onInputReady(session: ClientSession): void {
    this.#node.waiting.onUnblocked(session);
  }

  onOutput(session: ClientSession): void {
    this.#node.onOutput(session);
  }

  onOutputGrew(session: ClientSession): void {
    this.#node.limits.checkOutput(session, true);
  }

  onReplicaReply(session: ClientSession): void {
    this.#node.limits.dropAnsweredReplica(session);
  }

  onBuffersChanged(session: ClientSession): void {
    if (this.#node.sessions.has(session.id)) this.#node.limits.account(session);
  }

  onQueryBufferLimit(session: ClientSession): void {
    this.#node.limits.closeForQueryBuffer(session);
  }

  onClosed(session: ClientSession): void {
    this.#node.onClosed(session);
  }

  forget(session: ClientSession): void {
    if (session.isIntercepted) this.#host.interceptor?.onClosed(session);
    session.migration?.onClosed();
    this.#node.sessions.delete(session.id);
    this.#node.limits.forget(session);
    this.#node.waiting.forget(session);
    this.#node.keyspace.unwatchAll(session);
    this.#node.replication.removeSession(session);
    this.#node.pubSub.unsubscribeAll(session);
    this.#node.tracking.disable(session);
    this.#node.monitors.remove(session);
  }

  onEmptyLine(session: ClientSession): void {
    if (session.isReplica) this.#node.replication.onReplicaNewline(session);
  }

  countInput(bytes: number): void {
    this.#node.stats.reads++;
    this.#node.stats.totalNetInputBytes += bytes;
  }

  countOutput(session: ClientSession, bytes: number): void {
    this.#node.stats.writes++;
    this.#node.stats.totalNetOutputBytes += bytes;
    if (session.isReplica) this.#node.stats.replicationOutputBytes += bytes;
  }

  onReply(argv: readonly ByteString[], reply: Reply): void {
    this.#host.interceptor?.onReply(argv, reply);
  }

  onErrorReply(session: Session, error: ErrorReply): void {
    if (error.isCounted) return;
    if (session.isIntercepted === true) this.#host.interceptor?.onErrorReply(session, error);
    this.#host.onErrorReply?.(session.lastCommand, error.text);
    this.#node.stats.totalErrorReplies++;
    const isOfScript = session.kind !== 'script' && this.#node.scripting?.running != null;
    countError(this.#node.stats.errors, this.#node.version, error.code, isOfScript);
    if (session.kind !== 'master-link' && !session.isReplica) return;
    this.#node.stats.unexpectedErrorReplies++;
    const [sender, receiver] = session.kind === 'master-link' ? ['replica', 'master'] : ['master', 'replica'];
    this.#node.log(
      'warning',
      `== CRITICAL == This ${sender} is sending an error to its ${receiver}: '-${error.text}' after processing the command '${session.lastCommand}'`,
    );
  }

  /**
   * Asks the test kit's interceptor what to do with a command, but only once, even if the command is
   * dispatched again.
   */
  #actionOf(session: ClientSession, argv: readonly ByteString[]): CommandAction | null {
    const { interceptor } = this.#host;
    if (interceptor == null || session.admitted === argv) return null;
    session.admitted = argv;
    return interceptor.onCommand(session, argv);
  }

  /**
   * Answers and closes after an internal error outside a command handler, so the client does not wait
   * forever.
   */
  #onDispatchError(session: ClientSession, argv: readonly ByteString[], error: unknown): void {
    this.#node.onInternalError(error, argv[0] ?? 'a command');
    session.reply(
      new ErrorReply(`ERR internal error: ${error instanceof Error ? error.message : String(error)}`),
    );
    session.closeAfterReply = true;
    this.#node.onOutput(session);
  }
}
