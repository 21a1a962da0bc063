/** Works out which command each reply on a pipelined connection belongs to. Pub/sub, MONITOR and transactions make that more than counting. */
import type { Subscriptions } from '../../../server/commands/session.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import {
  decodeReplyItem,
  ReplyDecoder,
  type ReplyFrame,
  replyPrefix,
} from '../../../server/resp/reply-decoder.js';
import { Deque } from '../../../server/structures/deque.js';
import { HashSet } from '../../../server/structures/hash-table.js';

export interface SentCommand {
  /** The command's name in lower case. */
  readonly name: string;
  /**
   * The command and its arguments. Empty for a placeholder, which was not sent to the server and only marks a
   * position in the order of replies.
   */
  readonly argv: readonly ByteString[];
}

/** A reply, a part of one, or a message that the server sent on its own. */
export interface ReplyPart<Command> {
  readonly frame: ReplyFrame;
  /** The command whose reply this is a part of. */
  readonly command: Command | null;
  /** The command that produced this part. Within the reply to EXEC, that is a queued command. */
  readonly source: Command | null;
  /** A pub/sub message or confirmation, which CLIENT REPLY OFF does not suppress. */
  readonly isPush: boolean;
  readonly isLast: boolean;
}

const PUB_SUB = /^[*>][34]\r\n\$\d+\r\n([ps]?(?:message|subscribe|unsubscribe))\r\n/;
const SUBSCRIPTION_COMMAND = /^[ps]?(?:un)?subscribe$/;
export const MONITOR_LINE = /^\+\d+\.\d{6} \[/;
/** How many leading bytes of a reply are needed to recognise pub/sub messages and MONITOR lines. */
const START_BYTES = 32;

export class ReplyMatcher<Command extends SentCommand> {
  readonly #emit: (part: ReplyPart<Command>) => void;
  readonly #unanswered = new Deque<Command>();
  /** The commands of the open transaction. */
  #queued: Command[] | null = null;
  /** The commands of a running EXEC that have not replied yet, last first. */
  #executing: Command[] = [];
  readonly #subscriptions = new Map<string, HashSet>();
  #confirmations = 0;
  /**
   * Whether pub/sub messages may arrive without a subscription. Messages that a transaction publishes to its
   * own client follow EXEC, even if it has unsubscribed since.
   */
  #mayGetLateMessages = false;
  #isResp3 = false;
  #isMonitor = false;

  constructor(emit: (part: ReplyPart<Command>) => void) {
    this.#emit = emit;
  }

  /** The oldest unanswered command. */
  get oldest(): Command | null {
    return this.#unanswered.length > 0 ? this.#unanswered.at(0) : null;
  }

  get isInTransaction(): boolean {
    return this.#queued !== null;
  }

  /** What the server has confirmed; null without subscriptions. */
  get subscriptions(): Subscriptions | null {
    if (this.#subscriptions.size === 0) return null;
    const of = (family: string): HashSet => this.#subscriptions.get(family) ?? new HashSet();
    return { channels: of('subscribe'), patterns: of('psubscribe'), shardChannels: of('ssubscribe') };
  }

  expect(command: Command): void {
    this.#unanswered.pushTail(command);
    this.#skipSilent();
  }

  receive(frame: ReplyFrame): void {
    const start = replyPrefix(frame, START_BYTES);
    const source = this.#executing.at(-1) ?? this.oldest;
    const kind = this.#pubSubKind(start, source);
    if (kind?.endsWith('subscribe') === true) this.#confirm(kind, frame, source);
    else if (source === null || kind !== undefined || this.#isUnsolicited(start)) this.#pass(frame);
    else if (source.name === 'exec' && this.#queued !== null && /^\*[1-9]/.test(start))
      this.#unpack(frame, start.slice(0, start.indexOf('\n') + 1), this.#queued);
    else {
      this.#follow(source, start);
      this.#complete(frame, source, false);
    }
    this.#skipSilent();
  }

  #isUnsolicited(start: ByteString): boolean {
    return start[0] === '>' || (this.#isMonitor && MONITOR_LINE.test(start));
  }

  /**
   * The kind of a pub/sub frame; undefined for other replies. In RESP2 a message looks like a list, but a
   * subscribed client cannot ask for lists.
   */
  #pubSubKind(start: ByteString, source: Command | null): string | undefined {
    const kind = PUB_SUB.exec(start)?.[1];
    if (kind === undefined || start[0] === '>') return kind;
    const isSubscriber =
      this.#mayGetLateMessages ||
      this.#subscriptions.size > 0 ||
      SUBSCRIPTION_COMMAND.test(source?.name ?? '');
    return isSubscriber && !this.#isResp3 ? kind : undefined;
  }

  #confirm(kind: string, frame: ReplyFrame, source: Command | null): void {
    const channel = decodeReplyItem(frame).items?.[1]?.text ?? null;
    if (this.#executing.length > 0) this.#mayGetLateMessages = true;
    const family = kind.replace('unsub', 'sub');
    const channels = this.#subscriptions.get(family) ?? new HashSet();
    if (kind === family) channels.add(channel ?? '');
    else if (channel !== null) channels.delete(channel);
    if (channels.size > 0) this.#subscriptions.set(family, channels);
    else this.#subscriptions.delete(family);
    // Pass on a confirmation that answers no command, such as the `sunsubscribe` that the server sends when
    // the slot of a shard channel moves.
    if (source?.name !== kind || (source.argv[this.#confirmations + 1] ?? channel) !== channel) {
      this.#pass(frame);
      return;
    }
    const named = source.argv.length - 1;
    if (named === 0 ? channels.size === 0 : ++this.#confirmations === named)
      this.#complete(frame, source, true);
    else this.#emit({ frame, command: this.oldest, source, isPush: true, isLast: false });
  }

  /**
   * Splits the reply to EXEC. A queued SUBSCRIBE puts more replies into EXEC's array than its header counts,
   * so each is matched separately.
   */
  #unpack(frame: ReplyFrame, header: ByteString, queued: Command[]): void {
    this.#queued = null;
    this.#executing = queued.reverse();
    this.#emit({ frame: [header], command: this.oldest, source: null, isPush: false, isLast: false });
    const decoder = new ReplyDecoder((element) => this.receive(element));
    let skipped = header.length;
    for (const piece of frame) {
      decoder.push(piece.slice(skipped));
      skipped = Math.max(0, skipped - piece.length);
    }
  }

  /** Tracks how an answered command has changed the connection's state on the server. */
  #follow(source: Command, start: ByteString): void {
    if (this.#queued !== null && start === '+QUEUED\r\n') {
      this.#queued.push(source);
      return;
    }
    const { name } = source;
    if (name === 'exec') this.#queued = null;
    if (start[0] === '-') return;
    if (name === 'multi') this.#queued = [];
    else if (name === 'discard') this.#queued = null;
    else if (name === 'hello') this.#isResp3 = start[0] === '%';
    else if (name === 'monitor') this.#isMonitor = true;
    else if (name === 'reset') {
      this.#queued = null;
      this.#subscriptions.clear();
      this.#isResp3 = false;
      this.#isMonitor = false;
    }
  }

  #pass(frame: ReplyFrame): void {
    const command = this.#executing.length > 0 ? this.oldest : null;
    this.#emit({ frame, command, source: null, isPush: true, isLast: false });
  }

  #complete(frame: ReplyFrame, source: Command, isPush: boolean): void {
    const command = this.oldest;
    this.#confirmations = 0;
    if (this.#executing.pop() === undefined && frame.length > 0) this.#mayGetLateMessages = false;
    const isLast = this.#executing.length === 0;
    if (isLast) this.#unanswered.popHead();
    this.#emit({ frame, command, source, isPush, isLast });
  }

  #skipSilent(): void {
    for (let command = this.oldest; command !== null && this.#isSilent(command); command = this.oldest)
      this.#complete([], command, false);
  }

  #isSilent({ name, argv }: Command): boolean {
    if (argv.length === 0) return true;
    if (this.#queued !== null || (this.#subscriptions.size > 0 && !this.#isResp3)) return false;
    if (name === 'monitor') return this.#isMonitor && argv.length === 1;
    return name === 'replconf' && argv.length % 2 === 1 && /^(?:get)?ack$/i.test(argv[1] ?? '');
  }
}
