/** Follows the plain text of one connection, to know whether a database may send anything on it. */
import { isMongoDbHandshake, MongoDbProtocol } from './mongodb.js';
import { isMySqlHandshake, MySqlProtocol } from './mysql.js';
import { isPostgresHandshake, PostgresProtocol } from './postgres.js';
import { CannotFollow, type DatabaseProtocol, type OnStatement, OWES_REPLY_TEXT } from './protocol.js';

export type Direction = 'requests' | 'replies';

export class DatabaseConnectionTracker {
  readonly #onStatement: OnStatement;
  /**
   * The parser of the database's protocol. Undefined before the first bytes; null if those were not of a
   * database.
   */
  #protocol: DatabaseProtocol | null | undefined;
  #parseProblem: string | null = null;

  constructor(onStatement: OnStatement) {
    this.#onStatement = onStatement;
  }

  /** The database product, such as "PostgreSQL"; null unless the peer is known to be a database. */
  get product(): string | null {
    return this.#protocol?.name ?? null;
  }

  get statementCount(): number {
    return this.#protocol?.statementCount ?? 0;
  }

  /** Why the database may send something, as the end of "the database, which …". Null: it will not. */
  get whyActive(): string | null {
    const protocol = this.#protocol;
    if (!protocol) return null;
    const isPartial = protocol.requests.isInsideMessage || protocol.replies.isInsideMessage;
    return this.#parseProblem ?? protocol.owed ?? (isPartial ? OWES_REPLY_TEXT : null);
  }

  add(direction: Direction, bytes: Buffer): void {
    if (bytes.length === 0) return;
    if (this.#protocol === undefined) this.#protocol = this.#recognize(direction, bytes);
    if (this.#parseProblem !== null) return;
    if (direction === 'replies') this.#protocol?.editReply?.(bytes);
    try {
      this.#protocol?.[direction].add(bytes);
    } catch (error) {
      // The error is not rethrown: the database driver gets the same bytes, and reports what is wrong with
      // them.
      this.#parseProblem =
        error instanceof CannotFollow ? error.message : 'has exchanged a malformed message';
    }
  }

  #recognize(direction: Direction, first: Buffer): DatabaseProtocol | null {
    if (direction === 'replies') return isMySqlHandshake(first) ? new MySqlProtocol(this.#onStatement) : null;
    if (isPostgresHandshake(first)) return new PostgresProtocol(this.#onStatement);
    return isMongoDbHandshake(first) ? new MongoDbProtocol(this.#onStatement) : null;
  }
}
