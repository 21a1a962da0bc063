/** The options of readSnapshot(), which select the keys that it takes. */
import type { ReadSnapshotOptions } from '../../../../api/types/snapshot.js';
import { checkOptions, describeValue, isPlainObject } from '../../../../base/arguments.js';
import { type ByteString, toByteString } from '../../../../server/resp/byte-string.js';
import { globMatches } from '../../../../server/structures/glob.js';
import { rejectReadSnapshot } from './limits.js';

/** The most databases that a warning lists. */
const LISTED_DATABASES = 16;

/** Separates the files from the options that may follow them. */
export function splitSourcesAndOptions(args: readonly unknown[]): {
  sources: readonly unknown[];
  selection: KeySelection;
} {
  const last = args.at(-1);
  // An object with an href counts as a URL.
  if (!isPlainObject(last) || 'href' in last) return { sources: args, selection: new KeySelection({}) };
  checkOptions('readSnapshot()', last, ['match', 'fromDb']);
  return { sources: args.slice(0, -1), selection: new KeySelection(last) };
}

export class KeySelection {
  /** Whether an option is given, so that keys may be left out. */
  readonly isPartial: boolean;
  readonly #match: readonly string[] | undefined;
  readonly #patterns: readonly ByteString[] | null;
  readonly #fromDb: number | undefined;
  /** Databases with keys that were left out. */
  readonly #passedOver = new Set<number>();

  constructor({ match, fromDb }: ReadSnapshotOptions) {
    const patterns = match === undefined ? undefined : [match].flat();
    if (patterns?.some((pattern) => typeof pattern !== 'string'))
      rejectReadSnapshot(
        `match must be a pattern such as 'session:*', or an array of patterns, got ${describeValue(match)}`,
      );
    if (fromDb !== undefined && !(Number.isSafeInteger(fromDb) && fromDb >= 0))
      rejectReadSnapshot(`fromDb must be the number of a database, such as 1, got ${describeValue(fromDb)}`);
    this.isPartial = match !== undefined || fromDb !== undefined;
    this.#match = patterns;
    // As in SCAN, a single asterisk also matches the empty name.
    this.#patterns = patterns === undefined || patterns.includes('*') ? null : patterns.map(toByteString);
    this.#fromDb = fromDb;
  }

  takes(db: number, name: ByteString): boolean {
    const isTaken =
      (this.#fromDb ?? db) === db && (this.#patterns?.some((pattern) => globMatches(pattern, name)) ?? true);
    if (!isTaken && this.#passedOver.size < LISTED_DATABASES) this.#passedOver.add(db);
    return isTaken;
  }

  /** The database into which a selected key goes. */
  targetOf(db: number): number {
    return this.#fromDb === undefined ? db : 0;
  }

  /** The warning for a selection that has found no key. */
  explainEmpty(): string {
    const where = this.#fromDb === undefined ? '' : ` in database ${this.#fromDb}`;
    const matching =
      this.#match === undefined ? '' : ` that matches ${this.#match.map(describeValue).join(' or ') || '[]'}`;
    const others = [...this.#passedOver].sort((one, other) => one - other);
    const hint =
      others.length === 0
        ? ''
        : ` The other keys are in database${others.length > 1 ? 's' : ''} ${others.join(', ')}.`;
    return `the snapshot is empty, because the files have no key${where}${matching}.${hint}`;
  }
}
