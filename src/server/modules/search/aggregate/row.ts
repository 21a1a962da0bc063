/** The rows that pass through the steps of FT.AGGREGATE and FT.HYBRID. */
import type { ByteString } from '../../../resp/byte-string.js';
import { type Cell, NEGATIVE_NAN, shownOf, type Value } from '../values.js';
import type { Properties } from './expression.js';

export class Row implements Properties {
  readonly cells: Map<ByteString, Cell>;

  constructor(cells: Iterable<readonly [ByteString, Cell]> = []) {
    this.cells = new Map(cells);
  }

  get(name: ByteString): Value | undefined {
    return this.cells.get(name)?.[0];
  }

  hasNanSign(name: ByteString): boolean {
    return this.cells.get(name)?.[1] === NEGATIVE_NAN;
  }

  /** The row as expressions see it after `LOAD *` on a hash: a NUMERIC field has its original text. */
  asWritten(): Properties {
    return {
      get: (name) => {
        const cell = this.cells.get(name);
        return cell && (Number.isNaN(cell[0]) ? cell[0] : shownOf(cell));
      },
      hasNanSign: (name) => this.hasNanSign(name),
    };
  }

  set(name: ByteString, value: Value): this {
    this.cells.set(name, [value]);
    return this;
  }
}
