/** Cuts what a server sends into whole replies, without reading what is in them. https://redis.io/docs/latest/develop/reference/protocol-spec/ */

/** Marks of what is one line. */
const LINES = new Set([...'+-:_,#('].map((mark) => mark.charCodeAt(0)));
/** Of what has a length and as many bytes behind it. */
const BULKS = new Set([...'$=!'].map((mark) => mark.charCodeAt(0)));
const MAP = '%'.charCodeAt(0);
const ATTRIBUTE = '|'.charCodeAt(0);
const PUSH = '>'.charCodeAt(0);
const CR = 13;

export interface WholeReply {
  readonly bytes: Buffer;
  /** Nobody asked for it. */
  readonly isPush: boolean;
}

export class ReplySplitter {
  #pending: Buffer[] = [];
  #size = 0;
  /** Fewer bytes are not a whole reply: so a long one is not looked at again with every piece of it. */
  #needed = 1;

  push(chunk: Buffer): WholeReply[] {
    this.#pending.push(chunk);
    this.#size += chunk.length;
    if (this.#size < this.#needed) return [];
    const bytes = this.#pending.length === 1 ? chunk : Buffer.concat(this.#pending);
    const replies: WholeReply[] = [];
    let start = 0;
    while (start < bytes.length) {
      const end = endOf(bytes, start);
      if (end > bytes.length) {
        this.#needed = end - start;
        break;
      }
      replies.push({ bytes: bytes.subarray(start, end), isPush: bytes[start] === PUSH });
      start = end;
    }
    const rest = bytes.subarray(start);
    this.#pending = rest.length === 0 ? [] : [rest];
    this.#size = rest.length;
    if (rest.length === 0) this.#needed = 1;
    return replies;
  }
}

/** @returns where the reply that begins there ends; beyond the bytes when it is not whole, by as much as is missing at least. */
function endOf(bytes: Buffer, start: number): number {
  let position = start;
  for (let left = 1; left > 0; left--) {
    const mark = bytes[position];
    const lineEnd = bytes.indexOf(CR, position);
    if (mark === undefined || lineEnd < 0 || lineEnd + 2 > bytes.length) return bytes.length + 1;
    const afterLine = lineEnd + 2;
    if (LINES.has(mark)) {
      position = afterLine;
      continue;
    }
    const length = Number(bytes.toString('latin1', position + 1, lineEnd));
    if (BULKS.has(mark)) {
      position = length < 0 ? afterLine : afterLine + length + 2;
      if (position > bytes.length) return position;
      continue;
    }
    // What an attribute is about follows it.
    if (mark === ATTRIBUTE) left += 1;
    left += Math.max(0, mark === MAP || mark === ATTRIBUTE ? 2 * length : length);
    position = afterLine;
  }
  return position;
}
