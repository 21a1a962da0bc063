/** The order of a Lua table's keys. Valkey's Lua has its own string hash, while ours uses the same one as Redis. */
import { since } from '../../src/server/releases/since.js';
import type { Version } from './compare.js';
import type { TypedReply } from './typed-reply.js';

export const hasOtherLuaHashing = since({ valkey: '8.1.0' });

/** For releases with another string hash, compares keys and values in any order. */
export function tableOrderNormalizer(version: Version): (reply: TypedReply) => unknown {
  return hasOtherLuaHashing(version) ? inAnyOrder : (reply) => reply;
}

/** The same bytes, whatever their order is. */
export function sortedText(text: string): string {
  return [...text].sort().join('');
}

function inAnyOrder(reply: TypedReply): unknown {
  if (typeof reply.value === 'string') return { type: reply.type, value: sortedText(reply.value) };
  if (!Array.isArray(reply.value)) return reply;
  const items = (reply.value as readonly TypedReply[]).map((item) => JSON.stringify(inAnyOrder(item)));
  return { type: reply.type, value: items.sort() };
}
