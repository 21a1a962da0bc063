/** Counts the requests of the PostgreSQL protocol, version 3, against the replies that end them. */
import {
  CannotFollow,
  type DatabaseProtocol,
  MAX_REPLY_BYTES,
  MAX_REQUEST_BYTES,
  MessageFramer,
  type OnStatement,
  OWES_REPLY_TEXT,
  UNSOLICITED_MESSAGE_TEXT,
} from './protocol.js';

const SSL_REQUEST = 80_877_103;
/** For each type of request, the types of reply that end it. Only the end of the socket ends Terminate. */
const ENDS = new Map(
  Object.entries({ Q: 'Z', S: 'Z', F: 'Z', P: '1', B: '2', C: '3', D: 'Tn', E: 'CIs', X: '' }),
);
const EXTENDED = 'PBCDE';

/** Matches a call of set_config() that gets the name of the setting as a parameter. */
const SET_CONFIG = /\bset_config\s*\(\s*(?:cast\s*\(\s*)?\$(\d+)[^,]{0,40},\s*(?:\$(\d+)|'(\w*)')?/gi;

const isStartup = (message: Buffer): boolean => message.readUInt16BE(4) === 3;
const typeOf = (message: Buffer): string => String.fromCharCode(message.readUInt8(0));
const typedLength = (start: Buffer): number | null => (start.length < 5 ? null : 1 + start.readInt32BE(1));

export function isPostgresHandshake(request: Buffer): boolean {
  if (request.length < 8 || request.length !== request.readInt32BE(0)) return false;
  return isStartup(request) || request.readInt32BE(4) === SSL_REQUEST;
}

/** The values of a Bind message, with '' for each that is not one word. A long message has been cut off. */
function parametersOf(message: Buffer, formatsAt: number): string[] {
  const countAt = (at: number): number => (at + 2 <= message.length ? message.readUInt16BE(at) : 0);
  const start = formatsAt + 2 + 2 * countAt(formatsAt);
  const words: string[] = [];
  for (let at = start + 2; words.length < countAt(start) && at + 4 <= message.length; ) {
    const end = at + 4 + Math.max(0, message.readInt32BE(at));
    words.push(/^\w+$/.exec(message.toString('latin1', at + 4, end))?.[0] ?? '');
    at = end;
  }
  return words;
}

export class PostgresProtocol implements DatabaseProtocol {
  readonly name = 'PostgreSQL';
  readonly requests = new MessageFramer(
    MAX_REQUEST_BYTES,
    (start) => (this.#hasStarted ? typedLength(start) : start.length < 4 ? null : start.readInt32BE(0)),
    (message) => this.#onRequest(message),
  );
  readonly replies = new MessageFramer(
    MAX_REPLY_BYTES,
    (start) => (this.#awaitsSslAnswer ? 1 : typedLength(start)),
    (message) => this.#onReply(typeOf(message)),
  );
  statementCount = 0;
  readonly #onStatement: OnStatement;
  /**
   * The message types of the client's requests, in order. The first `#ended` of them have been answered. The
   * initial 'Q' stands for the startup message, whose reply ends like that of a query.
   */
  #sent = ['Q'];
  #ended = 0;
  #hasStarted = false;
  #awaitsSslAnswer = false;
  /** After an error in the extended protocol, the server discards everything up to a Sync. */
  #isDiscarding = false;
  /** The calls that match SET_CONFIG, by the name of their prepared statement. */
  readonly #settings = new Map<string, RegExpExecArray[]>();

  constructor(onStatement: OnStatement) {
    this.#onStatement = onStatement;
  }

  get owed(): string | null {
    return this.#sent.length > 0 ? OWES_REPLY_TEXT : null;
  }

  #onRequest(message: Buffer): void {
    if (!this.#hasStarted) {
      this.#hasStarted = isStartup(message);
      this.#awaitsSslAnswer = !this.#hasStarted;
      // The parameters of the startup message can set a session timeout.
      this.#onStatement(message.toString('latin1', 8));
      return;
    }
    const type = typeOf(message);
    if (type === 'Q' || type === 'E') this.statementCount++;
    if (type === 'Q') this.#onStatement(message.toString('latin1', 5));
    if (type === 'P') this.#onParse(message.toString('latin1', 5));
    if (type === 'B' && this.#settings.size > 0) this.#onBind(message);
    if (type === 'S' || type === 'X') this.#isDiscarding = false;
    if (ENDS.has(type) && !this.#isDiscarding) this.#sent.push(type);
  }

  #onParse(text: string): void {
    const [name = ''] = text.split('\0', 1);
    const calls = [...text.matchAll(SET_CONFIG)];
    if (calls.length > 0) this.#settings.set(name, calls);
    else this.#settings.delete(name);
    this.#onStatement(text);
  }

  #onBind(message: Buffer): void {
    const nameAt = message.indexOf(0, 5) + 1;
    const nameEnd = message.indexOf(0, nameAt);
    const calls = this.#settings.get(message.toString('latin1', nameAt, nameEnd));
    if (calls === undefined) return;
    const words = parametersOf(message, nameEnd + 1);
    for (const [, name, value, literal = ''] of calls)
      this.#onStatement(
        `set_config('${words[Number(name) - 1] ?? ''}', '${words[Number(value) - 1] ?? literal}')`,
      );
  }

  #onReply(type: string): void {
    const request = this.#sent[this.#ended];
    if (this.#awaitsSslAnswer) this.#awaitsSslAnswer = false;
    // A notification answers no request. It shows that the connection listens, as after a LISTEN inside a function.
    else if (type === 'A') this.#onStatement('LISTEN ');
    else if (request === undefined) throw new CannotFollow(UNSOLICITED_MESSAGE_TEXT);
    else if (ENDS.get(request)?.includes(type)) this.#ended++;
    else if (type === 'E' && EXTENDED.includes(request)) {
      const sync = this.#sent.indexOf('S', this.#ended);
      this.#isDiscarding = sync < 0;
      this.#ended = sync < 0 ? this.#sent.length : sync;
    }
    if (this.#ended * 2 >= this.#sent.length) [this.#sent, this.#ended] = [this.#sent.slice(this.#ended), 0];
  }
}
