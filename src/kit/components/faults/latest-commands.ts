/** The last commands that clients sent to one node, with their replies. Secrets are removed when they are recorded. */
import { REDACTED, redactArguments } from '../../../base/secrets.js';
import type { Session } from '../../../server/commands/session.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { Reply } from '../../../server/resp/reply.js';
import { truncateArguments } from '../events/truncation.js';
import { errorCodeIn, replySummaryOf } from './reply-summary.js';

const KEPT = 64;
/** The number of characters above which a command is checked for truncation. */
const LONG = 2000;

type Argv = readonly ByteString[];

export interface LatestCommand {
  readonly session: Session;
  readonly argv: Argv;
  /** When the command arrived, in Unix milliseconds of virtual time. */
  readonly atMs: number;
  /** A one-line summary of the reply; null until the node has replied. */
  reply: ByteString | null;
  /** The code of an error reply, such as WRONGTYPE. */
  error: ByteString | null;
}

interface Entry extends LatestCommand {
  readonly hasSecret: boolean;
}

export class LatestCommands {
  readonly #entries: Entry[] = [];
  /** What was recorded in place of a redacted or truncated command. */
  readonly #recordedAs = new WeakMap<Argv, Argv>();
  #count = 0;

  /** @param name the original name of a command that may have been renamed. */
  add(session: Session, sent: Argv, name: string | undefined): void {
    const redacted = redactArguments(sent, name);
    let characters = 0;
    for (const { length } of redacted) characters += length + 1;
    const argv = characters > LONG ? truncateArguments(redacted) : redacted;
    if (argv !== sent) this.#recordedAs.set(sent, argv);
    const hasSecret = redacted !== sent || name === 'acl';
    this.#entries[this.#count++ % KEPT] = {
      session,
      argv,
      atMs: session.lastInteractionMs,
      reply: null,
      error: null,
      hasSecret,
    };
  }

  addReply(sent: Argv, reply: Reply): void {
    const entry = this.#entryOf(sent);
    if (entry === undefined) return;
    entry.error = errorCodeIn(reply);
    const summary = replySummaryOf(reply);
    // An error may quote the arguments, and ACL GENPASS returns a password.
    entry.reply = entry.hasSecret && summary !== 'OK' ? (entry.error ?? REDACTED) : summary;
  }

  /** The recorded commands, oldest first. */
  get list(): readonly LatestCommand[] {
    const oldest = this.#count % KEPT;
    return [...this.#entries.slice(oldest), ...this.#entries.slice(0, oldest)];
  }

  clear(): void {
    this.#entries.length = 0;
    this.#count = 0;
  }

  #entryOf(sent: Argv): Entry | undefined {
    const last = this.#entries[(this.#count - 1) % KEPT];
    if (last?.argv === sent) return last;
    const argv = this.#recordedAs.get(sent) ?? sent;
    return this.#entries.find((entry) => entry.argv === argv);
  }
}
