/**
 * Accepts clients in place of a real server and relays their commands to it. It gives them the same sessions as a built-in
 * node does, so faults, counters and whenCommand() work for real servers too.
 */

import { realNowMs } from '../../../runtime/natives.js';
import { keyReferencesOf } from '../../../server/commands/key-references.js';
import { ClientSession, type SessionOwner } from '../../../server/node/clients/client-session.js';
import type { ClientConnection } from '../../../server/node/node-host.js';
import { requestLimitsOf } from '../../../server/node/settings/config-changes.js';
import { inValkey } from '../../../server/releases/since.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { ErrorReply } from '../../../server/resp/reply.js';
import type { NodeView } from '../backend.js';
import { ClientAddressTranslator } from './client-addresses.js';
import { holdMigrateAcrossPartition } from './partitioned-migrate.js';
import type { RelayHost } from './relay-host.js';
import { RelayedConnection } from './relayed-connection.js';
import type { RelayContext } from './relayed-output.js';
import { SendBarrier } from './send-barrier.js';
import { TimeSensitiveClients } from './time-sensitive-clients.js';

/** Real time after which a client with an unanswered blocking command counts as blocked. */
const BLOCKED_MS = 20;

export class Relay {
  readonly sessions = new Map<number, ClientSession>();
  readonly observers = new TimeSensitiveClients();
  readonly #host: RelayHost;
  readonly #context: RelayContext;
  readonly #owner: SessionOwner;
  readonly #connections = new Map<ClientSession, RelayedConnection>();
  readonly #afterInput: (() => void)[] = [];
  readonly #withInput = new Set<ClientSession>();
  readonly #withOutput = new Set<ClientSession>();
  #lastId = 0;
  #releaseReplies: () => void = () => undefined;

  constructor(host: RelayHost) {
    this.#host = host;
    this.#context = {
      host,
      clientAddresses: new ClientAddressTranslator(),
      observers: this.observers,
      barrier: new SendBarrier(),
      replyBarrier: new SendBarrier(),
      afterInput: (step) => void this.#afterInput.push(step),
    };
    const { clock } = host.network;
    // A no-op for the callbacks of client sessions that concern logins, output limits and statistics. The
    // real server handles those itself.
    const nothing = (): null => null;
    this.#owner = {
      version: host.version,
      saysValkey: inValkey(host.version),
      halted: false,
      timeoutLagMs: 0,
      nowMs: () => clock.nowMs(),
      schedule: (dueAtMs, run) => clock.schedule(dueAtMs, run),
      dispatch: (session, argv) => this.#dispatch(session, argv),
      onInputReady: (session) => this.#withInput.add(session),
      onOutput: (session) => this.#withOutput.add(session),
      onEmptyLine: (session) => this.#connectionOf(session).forwardEmptyLine(),
      onProtocolError: (session, error) => this.#connectionOf(session).fail(error),
      onQueryBufferLimit: (session) => session.close('client-query-buffer-limit'),
      onErrorReply: (session, error) =>
        session.isIntercepted && host.interceptor?.onErrorReply(session, error),
      onClosed: (session) => this.#onClosed(session),
      authRequired: () => false,
      redirectOfBlocked: nothing,
      onUnblocked: nothing,
      countInput: nothing,
      countOutput: nothing,
      onOutputGrew: nothing,
      onBuffersChanged: nothing,
      onReplicaReply: nothing,
    };
  }

  get waiters(): NodeView['blockedOnKeys']['waiters'] {
    const latestMs = realNowMs() - BLOCKED_MS;
    return [...this.#connections].flatMap(([session, { current }]) => {
      if (current === null || current.sentAtMs > latestMs) return [];
      const { argv } = current;
      const command = this.#host.commands.resolve(argv);
      if (command?.flags.has('blocking') !== true) return [];
      const keys = keyReferencesOf(command, argv).map(({ position }) => argv[position] as ByteString);
      return [{ session, command, wait: { keys } }];
    });
  }

  /** The name of an unanswered command that may wait for a timeout, however recently it was sent. */
  get blockingCommand(): string | undefined {
    return [...this.#connections.values()].find((connection) => this.#isBlocking(connection))?.current?.name;
  }

  /** Whether every command has been answered, blocking commands aside. */
  get hasAnswered(): boolean {
    return [...this.#connections.values()].every(
      (connection) => connection.isIdle || this.#isBlocking(connection),
    );
  }

  /** Returns the MIGRATE command that this server is currently running with `port` as its target, if any. */
  migrateTo(port: number): object | undefined {
    for (const { current } of this.#connections.values())
      if (current?.name === 'migrate' && Number(current.argv[2]) === port) return current;
    return undefined;
  }

  heartbeatBytesInFlightTo(replica: string): number {
    let bytes = 0;
    for (const { toPeer } of this.#connections.values())
      if (toPeer?.to === replica) bytes += toPeer.heartbeatBytesInFlight;
    return bytes;
  }

  acceptClient(connection: ClientConnection): ClientSession {
    const session = new ClientSession(this.#owner, ++this.#lastId, 'normal', connection);
    session.setRequestLimits(requestLimitsOf(this.#host));
    this.sessions.set(session.id, session);
    // Connect to the server before the client's first command. The server counts its connections, and may
    // reject this one because of `maxclients`.
    if (!this.#isTestKit(session)) this.#connectionOf(session);
    return session;
  }

  /** Handles one input, then the commands that it unblocked, and writes the output. */
  handle(input: () => void): void {
    input();
    for (const session of this.#withInput) {
      this.#withInput.delete(session);
      session.processInput(true);
    }
    for (const step of this.#afterInput.splice(0)) step();
    for (const session of this.#withOutput) {
      this.#withOutput.delete(session);
      session.flush();
    }
  }

  /** Resolves when the keyspace notifications that the server has published so far have passed through. */
  async drainNotifications(): Promise<void> {
    await Promise.all(
      [...this.observers.listeners].map((session) => this.#connectionOf(session).roundTrip()),
    );
  }

  /** Keeps the commands that arrive from now on from the server, until `end` resolves. */
  holdCommands(end: Promise<void>): void {
    this.#context.barrier.hold(() => end);
  }

  /** Begins or ends keeping the server's output from its clients. */
  holdReplies(isHeld: boolean): void {
    this.#releaseReplies();
    if (!isHeld) return;
    const end = new Promise<void>((resolve) => {
      this.#releaseReplies = resolve;
    });
    this.#context.replyBarrier.hold(() => end);
  }

  stop(): void {
    for (const connection of this.#connections.values()) connection.close();
    for (const session of this.sessions.values()) session.close('shutdown');
  }

  #dispatch(session: ClientSession, argv: readonly ByteString[]): void {
    const connection = this.#connectionOf(session);
    if (argv[0]?.toLowerCase() === 'replconf' && argv[1]?.toLowerCase() === 'listening-port') {
      connection.listeningPort = Number(argv[2]);
      if (this.#host.backend.nameOfPeer?.(connection.listeningPort) !== undefined)
        this.#host.replicaAddresses.add(session.address);
    }
    const sentinel = this.#sentinelThatSends(argv);
    if (sentinel !== undefined) {
      this.#host.replicaAddresses.add(session.address);
      connection.becomeLinkOf(sentinel, argv);
      return;
    }
    try {
      const fate = session.isIntercepted
        ? (holdMigrateAcrossPartition(this.#host, session, argv) ??
          this.#host.interceptor?.onCommand(session, argv))
        : null;
      if (fate != null) connection.apply(fate, argv);
      else connection.forward(argv, { needsRefresh: this.#isTestKit(session) && this.#mayChangeView(argv) });
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      this.#host.emit({ kind: 'internal-error', message: `${argv[0]}: ${message}` });
      connection.fail(new ErrorReply(`ERR internal error: ${message}`));
    }
  }

  /**
   * The Sentinel that identifies itself with this CLIENT SETNAME, if any. That is the first command of a
   * Sentinel after its login.
   */
  #sentinelThatSends([name, subcommand, value = '']: readonly ByteString[]): string | undefined {
    const isNaming = name?.toLowerCase() === 'client' && subcommand?.toLowerCase() === 'setname';
    return isNaming ? this.#host.backend.nameOfSentinel?.(value) : undefined;
  }

  #onClosed(session: ClientSession): void {
    if (session.isIntercepted) this.#host.interceptor?.onClosed(session);
    this.#connections.get(session)?.end();
    this.#connections.delete(session);
    this.sessions.delete(session.id);
    this.observers.forget(session);
    this.#host.replicaAddresses.delete(session.address);
  }

  #isBlocking({ current }: RelayedConnection): boolean {
    if (current === null) return false;
    return (
      current.name.startsWith('wait') ||
      this.#host.commands.resolve(current.argv)?.flags.has('blocking') === true
    );
  }

  #isTestKit(session: ClientSession): boolean {
    return !session.isIntercepted && !this.#host.isPeer(session.address);
  }

  /**
   * Whether the server must be polled after this command. CLIENT PAUSE is excluded, because the poll would
   * not return before the pause is over.
   */
  #mayChangeView(argv: readonly ByteString[]): boolean {
    const command = this.#host.commands.resolve(argv);
    return command?.flags.has('readonly') !== true && command?.fullName !== 'client|pause';
  }

  #connectionOf(session: ClientSession): RelayedConnection {
    const known = this.#connections.get(session);
    if (known !== undefined) return known;
    const connection = new RelayedConnection(this.#context, session);
    this.#connections.set(session, connection);
    const { login } = this.#host;
    if (this.#isTestKit(session) && login.length > 0) connection.logIn(login);
    return connection;
  }
}
