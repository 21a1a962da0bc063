/** Counts the requests of the PostgreSQL protocol, version 3, against the replies that end them. */
import {
  CannotFollow,
  Framer,
  MAX_REPLY_BYTES,
  MAX_REQUEST_BYTES,
  type OnStatement,
  OWES_REPLY,
  type Protocol,
  SENT_UNASKED,
} from './protocol.js';

const SSL_REQUEST = 80_877_103;
/** For each type of request, the types of reply that end it. Only the end of the socket ends Terminate. */
const ENDS = new Map(
  Object.entries({ Q: 'Z', S: 'Z', F: 'Z', P: '1', B: '2', C: '3', D: 'Tn', E: 'CIs', X: '' }),
);
const EXTENDED = 'PBCDE';

const isStartup = (message: Buffer): boolean => message.readUInt16BE(4) === 3;
const typeOf = (message: Buffer): string => String.fromCharCode(message.readUInt8(0));
const typedLength = (start: Buffer): number | null => (start.length < 5 ? null : 1 + start.readInt32BE(1));

export function startsPostgres(request: Buffer): boolean {
  if (request.length < 8 || request.length !== request.readInt32BE(0)) return false;
  return isStartup(request) || request.readInt32BE(4) === SSL_REQUEST;
}

export class Postgres implements Protocol {
  readonly name = 'PostgreSQL';
  readonly requests = new Framer(
    MAX_REQUEST_BYTES,
    (start) => (this.#hasStarted ? typedLength(start) : start.length < 4 ? null : start.readInt32BE(0)),
    (message) => this.#onRequest(message),
  );
  readonly replies = new Framer(
    MAX_REPLY_BYTES,
    (start) => (this.#awaitsSslAnswer ? 1 : typedLength(start)),
    (message) => this.#onReply(typeOf(message)),
  );
  readonly #onStatement: OnStatement;
  /** The types of the requests, of which the first `#ended` have ended. The startup ends like a query. */
  #sent = ['Q'];
  #ended = 0;
  #hasStarted = false;
  #awaitsSslAnswer = false;
  /** After an error in the extended protocol, the server discards everything up to a Sync. */
  #isDiscarding = false;

  constructor(onStatement: OnStatement) {
    this.#onStatement = onStatement;
  }

  get owed(): string | null {
    return this.#sent.length > 0 ? OWES_REPLY : null;
  }

  #onRequest(message: Buffer): void {
    if (!this.#hasStarted) {
      this.#hasStarted = isStartup(message);
      this.#awaitsSslAnswer = !this.#hasStarted;
      // Its parameters can set a session timeout.
      this.#onStatement(message.toString('latin1', 8));
      return;
    }
    const type = typeOf(message);
    if (type === 'Q' || type === 'P') this.#onStatement(message.toString('latin1', 5));
    if (type === 'S' || type === 'X') this.#isDiscarding = false;
    if (ENDS.has(type) && !this.#isDiscarding) this.#sent.push(type);
  }

  #onReply(type: string): void {
    const request = this.#sent[this.#ended];
    if (this.#awaitsSslAnswer) this.#awaitsSslAnswer = false;
    else if (type === 'A' || request === undefined) throw new CannotFollow(SENT_UNASKED);
    else if (ENDS.get(request)?.includes(type)) this.#ended++;
    else if (type === 'E' && EXTENDED.includes(request)) {
      const sync = this.#sent.indexOf('S', this.#ended);
      this.#isDiscarding = sync < 0;
      this.#ended = sync < 0 ? this.#sent.length : sync;
    }
    if (this.#ended * 2 >= this.#sent.length) [this.#sent, this.#ended] = [this.#sent.slice(this.#ended), 0];
  }
}
