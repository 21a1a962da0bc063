/**
 * One client's connection through our proxy to a real server. Commands go to the server as they arrive,
 * without waiting for earlier replies.
 */

import { realNowMs, startRealTimer } from '../../../runtime/natives.js';
import type { ClientSession } from '../../../server/node/clients/client-session.js';
import type { CommandAction, ReplyAction } from '../../../server/node/clients/command-interceptor.js';
import { type ByteString, bytesToByteString } from '../../../server/resp/byte-string.js';
import { execAborted } from '../../../server/resp/errors/general.js';
import { ErrorReply, type Reply } from '../../../server/resp/reply.js';
import { ReplyDecoder } from '../../../server/resp/reply-decoder.js';
import { requestPieces } from '../../../server/resp/request-encoder.js';
import type { ServerLink } from '../process/server-link.js';
import { ReplicationPipe } from './fault-injecting-pipe.js';
import { type RelayContext, type RelayedCommand, RelayedOutput } from './relayed-output.js';
import { ReplyMatcher } from './reply-matcher.js';
import { withServerTimestamps } from './timestamps.js';

/**
 * A command name that no server knows. When our proxy answers a command with an error itself, it sends this
 * name to the server instead. The server rejects it, which aborts an open transaction and uses up ASKING, as
 * a real error would.
 */
const PLACEHOLDER = 'refused-by-redis-test-cluster';
/** The errors that EXEC returns as they are, without EXECABORT. */
const ROUTING_ERRORS = new Set(['MOVED', 'ASK', 'TRYAGAIN', 'CROSSSLOT', 'CLUSTERDOWN']);
/** Commands whose first two arguments are a host and a port to which the server connects. */
const CONNECTING = new Set(['migrate', 'replicaof', 'slaveof']);
const SCRIPTING = new Set(['eval', 'evalsha', 'fcall', 'script', 'function']);
/** Matches the name MIGRATE as a string in Lua, or as an argument that a script may pass on. */
const MIGRATE = /(^|["'[])migrate($|["'\]])/i;
/** Our proxy stops reading from the server while a client has this much unread output. */
const UNREAD_BYTES = 4 * 1024 * 1024;
const UNREAD_POLL_MS = 5;

export class RelayedConnection {
  /** The port that a replica has announced. */
  listeningPort = 0;
  /** The pipe to the other node, once the connection has become a link between two nodes. */
  toPeer: ReplicationPipe | null = null;
  #fromPeer: ReplicationPipe | null = null;
  readonly #context: RelayContext;
  readonly #session: ClientSession;
  readonly #link: ServerLink;
  readonly #output: RelayedOutput;
  readonly #matcher = new ReplyMatcher<RelayedCommand>((part) => this.#output.add(part));
  readonly #decoder = new ReplyDecoder((frame) => {
    this.#matcher.receive(frame);
    this.#session.subscriptions = this.#matcher.subscriptions;
    // The server keeps the queued commands.
    this.#session.transaction = this.#matcher.isInTransaction
      ? { queue: [], aborted: false, bytes: 0 }
      : null;
  });
  /** Replication, a slot migration or a Sentinel has taken over the connection: its bytes pass without being matched. */
  #isStream = false;
  #hasSubscribed = false;
  #isEnding = false;
  #onLinkClosed: () => void = () => undefined;
  readonly #linkClosed = new Promise<void>((resolve) => {
    this.#onLinkClosed = resolve;
  });
  #toServer = (bytes: ByteString): void => this.#context.barrier.send(() => this.#link.send(bytes));
  #fromServer = (bytes: ByteString): void => this.#decoder.push(bytes);

  constructor(context: RelayContext, session: ClientSession) {
    this.#context = context;
    this.#session = session;
    this.#output = new RelayedOutput(context, session);
    this.#link = context.host.connect({
      onConnected: () => {
        const onServer = { address: this.#link.localAddress, localAddress: this.#link.remoteAddress };
        if (!session.closed) context.clientAddresses.add(session, onServer);
      },
      onData: (chunk) => context.replyBarrier.send(() => this.#receive(chunk)),
      onClosed: () => {
        this.#onLinkClosed();
        context.replyBarrier.send(() =>
          context.host.input(() => this.#output.add(() => session.endWith('close'))),
        );
      },
    });
    session.onHalfClose = () => {
      session.isClosedByClient = true;
      if (this.isIdle || session.isHeld) return false;
      this.#endLink();
      return true;
    };
  }

  /** The command that the server is working on. */
  get current(): RelayedCommand | null {
    return this.#matcher.oldest;
  }

  get isIdle(): boolean {
    return this.current === null && this.#output.isEmpty;
  }

  logIn(login: readonly ByteString[]): void {
    this.#sendOwn(['auth', ...login], () => undefined);
  }

  /**
   * Resolves when everything that the server has written to this connection so far has been forwarded to the
   * client.
   */
  roundTrip(): Promise<void> {
    const canPing = this.isIdle && !this.#matcher.isInTransaction && this.#session.replyMode !== 'skip';
    return new Promise((resolve) => this.#sendOwn(canPing ? ['ping'] : [], resolve));
  }

  /** Carries out what a fault decided for a command. */
  apply(action: CommandAction, argv: readonly ByteString[]): void {
    const session = this.#session;
    switch (action.kind) {
      case 'run':
        if (action.reply.kind === 'lost') this.#forwardAndLoseBatch(argv, action.reply);
        // If the fault will close the connection at this command's reply, stop reading the client's later
        // commands.
        else if (this.forward(argv, { action: action.reply }) && action.reply.kind !== 'mark')
          this.#stopReading();
        return;
      case 'answer':
        this.#answer(argv, action.reply);
        return;
      case 'end':
        this.#afterReplies(() => {
          if (action.how === 'stall') session.postponed = argv;
          session.endWith(action.how);
        });
        return;
      case 'wait':
        session.isHeld = true;
        this.#stopReading();
        action.start(() => {
          if (session.closed) return;
          session.resume();
          this.forward(argv);
        });
    }
  }

  /** The server may answer the commands of one read in several pieces, so the loss waits for the last of them. */
  #forwardAndLoseBatch(argv: readonly ByteString[], loss: ReplyAction): void {
    const session = this.#session;
    session.holdOutput();
    this.forward(argv);
    const lose = (): void => {
      session.resume();
      session.runUnder(loss, () => undefined);
    };
    this.#context.afterInput(() => this.#afterReplies(lose));
  }

  /** Sends a command to the server. Returns false if the backend refuses the command. */
  forward(
    argv: readonly ByteString[],
    options: { action?: ReplyAction; needsRefresh?: boolean } = {},
  ): boolean {
    const refusal = this.#context.host.backend.refusalOf?.(argv) ?? null;
    const name = (argv[0] ?? '').toLowerCase();
    if (refusal !== null) this.#answer(argv, refusal);
    else if (this.#isStream) this.#send(argv);
    else if (startsStream(name, argv))
      this.#afterReplies(() => this.#startStream(name === 'cluster' ? null : this.#replicaName, argv));
    else {
      this.#send(
        name === 'client'
          ? this.#clientCommand(argv)
          : withServerTimestamps(name, this.#redirected(name, argv), this.#output.aheadMs),
      );
      this.#matcher.expect({ name, argv, sentAtMs: realNowMs(), ...options });
      if (name === 'quit') {
        this.#session.isClosedByClient = true;
        this.#stopReading();
      }
      if (name.endsWith('subscribe')) this.#hasSubscribed = true;
    }
    return refusal === null;
  }

  /**
   * Marks this connection as coming from a Sentinel. From the command `argv` on, faults between nodes, such
   * as partitions, apply to the connection.
   */
  becomeLinkOf(sentinel: string, argv: readonly ByteString[]): void {
    if (this.#isStream) this.#send(argv);
    else this.#afterReplies(() => this.#startStream(sentinel, argv));
  }

  /** Forwards an empty line, which a replica sends as a keepalive while it loads. */
  forwardEmptyLine(): void {
    this.#toServer('\n');
  }

  /** Sends an error after the outstanding replies, and closes the connection. */
  fail(error: ErrorReply): void {
    this.#afterReplies(() => {
      this.#session.reply(error);
      this.#session.endWith('close');
    });
  }

  /** The client is gone. The server still runs what the client had sent. */
  end(): void {
    this.#context.clientAddresses.remove(this.#session);
    if (this.#fromPeer?.holdsClose(() => this.close()) === true) return;
    if (this.current === null && !this.#hasSubscribed) this.close();
    else this.#endLink();
  }

  close(): void {
    this.#link.close();
    this.#onLinkClosed();
  }

  #endLink(): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    const { barrier, host } = this.#context;
    // A paused server cannot confirm the close, so later commands do not wait for it.
    if (host.state === 'paused') barrier.send(() => this.#link.end());
    else barrier.close(() => this.#link.end(), this.#linkClosed);
  }

  /**
   * Rewrites a CLIENT command for the server. REPLY OFF and SKIP become ON, so that replies can be matched
   * with commands; the relay then drops them.
   */
  #clientCommand(argv: readonly ByteString[]): readonly ByteString[] {
    const silences = argv.length === 3 && /^reply (?:off|skip)$/i.test(`${argv[1]} ${argv[2]}`);
    return silences ? [...argv.slice(0, 2), 'on'] : this.#context.clientAddresses.inRequest(argv);
  }

  #redirected(name: string, argv: readonly ByteString[]): readonly ByteString[] {
    const { redirectHooks } = this.#context.host.network;
    if (redirectHooks === null) return argv;
    if (SCRIPTING.has(name) && argv.some((word) => MIGRATE.test(word))) redirectHooks.onMigratingScript();
    const isMonitor = name === 'sentinel' && argv[1]?.toLowerCase() === 'monitor';
    if (!isMonitor && !CONNECTING.has(name)) return argv;
    const at = isMonitor ? 3 : 1;
    const [host = '', port = '', ...rest] = argv.slice(at);
    const to = /^\d+$/.test(port) ? redirectHooks.redirect(host, Number(port)) : undefined;
    return to === undefined ? argv : [...argv.slice(0, at), to.host, String(to.port), ...rest];
  }

  #answer(argv: readonly ByteString[], reply: Reply): void {
    const session = this.#session;
    this.#context.host.interceptor?.onReply(argv, reply);
    if (this.#isStream || !(reply instanceof ErrorReply)) this.#sendOwn([], () => session.reply(reply));
    else if (argv[0]?.toLowerCase() === 'exec') {
      const error = ROUTING_ERRORS.has(reply.code) ? reply : execAborted(reply);
      this.#sendOwn(['discard'], () => session.reply(error));
    } else this.#sendOwn([PLACEHOLDER], () => session.reply(reply));
  }

  get #replicaName(): string {
    return this.#context.host.backend.nameOfPeer?.(this.listeningPort) ?? 'outside';
  }

  /**
   * Switches to passing raw bytes, as for replication.
   * @param peer the node at the other end; null if faults between nodes do not apply.
   */
  #startStream(peer: string | null, argv: readonly ByteString[]): void {
    this.#isStream = true;
    this.#session.resume();
    const { host } = this.#context;
    this.#fromServer = (bytes) => host.input(() => this.#session.sendRaw(bytes));
    if (peer !== null) {
      this.toPeer = new ReplicationPipe(host.network, host.name, peer, this.#fromServer);
      this.#fromServer = this.toPeer.send;
      this.#fromPeer = new ReplicationPipe(host.network, peer, host.name, this.#toServer);
      this.#toServer = this.#fromPeer.send;
      host.peerNames?.set(this.#session, peer);
    }
    this.#send(argv);
  }

  #afterReplies(run: () => void): void {
    this.#stopReading();
    this.#sendOwn([], run);
  }

  #stopReading(): void {
    this.#session.block({ kind: 'pause', timeoutAtMs: 0, onTimeout: () => null });
  }

  #sendOwn(argv: readonly ByteString[], instead: () => void): void {
    if (argv.length > 0) this.#send(argv);
    this.#matcher.expect({ name: argv[0] ?? '', argv, sentAtMs: realNowMs(), instead });
  }

  #send(argv: readonly ByteString[]): void {
    for (const piece of requestPieces(argv)) this.#toServer(piece);
  }

  #receive(chunk: Buffer): void {
    if (this.#session.closed) return;
    this.#context.host.input(() => this.#fromServer(bytesToByteString(chunk)));
    if (this.#decoder.error === null) this.#throttle();
    else this.#link.close();
  }

  #throttle(): void {
    const isFull = !this.#session.closed && this.#session.untakenBytes > UNREAD_BYTES;
    this.#link.setReading(!isFull);
    if (isFull) startRealTimer(UNREAD_POLL_MS, () => this.#throttle());
  }
}

function startsStream(name: string, argv: readonly ByteString[]): boolean {
  if (name === 'cluster') return /^syncslots (?:establish|sync|rdbchannel)$/i.test(`${argv[1]} ${argv[2]}`);
  return name === 'sync' ? argv.length === 1 : name === 'psync' && argv.length >= 3;
}
