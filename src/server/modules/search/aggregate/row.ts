/** The rows that pass through the steps of FT.AGGREGATE and FT.HYBRID. */
import type { ByteString } from '../../../resp/byte-string.js';
import type { Cell, Value } from '../values.js';
import type { Properties } from './expression.js';

export class Row implements Properties {
  readonly cells: Map<ByteString, Cell>;

  constructor(cells: Iterable<readonly [ByteString, Cell]> = []) {
    this.cells = new Map(cells);
  }

  get(name: ByteString): Value | undefined {
    return this.cells.get(name)?.[0];
  }

  set(name: ByteString, value: Value): this {
    this.cells.set(name, [value]);
    return this;
  }
}
