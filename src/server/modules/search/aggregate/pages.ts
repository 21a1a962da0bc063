/** Reads the rows of a pipeline: all at once, or a page at a time for a cursor. */
import type { Reply } from '../../../resp/reply.js';
import { SearchError } from '../errors.js';
import { fieldsReply, resultsReply, simpleKeyMap } from '../replies.js';
import { VALUE_NOT_FOUND } from './expression.js';
import type { Pipeline } from './pipeline.js';
import type { AggregateRow } from './row.js';

export interface RowPage {
  readonly rows: readonly Reply[];
  readonly total: number;
  readonly warnings: readonly string[];
  readonly isLast: boolean;
}

export class RowPager {
  readonly #pipeline: Pipeline;
  readonly #rows: Iterator<AggregateRow>;
  #warnings: string[];

  /** @param warnings the query's warnings, which are sent with the first page. */
  constructor(pipeline: Pipeline, rows: Iterable<AggregateRow>, warnings: readonly string[]) {
    this.#pipeline = pipeline;
    this.#rows = pipeline.run(rows);
    this.#warnings = [...warnings];
  }

  /**
   * Reads up to `size` rows. A row that fails ends the query: with an error if it is the first of its page, and
   * otherwise with a warning.
   * @param countsEarly fixes the reply's total number of results after the first row, because RESP2 sends it ahead of
   * the rows.
   * @param warnsOfMissing makes a missing value a warning in the first row too.
   */
  next(size: number, countsEarly: boolean, warnsOfMissing = false): RowPage {
    const { progress } = this.#pipeline;
    const warnings = this.#warnings;
    const rows: Reply[] = [];
    let earlyTotal: number | undefined;
    this.#warnings = [];
    progress.total = 0;
    try {
      for (progress.wanted = size; progress.wanted > 0; progress.wanted--) {
        const { done, value } = this.#rows.next();
        if (done) break;
        if (countsEarly) earlyTotal ??= progress.total;
        rows.push(fieldsReply(this.#pipeline.fieldsOf(value)));
      }
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      if (rows.length === 0 && !(warnsOfMissing && error.message.startsWith(VALUE_NOT_FOUND))) throw error;
      warnings.push(error.message);
    }
    return { rows, total: earlyTotal ?? progress.total, warnings, isLast: rows.length < size };
  }
}

export function pageReply({ total, rows, warnings }: Omit<RowPage, 'isLast'>, protocol: number): Reply {
  if (protocol === 2) return [total, ...rows];
  const maps = rows.map((row) => simpleKeyMap({ extra_attributes: row, values: [] }));
  return resultsReply(total, maps, warnings);
}
