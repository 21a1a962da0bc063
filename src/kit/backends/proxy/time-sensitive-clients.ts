/** advance() cannot move the clock of a real server, so it rewrites TTLs. This tracks the clients that could tell the difference. */
import { realNowMs } from '../../../runtime/natives.js';
import type { ClientSession } from '../../../server/node/clients/client-session.js';
import { decodeReplyItem, type ReplyFrame } from '../../../server/resp/reply-decoder.js';
import type { SentCommand } from './reply-matcher.js';

const CALLS_TIME = /call\s*\(?\s*['"]time['"]/i;
const KEYSPACE_CHANNEL = /^(?:__key|_*[*?[])/;

export class TimeSensitiveClients {
  /** Clients that have subscribed to keyspace notifications. */
  readonly listeners = new Set<ClientSession>();
  /** While set, the `expire` events that rewriting TTLs causes are dropped. */
  isRewritingTtls = false;
  readonly #watching = new Set<ClientSession>();
  readonly #tracking = new Set<ClientSession>();
  #scriptReadsClock = false;
  #pausedUntilMs = 0;

  /**
   * Describes a use of the server's clock, such as CLIENT PAUSE, that advance() cannot imitate; null if none.
   */
  get ofClock(): string | null {
    if (this.#pausedUntilMs > realNowMs()) return 'CLIENT PAUSE is in effect';
    return this.#scriptReadsClock ? 'a script reads the server clock with TIME' : null;
  }

  /**
   * Describes a client that would see a key as modified when advance() rewrites its TTL, because of WATCH or
   * CLIENT TRACKING. Null if there is no such client.
   */
  get ofKeyChanges(): string | null {
    if (this.#watching.size > 0) return 'a client has keys under WATCH';
    return this.#tracking.size > 0 ? 'a client uses CLIENT TRACKING' : null;
  }

  /** Called for every command that the server has run without an error. */
  follow(session: ClientSession, { name, argv }: SentCommand): void {
    switch (name) {
      case 'watch':
        this.#watching.add(session);
        break;
      case 'reset':
        this.forget(session);
        break;
      case 'subscribe':
      case 'psubscribe':
        if (argv.some((channel) => KEYSPACE_CHANNEL.test(channel))) this.listeners.add(session);
        break;
      case 'eval':
      case 'eval_ro':
        this.#scriptReadsClock ||= CALLS_TIME.test(argv[1] ?? '');
        break;
      case 'script':
      case 'function':
        this.#scriptReadsClock ||= CALLS_TIME.test(argv.at(-1) ?? '');
        break;
      case 'client':
        this.#followClient(
          session,
          argv.slice(1, 3).map((word) => word.toLowerCase()),
        );
        break;
      default:
    }
  }

  /** Notes the end of a WATCH. It is called for errors too, because EXEC ends WATCH even when it fails. */
  onAnswered(session: ClientSession, { name }: SentCommand): void {
    if (name === 'exec' || name === 'discard' || name === 'unwatch') this.#watching.delete(session);
  }

  isFalseEvent(message: ReplyFrame): boolean {
    if (!this.isRewritingTtls) return false;
    const [channel, payload] = decodeReplyItem(message).items?.slice(-2) ?? [];
    const [, kind, rest] = /^__key(space|event)@\d+__:(.*)/s.exec(channel?.text ?? '') ?? [];
    return /^h?expire$/.test((kind === 'space' ? payload?.text : rest) ?? '');
  }

  forget(session: ClientSession): void {
    for (const sessions of [this.listeners, this.#watching, this.#tracking]) sessions.delete(session);
  }

  /** Forgets scripts, functions and CLIENT PAUSE, after a reset of the cluster has removed them. */
  reset(): void {
    this.#scriptReadsClock = false;
    this.#pausedUntilMs = 0;
  }

  #followClient(session: ClientSession, [subcommand, value]: readonly string[]): void {
    if (subcommand === 'pause')
      this.#pausedUntilMs = Math.max(this.#pausedUntilMs, realNowMs() + Number(value));
    else if (subcommand === 'unpause') this.#pausedUntilMs = 0;
    else if (subcommand === 'tracking' && value === 'on') this.#tracking.add(session);
    else if (subcommand === 'tracking') this.#tracking.delete(session);
  }
}
