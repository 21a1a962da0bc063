/** Counts the requests of the MongoDB wire protocol against their last replies. */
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

const [OP_QUERY, OP_COMPRESSED, OP_MSG] = [2004, 2012, 2013];
const MORE_TO_COME = 1 << 1;
/** The byte offset of the first key in the body of an OP_MSG, which names the command. */
const COMMAND_AT = 26;
const WRITE = /^(insert|update|delete|findAndModify)\b/;
const READ = /^(find|aggregate|count|distinct|getMore)\b/;
const HELLO = /^(hello|ismaster)\0/i;
/** The type and the name of the field by which a server offers to stream its heartbeats. */
const STREAMING_OFFER = '\x03topologyVersion\0';
const LONGEST_NAME = 'findAndModify'.length;
/**
 * The reason given for a pending streaming `hello`, in case editReply() has missed the offer. The MongoDB
 * driver clears its pool if that reply takes 40 s, so the clock must not jump over it.
 */
const OWES_HELLO = 'streams heartbeats to the driver (add serverMonitoringMode=poll to its URL)';

const messageLength = (start: Buffer): number | null => (start.length < 4 ? null : start.readInt32LE(0));
const opCodeOf = (message: Buffer): number => message.readInt32LE(12);
const hasMoreToCome = (message: Buffer): boolean =>
  opCodeOf(message) === OP_MSG && (message.readInt32LE(16) & MORE_TO_COME) !== 0;

export function isMongoDbHandshake(request: Buffer): boolean {
  return (
    request.length >= 16 && request.readInt32LE(8) === 0 && [OP_QUERY, OP_MSG].includes(opCodeOf(request))
  );
}

export class MongoDbProtocol implements DatabaseProtocol {
  readonly name = 'MongoDB';
  readonly requests = new MessageFramer(MAX_REQUEST_BYTES, messageLength, (message) =>
    this.#onRequest(message),
  );
  readonly replies = new MessageFramer(MAX_REPLY_BYTES, messageLength, (message) => {
    if (!hasMoreToCome(message) && --this.#open < 0) throw new CannotFollow(UNSOLICITED_MESSAGE_TEXT);
  });
  statementCount = 0;
  readonly #onStatement: OnStatement;
  #open = 0;
  #isMonitor = false;
  /** Whether the latest request was a `hello` of the driver itself, which has no session. */
  #isDriversHello = false;

  constructor(onStatement: OnStatement) {
    this.#onStatement = onStatement;
  }

  get owed(): string | null {
    return this.#open === 0 ? null : this.#isMonitor ? OWES_HELLO : OWES_REPLY_TEXT;
  }

  /**
   * Renames the offer to stream heartbeats, which come in real time and are always owed. The driver then polls,
   * as it does with servers before 4.4, so that its connections are idle between two heartbeats.
   */
  editReply(bytes: Buffer): void {
    const at = this.#isDriversHello ? bytes.indexOf(STREAMING_OFFER, 0, 'latin1') : -1;
    if (at >= 0) bytes.write('_', at + 1);
  }

  #onRequest(message: Buffer): void {
    if (opCodeOf(message) === OP_COMPRESSED) throw new CannotFollow('uses compression');
    // Documents are not SQL, so only the name of a write and $$NOW are passed on.
    const command = message.toString('latin1', COMMAND_AT, COMMAND_AT + LONGEST_NAME);
    this.#isDriversHello =
      opCodeOf(message) === OP_QUERY || (HELLO.test(command) && !message.includes('lsid\0'));
    const write = WRITE.exec(command);
    if (write !== null || READ.test(command)) this.statementCount++;
    if (write !== null) this.#onStatement(write[0]);
    if (message.includes('$$NOW')) this.#onStatement('$$NOW');
    this.#isMonitor = message.includes('maxAwaitTimeMS\0') && message.includes('topologyVersion\0');
    if (!hasMoreToCome(message)) this.#open++;
  }
}
