/** Follows the replies to the commands of the MySQL protocol, which MariaDB also speaks. */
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

const HEADER_BYTES = 4;
const MAX_PAYLOAD_BYTES = 0xff_ff_ff;

// Capabilities of the client
const COMPRESSION = (1 << 5) | (1 << 26);
const DEPRECATE_EOF = 1 << 24;
const OPTIONAL_METADATA = 1 << 25;
/** The only extension of MariaDB that leaves the sequence of packets as it is. */
const MARIADB_EXTENDED_METADATA = 1 << 3;

const MORE_RESULTS = 1 << 3;

// First bytes of a reply
const [OK, LOCAL_FILE, EOF, ERROR] = [0, 0xfb, 0xfe, 0xff];

const [QUERY, PREPARE, EXECUTE] = [0x03, 0x16, 0x17];
/**
 * The commands that are answered with one OK packet: QUIT, INIT_DB, PING, CHANGE_USER, STMT_RESET and
 * RESET_CONNECTION.
 */
const ENDED_BY_OK = [0x01, 0x02, 0x0e, 0x11, 0x1a, 0x1f];
/** The commands that get no reply: STMT_SEND_LONG_DATA and STMT_CLOSE. */
const UNANSWERED = [0x18, 0x19];

/** A generator that is given the payload of each packet of one reply, and returns after the last. */
type Reader = Generator<void, void, Buffer>;

const packetLength = (start: Buffer): number | null =>
  start.length < HEADER_BYTES ? null : HEADER_BYTES + start.readUIntLE(0, 3);
const integerBytes = (first: number): number => (first < 251 ? 1 : first === 252 ? 3 : first === 253 ? 4 : 9);

export function isMySqlHandshake(greeting: Buffer): boolean {
  return greeting[3] === 0 && greeting[4] === 10 && greeting.length === packetLength(greeting);
}

export class MySqlProtocol implements DatabaseProtocol {
  readonly name = 'MySQL';
  readonly requests = new MessageFramer(MAX_REQUEST_BYTES, packetLength, (packet) => this.#onRequest(packet));
  readonly replies = new MessageFramer(MAX_REPLY_BYTES, packetLength, (packet, length) =>
    this.#onReply(packet.subarray(HEADER_BYTES), length - HEADER_BYTES),
  );
  statementCount = 0;
  readonly #onStatement: OnStatement;
  #reader: Reader | null = null;
  /** Whether EOF packets end definitions and rows. Null before the client's first packet. */
  #usesEof: boolean | null = null;
  #isContinued = false;

  constructor(onStatement: OnStatement) {
    this.#onStatement = onStatement;
    this.#expect(untilOk());
  }

  get owed(): string | null {
    return this.#reader === null ? null : OWES_REPLY_TEXT;
  }

  #onRequest(packet: Buffer): void {
    this.#usesEof ??= usesEof(packet);
    // The sequence number is 0 only in the first packet of a command.
    if (packet[3] !== 0) return;
    if (this.#reader !== null) throw new CannotFollow('was sent a command before the end of a reply');
    const command = packet.readUInt8(HEADER_BYTES);
    if (command === QUERY || command === EXECUTE) this.statementCount++;
    if (command === QUERY || command === PREPARE)
      this.#onStatement(packet.toString('latin1', HEADER_BYTES + 1));
    if (command === QUERY || command === EXECUTE) this.#expect(results(this.#usesEof));
    else if (command === PREPARE) this.#expect(prepared(this.#usesEof));
    else if (ENDED_BY_OK.includes(command)) this.#expect(untilOk());
    else if (!UNANSWERED.includes(command)) throw new CannotFollow(`was sent the unknown command ${command}`);
  }

  #onReply(payload: Buffer, length: number): void {
    const isContinuation = this.#isContinued;
    this.#isContinued = length === MAX_PAYLOAD_BYTES;
    if (isContinuation) return;
    if (this.#reader === null) throw new CannotFollow(UNSOLICITED_MESSAGE_TEXT);
    // A full packet starts a row, even if its first byte is that of EOF.
    if (this.#isContinued) return;
    if (payload[0] === ERROR || this.#reader.next(payload).done) this.#reader = null;
  }

  #expect(reader: Reader): void {
    reader.next();
    this.#reader = reader;
  }
}

function usesEof(handshakeResponse: Buffer): boolean {
  const capabilities = handshakeResponse.readUInt32LE(HEADER_BYTES);
  const extensions = handshakeResponse.readUInt32LE(HEADER_BYTES + 28);
  if (capabilities & COMPRESSION) throw new CannotFollow('uses compression');
  if (capabilities & OPTIONAL_METADATA || extensions & ~MARIADB_EXTENDED_METADATA)
    throw new CannotFollow('uses extensions of the protocol');
  return (capabilities & DEPRECATE_EOF) === 0;
}

function* untilOk(): Reader {
  while ((yield)[0] !== OK);
}

function* definitions(count: number, usesEof: boolean): Reader {
  for (let left = count > 0 && usesEof ? count + 1 : count; left > 0; left--) yield;
}

function* prepared(usesEof: boolean): Reader {
  const first = yield;
  const [columns, parameters] = [first.readUInt16LE(5), first.readUInt16LE(7)];
  yield* definitions(parameters, usesEof);
  yield* definitions(columns, usesEof);
}

function* results(usesEof: boolean): Reader {
  for (let status = MORE_RESULTS; status & MORE_RESULTS; ) {
    let payload = yield;
    if (payload[0] === LOCAL_FILE) continue;
    if (payload[0] !== OK) {
      yield* definitions(payload[0] === 252 ? payload.readUInt16LE(1) : payload.readUInt8(0), usesEof);
      do payload = yield;
      while (payload[0] !== EOF);
    }
    status = payload[0] === EOF && usesEof ? payload.readUInt16LE(3) : statusOfOk(payload);
  }
}

/**
 * Reads the status flags of an OK packet, which follow the number of affected rows and the last insert id.
 */
function statusOfOk(payload: Buffer): number {
  const idAt = 1 + integerBytes(payload.readUInt8(1));
  return payload.readUInt16LE(idAt + integerBytes(payload.readUInt8(idAt)));
}
