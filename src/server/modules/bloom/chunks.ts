/**
 * SCANDUMP and LOADCHUNK of Bloom and cuckoo filters. A header comes first, at position 1. The bytes of the layers follow,
 * and the position of each chunk is 1 plus the offset of its end.
 */
import type { ModuleValue } from '../../keyspace/values/module-value.js';
import { RdbFormatError } from '../../rdb/rdb-format-error.js';
import { type ByteString, byteStringToBytes, bytesToByteString } from '../../resp/byte-string.js';
import { OK, type Reply } from '../../resp/reply.js';
import { type BloomCommandCall, integerArgumentOrFail, throwBloomError } from './declare.js';
import { assertValidRdbValue } from './stored.js';

const MAX_CHUNK_BYTES = 16 * 2 ** 20;

interface ChunkedFilter extends ModuleValue {
  readonly layers: readonly { readonly data: Uint8Array }[];
  header(): ByteString;
}

/** The fields of a little-endian header without padding. Each is an unsigned integer of this many bytes, or a `double`. */
type Layout<Name extends string> = Readonly<Record<Name, 1 | 2 | 4 | 8 | 'double'>>;

export class HeaderFormat<Name extends string> {
  readonly length: number;
  readonly #fields: { name: Name; kind: Layout<Name>[Name]; at: number }[] = [];

  constructor(layout: Layout<Name>) {
    let at = 0;
    for (const name in layout) {
      const kind: Layout<Name>[Name] = layout[name];
      this.#fields.push({ name, kind, at });
      at += kind === 'double' ? 8 : Number(kind);
    }
    this.length = at;
  }

  pack(values: Readonly<Record<Name, number>>): ByteString {
    const bytes = Buffer.alloc(this.length);
    for (const { name, kind, at } of this.#fields) {
      if (kind === 'double') bytes.writeDoubleLE(values[name], at);
      else if (kind === 8) bytes.writeBigUInt64LE(BigInt(values[name]), at);
      else bytes.writeUIntLE(values[name], at, Number(kind));
    }
    return bytesToByteString(bytes);
  }

  /** @throws RdbFormatError */
  unpack(header: ByteString): Record<Name, number> {
    assertValidRdbValue(header.length === this.length);
    const bytes = Buffer.from(header, 'latin1');
    const values = this.#fields.map(({ name, kind, at }) => {
      if (kind === 'double') return [name, bytes.readDoubleLE(at)];
      return [name, kind === 8 ? Number(bytes.readBigUInt64LE(at)) : bytes.readUIntLE(at, Number(kind))];
    });
    return Object.fromEntries(values);
  }
}

/** The bytes from `offset`, counted across all layers, to the end of the layer that contains it. */
function restOfLayer({ layers }: ChunkedFilter, offset: number): Uint8Array | undefined {
  for (const { data } of layers) {
    if (offset >= 0 && offset < data.length) return data.subarray(offset);
    offset -= data.length;
  }
  return undefined;
}

export function scanDump(filter: ChunkedFilter, position: number, end: Reply): Reply {
  if (position === 0) return [1, filter.header()];
  const chunk = restOfLayer(filter, position - 1)?.subarray(0, MAX_CHUNK_BYTES);
  return chunk === undefined ? [0, end] : [position + chunk.length, bytesToByteString(chunk)];
}

export function loadChunk<Filter extends ChunkedFilter>(
  call: BloomCommandCall<Filter>,
  fromHeader: (header: ByteString) => Filter,
): Reply {
  const [given, data = ''] = call.args;
  const position = integerArgumentOrFail(given, 'ERR Second argument must be numeric');
  if (position === 1 && call.find() === null) {
    try {
      call.store(fromHeader(data));
    } catch (error) {
      if (error instanceof RdbFormatError) throwBloomError('ERR received bad data');
      throw error;
    }
    return call.changed(OK);
  }
  const target = restOfLayer(call.get(), position - 1 - data.length);
  if (target === undefined || target.length < data.length) return throwBloomError('ERR received bad data');
  target.set(byteStringToBytes(data));
  return call.changed(OK);
}
