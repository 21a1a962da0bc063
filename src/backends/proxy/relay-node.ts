/**
 * A node that runs no commands itself: it relays them to a real server. Everything that sits between built-in nodes and
 * their clients (faults, counters, whenCommand()) therefore works for real servers too.
 */
import { keyReferencesOf } from '../../commands/key-references.js';
import type { KnownCommand } from '../../commands/known-command.js';
import { realNowMs } from '../../io/natives.js';
import type { ClientSession } from '../../node/clients/client-session.js';
import { Node, type NodeOptions } from '../../node/node.js';
import type { ClientConnection } from '../../node/ports.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply } from '../../resp/reply.js';
import { ClientAddresses } from './client-addresses.js';
import type { RelayHost } from './relay-host.js';
import { RelayedConnection } from './relayed-connection.js';
import type { RelayContext } from './relayed-output.js';

export type { RelayHost };

/** Real time after which a client with an unanswered blocking command counts as blocked. */
const BLOCKED_MS = 20;

interface BlockedSession {
  readonly session: ClientSession;
  readonly command: KnownCommand;
  readonly wait: { readonly keys: readonly ByteString[] };
}

export class RelayNode extends Node {
  readonly #context: RelayContext;
  readonly #connections = new Map<ClientSession, RelayedConnection>();

  constructor(host: RelayHost, options: NodeOptions) {
    super(host, options);
    this.#context = {
      host,
      clientAddresses: new ClientAddresses(),
      nodes: () => this.cluster?.state.nodes.list ?? [],
    };
    Object.defineProperty(this.blockedOnKeys, 'waiters', { get: () => this.#waiters });
  }

  get #waiters(): BlockedSession[] {
    const latestMs = realNowMs() - BLOCKED_MS;
    const waiters: BlockedSession[] = [];
    for (const [session, { current }] of this.#connections) {
      if (current === null || current.sentAtMs > latestMs) continue;
      const { argv } = current;
      const command = this.commands.resolve(argv);
      if (command?.flags.has('blocking') !== true) continue;
      const keys = keyReferencesOf(command, argv).map(({ position }) => argv[position] as ByteString);
      waiters.push({ session, command, wait: { keys } });
    }
    return waiters;
  }

  /** Whether every command has been answered, blocking commands aside. */
  get hasAnswered(): boolean {
    return [...this.#connections.values()].every(
      ({ isIdle, current }) =>
        isIdle || (current !== null && this.commands.resolve(current.argv)?.flags.has('blocking')),
    );
  }

  /** Connects at once, because the server counts its clients and may have no room. */
  override acceptClient(connection: ClientConnection): ClientSession {
    const session = super.acceptClient(connection);
    if (!session.closed && !this.#isTestKit(session)) this.#connectionOf(session);
    return session;
  }

  override dispatch(session: ClientSession, argv: readonly ByteString[]): void {
    const connection = this.#connectionOf(session);
    if (argv[0]?.toLowerCase() === 'replconf' && argv[1]?.toLowerCase() === 'listening-port') {
      connection.listeningPort = Number(argv[2]);
      this.#context.host.notePeer(session.address, connection.listeningPort);
    }
    try {
      const fate = session.isGated ? this.#context.host.gate?.onCommand(session, argv) : null;
      if (fate != null) connection.apply(fate, argv);
      else connection.forward(argv, { needsRefresh: this.#isTestKit(session) && this.#mayChangeView(argv) });
    } catch (error) {
      this.onInternalError(error, argv[0] ?? 'a command');
      connection.fail(
        new ErrorReply(`ERR internal error: ${error instanceof Error ? error.message : String(error)}`),
      );
    }
  }

  onProtocolError(session: ClientSession, error: ErrorReply): void {
    this.#connectionOf(session).fail(error);
  }

  override onEmptyLine(session: ClientSession): void {
    this.#connections.get(session)?.forwardEmptyLine();
  }

  override authRequired(): boolean {
    return false;
  }

  override onClosed(session: ClientSession): void {
    this.#connections.get(session)?.end();
    this.#connections.delete(session);
    this.#context.host.forgetPeer(session.address);
    super.onClosed(session);
  }

  override stop(): void {
    for (const connection of this.#connections.values()) connection.close();
    super.stop();
  }

  #isTestKit(session: ClientSession): boolean {
    return !session.isGated && !this.#context.host.isPeer(session.address);
  }

  /** After CLIENT PAUSE, a refresh would not return before the pause is over. */
  #mayChangeView(argv: readonly ByteString[]): boolean {
    const command = this.commands.resolve(argv);
    return command?.flags.has('readonly') !== true && command?.fullName !== 'client|pause';
  }

  #connectionOf(session: ClientSession): RelayedConnection {
    const known = this.#connections.get(session);
    if (known !== undefined) return known;
    const connection = new RelayedConnection(this.#context, session);
    this.#connections.set(session, connection);
    const { login } = this.#context.host;
    if (this.#isTestKit(session) && login.length > 0) connection.logIn(login);
    return connection;
  }
}
