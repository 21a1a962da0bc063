/** Draws the writes of a step, in the notation of data.cjs. Most give another result if they run twice, or on other data. */
import type { Draws } from '../draws.js';

export function drawWrite({ oneOf }: Draws, value: string, hasClient: boolean): string {
  // The tags belong to three masters. Few keys make the steps meet each other's data.
  const tag = oneOf(['{a}', '{a}', '{b}', '{c}']);
  const transactions = [
    `INCR count${tag}; RPUSH jobs${tag} ${value}`,
    `DEL role${tag}; LPOP jobs${tag}; INCR count${tag}`,
  ];
  return oneOf([
    `SET role${tag} ${value}`,
    `SET role${tag} ${value} NX`,
    `SET role${tag} ${value} EX ${oneOf([1200, 6000])}`,
    `DEL role${tag} jobs${tag}`,
    `INCR count${tag}`,
    `EXPIRE count${tag} 6000`,
    `RPUSH jobs${tag} ${value}`,
    `LMOVE jobs${tag} done${tag} LEFT RIGHT`,
    `HINCRBY stock${tag} ${oneOf(['books', 'pens'])} 2`,
    `ZINCRBY ranks${tag} 1 ada`,
    `XADD orders${tag} * by ${value}`,
    `XGROUP CREATE orders${tag} billing 0 MKSTREAM`,
    `XREADGROUP GROUP billing one COUNT 1 STREAMS orders${tag} >`,
    `EVAL redis.call('RPUSH',KEYS[1],ARGV[1]) 1 jobs${tag} ${value}`,
    `EVAL redis.call('RPUSH',KEYS[1],redis.call('INCR',KEYS[2])) 2 jobs${tag} count${tag}`,
    ...(hasClient ? transactions : []),
  ]);
}

/** A command that removes what a write has stored. */
export function drawCleanup({ oneOf }: Draws, write: string): string {
  const [key] = /\w+\{.\}/.exec(write)!;
  if (write.startsWith('XGROUP')) return `XGROUP DESTROY ${key} billing`;
  return oneOf([`DEL ${key}`, `DEL ${key}`, `DEL ${key}`, `UNLINK ${key}`, `UNLINK ${key}`, 'FLUSHDB']);
}
