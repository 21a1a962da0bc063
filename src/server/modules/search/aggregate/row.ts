/** The rows that pass through the steps of FT.AGGREGATE and FT.HYBRID. */
import type { ByteString } from '../../../resp/byte-string.js';
import { displayValueOf, NEGATIVE_NAN, type SearchValue, type ValueWithText } from '../values.js';
import type { RowProperties } from './expression.js';

export class AggregateRow implements RowProperties {
  readonly cells: Map<ByteString, ValueWithText>;

  constructor(cells: Iterable<readonly [ByteString, ValueWithText]> = []) {
    this.cells = new Map(cells);
  }

  get(name: ByteString): SearchValue | undefined {
    return this.cells.get(name)?.[0];
  }

  hasNanSign(name: ByteString): boolean {
    return this.cells.get(name)?.[1] === NEGATIVE_NAN;
  }

  /** The row as expressions see it after `LOAD *` on a hash: a NUMERIC field has its original text. */
  asWritten(): RowProperties {
    return {
      get: (name) => {
        const cell = this.cells.get(name);
        return cell && (Number.isNaN(cell[0]) ? cell[0] : displayValueOf(cell));
      },
      hasNanSign: (name) => this.hasNanSign(name),
    };
  }

  set(name: ByteString, value: SearchValue): this {
    this.cells.set(name, [value]);
    return this;
  }
}
