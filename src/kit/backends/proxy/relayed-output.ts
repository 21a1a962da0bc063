/**
 * Forwards a real server's replies to one client, in order. It translates the addresses in them, and applies
 * injected faults and the client's CLIENT REPLY mode.
 */

import type { ClientSession } from '../../../server/node/clients/client-session.js';
import type { ReplyAction } from '../../../server/node/clients/command-interceptor.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { ErrorReply, RawReply } from '../../../server/resp/reply.js';
import { type ReplyFrame, replyPrefix } from '../../../server/resp/reply-decoder.js';
import {
  type AddressesForClients,
  withAdvertisedAddresses,
  withAdvertisedRedirection,
} from './advertised-addresses.js';
import type { ClientAddressTranslator } from './client-addresses.js';
import { withoutControlClient } from './hide-control-client.js';
import type { RelayHost } from './relay-host.js';
import { MONITOR_LINE, type ReplyPart, type SentCommand } from './reply-matcher.js';
import type { SendBarrier } from './send-barrier.js';
import { withRelayAddresses } from './sentinel-addresses.js';
import type { TimeSensitiveClients } from './time-sensitive-clients.js';
import { withClusterTimestamps } from './timestamps.js';

export interface RelayedCommand extends SentCommand {
  readonly sentAtMs: number;
  readonly action?: ReplyAction | undefined;
  /** Runs in place of forwarding the server's reply. */
  readonly instead?: () => void;
  /**
   * Whether the reply is held until the server has been polled for the state that the command may have
   * changed.
   */
  readonly needsRefresh?: boolean;
}

/** The state that all proxied client connections to one real server share. */
export interface RelayContext {
  readonly host: RelayHost;
  readonly clientAddresses: ClientAddressTranslator;
  readonly observers: TimeSensitiveClients;
  readonly barrier: SendBarrier;
  /** Holds the output of a paused server in a container, which runs until the signal has reached it. */
  readonly replyBarrier: SendBarrier;
  /** Runs a step once the commands that have arrived together have been dispatched. */
  afterInput(step: () => void): void;
}

type Part = ReplyPart<RelayedCommand>;

/**
 * How many leading bytes of a reply are passed to `interceptor.onReply()`. They are enough to summarize the
 * reply in an HTML report.
 */
const OBSERVED_BYTES = 512;
const REPORTS_ADDRESSES = new Set(['acl', 'client', 'cluster', 'commandlog', 'slowlog']);

export class RelayedOutput {
  readonly #context: RelayContext;
  readonly #session: ClientSession;
  /** Output that waits for a poll of the server to finish; null if no such poll is running. */
  #held: (Part | (() => void))[] | null = null;
  /** The parts so far of a reply that a fault applies to as a whole. */
  readonly #collected: ByteString[] = [];
  #sawUnknownNode = false;

  constructor(context: RelayContext, session: ClientSession) {
    this.#context = context;
    this.#session = session;
  }

  /**
   * How far Unix timestamps on this connection are shifted, to account for the time that advance() has
   * skipped. The shift is 0 on connections between servers, and for this package's own calls such as
   * snapshot(), because DUMP payloads contain the server's unshifted timestamps.
   */
  get aheadMs(): number {
    const { host } = this.#context;
    return this.#session.usesOriginalNames || host.isPeer(this.#session.address)
      ? 0
      : host.backend.time.aheadMs;
  }

  get isEmpty(): boolean {
    return this.#held === null;
  }

  /** Queues a part of a reply, or a callback that runs when all output before it has been written. */
  add(item: Part | (() => void), isViewCurrent = false): void {
    if (this.#session.closed) return;
    if (this.#held !== null) this.#held.push(item);
    else if (typeof item === 'function') item();
    else {
      this.#sawUnknownNode = false;
      const frame = this.#translate(item);
      if (isViewCurrent || !(this.#sawUnknownNode || item.command?.needsRefresh === true))
        this.#write(item, frame);
      else void this.#updateView(item);
    }
  }

  async #updateView(first: Part): Promise<void> {
    const { host } = this.#context;
    const held: (Part | (() => void))[] = [first];
    this.#held = held;
    const needsDiscovery = this.#sawUnknownNode;
    // Wait one microtask, so that one poll of the server covers all replies that arrived together.
    await Promise.resolve();
    const covered = held.length;
    await host.refresh();
    if (needsDiscovery) await host.backend.discoverNodes?.().catch(() => undefined);
    this.#held = null;
    host.input(() => {
      for (const [index, item] of held.entries()) this.add(item, index < covered);
    });
  }

  #translate({ frame, source, isPush }: Part): ReplyFrame {
    const { host, clientAddresses } = this.#context;
    if (frame.length === 0 || host.isPeer(this.#session.address)) return frame;
    if (frame[0]?.[0] === '-') return [withAdvertisedRedirection(frame.join(''), this.#nodeAddresses())];
    const { backend, monitoring } = host;
    const translates =
      monitoring !== undefined &&
      (backend.hidesAddresses || host.advertisedAddresses?.(monitoring.id) != null);
    if (translates && !REPORTS_ADDRESSES.has(source?.name ?? ''))
      return withRelayAddresses(
        frame,
        (ip, port) =>
          host.advertisedAddresses?.(`${ip}:${port}`) ??
          (backend.hidesAddresses ? backend.relayAt?.(port) : undefined),
      );
    if (source === null) return isPush ? this.#translateMessage(frame) : frame;
    if (!REPORTS_ADDRESSES.has(source.name)) return withClusterTimestamps(source.name, frame, this.aheadMs);
    const subcommand = source.argv[1]?.toLowerCase() ?? '';
    if (source.name === 'cluster') return withAdvertisedAddresses(subcommand, frame, this.#nodeAddresses());
    const command = `${source.name} ${subcommand}`;
    return clientAddresses.inReply(command, withoutControlClient(command, frame, host), this.#session);
  }

  #translateMessage(frame: ReplyFrame): ReplyFrame {
    const { host, clientAddresses, observers } = this.#context;
    if (!MONITOR_LINE.test(replyPrefix(frame, 32))) return observers.isFalseEvent(frame) ? [] : frame;
    const line = frame.join('');
    return line.split(' ', 3)[2] === `${host.ownAddress}]` ? [] : [clientAddresses.inMonitorLine(line)];
  }

  #nodeAddresses(): AddressesForClients {
    const { host } = this.#context;
    const replacesNames = host.backend.hidesAddresses;
    return {
      replacesNames,
      nodes: host.node.cluster?.state.nodes.list ?? [],
      announced: (id) => {
        const address =
          host.advertisedAddresses?.(id) ?? (replacesNames ? host.backend.relayOf(id) : null) ?? null;
        if (address === null && replacesNames) this.#sawUnknownNode = true;
        return address;
      },
    };
  }

  #write({ command, source, isPush, isLast }: Part, frame: ReplyFrame): void {
    const session = this.#session;
    if (command?.instead === undefined) {
      if (source !== null) this.#observe(source, frame);
      const answered = source ?? command;
      if (answered !== null && frame.length > 0 && session.isIntercepted)
        this.#context.host.interceptor?.onReply(
          answered.argv,
          new RawReply(replyPrefix(frame, OBSERVED_BYTES)),
        );
      const shown = isPush || session.replyMode === 'on' ? frame : [];
      if (command?.action === undefined) for (const piece of shown) session.sendRaw(piece);
      else this.#collect(shown, isLast ? command.action : null);
    } else command.instead();
    if (!isLast || command === null) return;
    this.#context.observers.onAnswered(session, command);
    session.endCommand(false);
  }

  #collect(frame: ReplyFrame, action: ReplyAction | null): void {
    for (const piece of frame) this.#collected.push(piece);
    if (action === null) return;
    const session = this.#session;
    // Unblock the session for a moment, so that the fault applies to this reply and not to that of a later
    // blocking command.
    const { blocked } = session;
    if (blocked !== null) session.resume();
    session.runUnder(action, () => {
      for (const piece of this.#collected.splice(0)) session.sendRaw(piece);
    });
    if (blocked !== null) session.block(blocked);
  }

  #observe(source: RelayedCommand, frame: ReplyFrame): void {
    const session = this.#session;
    if (frame[0]?.[0] === '-') {
      const { interceptor, network } = this.#context.host;
      const text = frame.join('').slice(1, -2);
      if (session.isIntercepted) interceptor?.onErrorReply(session, new ErrorReply(text));
      network.redirectHooks?.onErrorReply(
        source.name === 'cluster' ? `cluster|${source.argv[1]}` : source.name,
        text,
      );
    } else if (replyPrefix(frame, 7) !== '+QUEUED') {
      followCommand(session, source);
      this.#context.observers.follow(session, source);
    }
  }
}

/**
 * Updates our record of a client after a successful CLIENT, HELLO, SELECT or RESET, for example its name and RESP
 * version. Faults and their filters read that record.
 */
function followCommand(session: ClientSession, { name, argv }: SentCommand): void {
  if (name === 'client') followClientCommand(session, argv);
  else if (name === 'select') session.dbIndex = Number(argv[1]);
  else if (name === 'hello' && argv.length > 1) {
    session.protocol = argv[1] === '3' ? 3 : 2;
    const place = argv.findIndex((word) => word.toLowerCase() === 'setname');
    if (place > 0) session.name = argv[place + 1] ?? '';
  } else if (name === 'reset') {
    session.protocol = 2;
    session.dbIndex = 0;
    session.name = '';
    if (session.replyMode === 'off') session.replyMode = 'on';
  }
}

function followClientCommand(
  session: ClientSession,
  [, subcommand = '', value = '', detail = '']: readonly ByteString[],
): void {
  const call = `${subcommand} ${value}`.toLowerCase();
  if (call.startsWith('setname ')) session.name = value;
  else if (call === 'setinfo lib-name') session.libName = detail;
  else if (call === 'reply on') session.replyMode = 'on';
  else if (call === 'reply off') session.replyMode = 'off';
  else if (call === 'reply skip' && session.replyMode !== 'off') session.replyMode = 'skip-next';
}
