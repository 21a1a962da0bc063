/** Draws the writes of a step, in the notation of data.cjs. Most give another result if they run twice, or on other data. */
import type { RandomChoices } from '../draws.js';

export const DELETE_ALL_USERS = 'sweep user:*{a}';

export function drawWrite({ oneOf }: RandomChoices, value: string, hasClient: boolean): string {
  // The hash tags belong to three masters. There are few keys, so that the steps work on each other's data.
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

/** Draws the writes of a file whose set-up stores users, whose tests delete some, and whose `afterAll` sweeps the rest. */
export function drawUserWrites({ oneOf }: RandomChoices, kind: string): string[] {
  if (kind === 'beforeAll' || kind === 'fixture') return ['MSET user:1{a} ada user:2{a} bob'];
  if (kind === 'test') return [oneOf(['DEL user:1{a}', 'DEL user:2{a}', 'DEL user:1{a} user:2{a}'])];
  return kind === 'afterAll' ? [DELETE_ALL_USERS] : [];
}

/** A command that removes what a write has stored. */
export function drawCleanup({ oneOf }: RandomChoices, write: string): string {
  const [key] = /\w+\{.\}/.exec(write)!;
  if (write.startsWith('XGROUP')) return `XGROUP DESTROY ${key} billing`;
  return oneOf([`DEL ${key}`, `DEL ${key}`, `DEL ${key}`, `UNLINK ${key}`, `UNLINK ${key}`, 'FLUSHDB']);
}
