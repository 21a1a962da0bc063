/** Finds the command names in a chunk of requests without decoding it. */
import { asBuffer } from '../resp/byte-string.js';

const STAR = 0x2a;
const DOLLAR = 0x24;
const SPACE = 0x20;
const NEWLINE = 0x0a;
const ZERO = 0x30;
const LOWER_CASE_BIT = 0x20;
const LONGEST_NAME = 32;
const MAX_REMEMBERED = 4096;

/** The command names seen so far, by a hash of their bytes, so that a repeated name allocates no string. */
const remembered = new Map<number, string>();

/**
 * Returns the distinct command names, in lower case. They are only a hint. If the chunk starts inside a
 * request, the result can include other words and miss commands.
 */
export function commandNamesIn(chunk: Uint8Array): Set<string> {
  const names = new Set<string>();
  let expectsName = false;
  // An inline command is a line of its own. After an array header, such lines are parts of a value instead.
  let mayBeInline = true;
  for (let at = 0; at < chunk.length; ) {
    const first = chunk[at];
    if (first === STAR || first === DOLLAR) {
      let length = 0;
      for (at++; isDigit(chunk[at]); at++) length = length * 10 + (chunk[at] as number) - ZERO;
      at += 2;
      if (first === DOLLAR) {
        if (expectsName) addName(names, chunk, at);
        at += length + 2;
      }
      expectsName = first === STAR;
      mayBeInline = false;
    } else {
      if (mayBeInline) mayBeInline = addName(names, chunk, at);
      at = chunk.indexOf(NEWLINE, at) + 1 || chunk.length;
    }
  }
  return names;
}

function isDigit(byte = 0): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

/** @returns false if the bytes at `start` cannot be a name. */
function addName(names: Set<string>, chunk: Uint8Array, start: number): boolean {
  let hash = 0;
  let end = start;
  for (; end < chunk.length && (chunk[end] as number) > SPACE; end++) {
    if (end - start === LONGEST_NAME) return false;
    hash = (Math.imul(hash, 131) + ((chunk[end] as number) | LOWER_CASE_BIT)) & 0x3fff_ffff;
  }
  if (end === start || end === chunk.length) return false;
  let name = remembered.get(hash);
  if (name === undefined) {
    name = asBuffer(chunk).toString('latin1', start, end).toLowerCase();
    if (remembered.size === MAX_REMEMBERED) remembered.clear();
    remembered.set(hash, name);
  }
  names.add(name);
  return true;
}
