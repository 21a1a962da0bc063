/**
 * A node that answers nothing itself: it hands every command of a client to a real server, and what comes back to the client.
 * So everything that stands between our nodes and their clients (faults, counters, whenCommand()) stands there as well.
 */
import type { ToldAddress } from '../../cluster/describe/endpoint.js';
import { keyReferencesOf } from '../../commands/key-references.js';
import type { KnownCommand } from '../../commands/known-command.js';
import { realNowMs } from '../../io/natives.js';
import type { ClientGate } from '../../node/clients/client-gate.js';
import { carryOut, type FateHost } from '../../node/clients/client-gate.js';
import type { ClientSession } from '../../node/clients/client-session.js';
import { Node, type NodeOptions } from '../../node/node.js';
import type { ClientConnection, NodeHost } from '../../node/ports.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply } from '../../resp/reply.js';
import { encodeRequest, requestPieces } from '../../resp/request-encoder.js';
import type { ServerLink, ServerLinkHandlers } from '../process/server-link.js';
import { withToldAddresses } from './told-addresses.js';

/** What a relay needs of the process of its server. */
export interface RelayHost {
  readonly gate: ClientGate | null;
  /** It comes from another server of the cluster. */
  isPeer(address: string): boolean;
  /** Where servers have no source address of their own (macOS, Windows), a replica is recognised by the port it announces. */
  notePeer(address: string, listeningPort: number): void;
  forgetPeer(address: string): void;
  connect(handlers: ServerLinkHandlers): ServerLink;
  /** Runs something that changes what clients see. */
  input(run: () => void): void;
  /** The test kit has changed something: what is known of the server is brought up to date. */
  refresh(): Promise<void>;
  /** A replica asks for the stream: from here on the rules for replication hold. */
  replicate(session: ClientSession, link: ServerLink, request: ByteString, listeningPort: number): void;
  /** What the test kit logs in with; empty: it need not. */
  readonly login: readonly ByteString[];
  /** What clients are told of the node with that id; null: what the server says. */
  addressOf(id: string): ToldAddress | null;
  /** Why a command may not be sent to that server by anybody; null: it may. */
  refusalOf(argv: readonly ByteString[]): ErrorReply | null;
}

/** Real time after which an unanswered client counts as blocked. */
const BLOCKED_MS = 20;
/** After these, replies and commands no longer match one to one. */
const STREAMS = new Set(['monitor', 'psubscribe', 'ssubscribe', 'subscribe']);
const REPLICATION = new Set(['psync', 'sync']);
const ENDS_OF_TRANSACTIONS = new Set(['exec', 'discard', 'reset']);

/** A client in a blocking command. */
interface AwaitingAnswer {
  readonly session: ClientSession;
  readonly command: KnownCommand;
  readonly wait: { readonly keys: readonly ByteString[] };
}

interface Upstream {
  readonly link: ServerLink;
  /** The session waits for the answer to that. */
  isWaiting: boolean;
  /** Whatever comes is handed on as it comes. */
  isStream: boolean;
  request: readonly ByteString[];
  sentAtMs: number;
  /** Of a replica. */
  listeningPort: number;
  isInTransaction: boolean;
  /** Replies that are ours: of the login, and of what spoils a transaction. */
  unseen: number;
}

function announcesPort([name, option]: readonly ByteString[]): boolean {
  return name?.toLowerCase() === 'replconf' && option?.toLowerCase() === 'listening-port';
}

export class RelayNode extends Node {
  readonly #relay: RelayHost;
  readonly #upstreams = new Map<ClientSession, Upstream>();
  readonly #fateHost: FateHost;

  constructor(relay: RelayHost, host: NodeHost, options: NodeOptions) {
    super(host, options);
    this.#relay = relay;
    Object.defineProperty(this.blockedOnKeys, 'waiters', { get: () => this.#waiters });
    this.#fateHost = {
      run: (session, argv) => this.#forward(session as ClientSession, argv),
      refuse: (session, argv, error) => this.#refuse(session as ClientSession, argv, error),
    };
  }

  /** As the queues of our own nodes tell them: who is not answered for a while. */
  get #waiters(): AwaitingAnswer[] {
    const latestMs = realNowMs() - BLOCKED_MS;
    const waiters: AwaitingAnswer[] = [];
    for (const [session, { isWaiting, request, sentAtMs }] of this.#upstreams) {
      const command = isWaiting && sentAtMs <= latestMs ? this.commands.resolve(request) : undefined;
      if (command?.flags.has('blocking') !== true) continue;
      const keys = keyReferencesOf(command, request).map(({ position }) => request[position] as ByteString);
      waiters.push({ session, command, wait: { keys } });
    }
    return waiters;
  }

  /** The server knows of every client from the beginning: it counts them, and may have no room. */
  override acceptClient(connection: ClientConnection): ClientSession {
    const session = super.acceptClient(connection);
    if (!this.#isTestKit(session)) this.#connect(session);
    return session;
  }

  /** Every command that came has its answer, but for those that wait for keys. */
  get hasAnswered(): boolean {
    for (const { isWaiting, request } of this.#upstreams.values())
      if (isWaiting && this.commands.resolve(request)?.flags.has('blocking') !== true) return false;
    return true;
  }

  override dispatch(session: ClientSession, argv: readonly ByteString[]): void {
    const { gate } = this.#relay;
    if (announcesPort(argv)) this.#relay.notePeer(session.address, Number(argv[2]));
    if (gate !== null && session.isGated && session.admitted !== argv) {
      session.admitted = argv;
      const fate = gate.onCommand(session, argv);
      if (fate !== null) {
        carryOut(this.#fateHost, session, argv, fate);
        return;
      }
    }
    this.#forward(session, argv);
  }

  override authRequired(): boolean {
    return false;
  }

  override onClosed(session: ClientSession): void {
    this.#upstreams.get(session)?.link.close();
    this.#upstreams.delete(session);
    this.#relay.forgetPeer(session.address);
    super.onClosed(session);
  }

  /** Neither a client nor another server. */
  #isTestKit(session: ClientSession): boolean {
    return !session.isGated && !this.#relay.isPeer(session.address);
  }

  #refuse(session: ClientSession, argv: readonly ByteString[], error: ErrorReply): void {
    this.#spoilTransaction(session, argv);
    session.reply(error);
    session.endCommand(false);
  }

  #forward(session: ClientSession, argv: readonly ByteString[]): void {
    const refusal = this.#relay.refusalOf(argv);
    if (refusal !== null) {
      this.#refuse(session, argv, refusal);
      return;
    }
    const upstream = this.#upstreams.get(session) ?? this.#connect(session);
    const name = (argv[0] ?? '').toLowerCase();
    if (announcesPort(argv)) upstream.listeningPort = Number(argv[2]);
    if (REPLICATION.has(name)) {
      upstream.isStream = true;
      this.#relay.replicate(session, upstream.link, encodeRequest(argv), upstream.listeningPort);
      return;
    }
    if (STREAMS.has(name) || (name === 'client' && argv[1]?.toLowerCase() === 'reply'))
      upstream.isStream = true;
    for (const piece of requestPieces(argv)) upstream.link.send(piece);
    if (upstream.isStream) return;
    if (name === 'multi') upstream.isInTransaction = true;
    if (ENDS_OF_TRANSACTIONS.has(name)) upstream.isInTransaction = false;
    upstream.isWaiting = true;
    upstream.request = argv;
    upstream.sentAtMs = realNowMs();
    session.block({ kind: 'wait', timeoutAtMs: 0, onTimeout: () => null });
  }

  /** The server has not seen the command that was refused: it is told of one that it refuses too, or of the end. */
  #spoilTransaction(session: ClientSession, argv: readonly ByteString[]): void {
    const upstream = this.#upstreams.get(session);
    if (upstream?.isInTransaction !== true) return;
    const isAtEnd = argv[0]?.toLowerCase() === 'exec';
    upstream.isInTransaction = !isAtEnd;
    upstream.unseen++;
    upstream.link.send(encodeRequest([isAtEnd ? 'DISCARD' : 'REFUSED-BY-A-FAULT']));
  }

  #connect(session: ClientSession): Upstream {
    const link = this.#relay.connect({
      onReply: (bytes, isPush) => void this.#onReply(session, upstream, bytes, isPush),
      onClosed: () => this.#relay.input(() => session.close('the server closed it')),
    });
    const upstream: Upstream = {
      link,
      isWaiting: false,
      isStream: false,
      request: [],
      sentAtMs: 0,
      isInTransaction: false,
      listeningPort: 0,
      unseen: 0,
    };
    this.#upstreams.set(session, upstream);
    const { login } = this.#relay;
    if (this.#isTestKit(session) && login.length > 0) {
      upstream.unseen = 1;
      link.send(encodeRequest(['AUTH', ...login]));
    }
    return upstream;
  }

  async #onReply(session: ClientSession, upstream: Upstream, bytes: Buffer, isPush: boolean): Promise<void> {
    if (upstream.unseen > 0 && !isPush) {
      upstream.unseen--;
      return;
    }
    if (isPush || !upstream.isWaiting) {
      this.#relay.input(() => session.sendRaw(bytes));
      return;
    }
    if (this.#isTestKit(session)) await this.#relay.refresh();
    upstream.isWaiting = false;
    this.#relay.input(() => {
      if (session.closed) return;
      const { request } = upstream;
      session.retry(() => {
        if (bytes[0] === ERROR_MARK) this.#countError(session, bytes);
        else noteClient(session, request);
        session.sendRaw(this.#asTold(session, request, bytes));
        session.endCommand(false);
      });
    });
  }

  #asTold(session: ClientSession, request: readonly ByteString[], bytes: Buffer): Buffer {
    if (this.#relay.isPeer(session.address)) return bytes;
    const told = (id: string): ToldAddress | null => this.#relay.addressOf(id);
    return withToldAddresses(request, bytes, this.cluster?.state ?? null, told);
  }

  #countError(session: ClientSession, bytes: Buffer): void {
    if (session.isGated)
      this.onErrorReply(session, new ErrorReply(bytes.toString('latin1', 1, bytes.length - 2)));
  }
}

const ERROR_MARK = '-'.charCodeAt(0);

/** The server did as it was asked: what the client is called from now on, and what it speaks. */
function noteClient(session: ClientSession, [command = '', ...args]: readonly ByteString[]): void {
  const [first = '', second = ''] = args;
  switch (command.toLowerCase()) {
    case 'hello': {
      if (first !== '') session.protocol = first === '3' ? 3 : 2;
      const place = args.findIndex((word) => word.toLowerCase() === 'setname');
      if (place > 0) session.name = args[place + 1] ?? '';
      break;
    }
    case 'client':
      if (first.toLowerCase() === 'setname') session.name = second;
      break;
    case 'reset':
      session.protocol = 2;
      session.name = '';
      break;
    default:
  }
}
