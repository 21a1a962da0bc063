/**
 * Compares scripts and blocked clients in cluster mode with a real server: which slot the scripts of a transaction may
 * use, and which clients are told that a slot has moved.
 */
import { afterAll, beforeAll, it } from 'vitest';
import { describeParity } from '../support/real-redis.js';
import { Transcript } from './transcript.js';

describeParity('a node that has every slot', () => {
  let transcript: Transcript;

  beforeAll(async () => {
    transcript = await Transcript.start({
      cluster: true,
      texts: {
        getB: "#!lua\nreturn redis.call('get', '{b}')",
        getA: "#!lua\nreturn redis.call('get', '{a}')",
        freeB: "return redis.call('get', '{b}')",
        both: "#!lua flags=allow-cross-slot-keys\nreturn redis.call('get', '{b}')",
      },
    });
  });
  afterAll(() => transcript.stop());

  it("restricts the scripts in a transaction to the slot of the transaction's keys", () =>
    transcript.play(`
      one: SET {b} secret
      one: MULTI | SET {a} 1 | EVAL <text:getB> 0 | EXEC
      one: MULTI | EVAL <text:getB> 0 | SET {a} 2 | EXEC
      one: MULTI | SET {a} 1 | EVAL <text:getA> 0 | EVAL <text:freeB> 0 | EVAL <text:both> 0 | EXEC
      one: MULTI | EVAL <text:getA> 0 | EVAL <text:getB> 0 | EXEC
      one: MULTI | EVAL <text:getA> 1 {a} | EVAL <text:getB> 0 | EXEC
      one: EVAL <text:getA> 0
      one: EVAL <text:getB> 0
      one: MULTI | PING | EVAL <text:getB> 0 | EXEC
    `));

  // With full coverage, the error of a real server depends on whether its cron runs before it has marked the cluster as down.
  it('redirects a blocked client whose slot has moved', () =>
    transcript.play(`
      main: CONFIG SET cluster-require-full-coverage no
      one: BLPOP {a}list 0
      three3: XREAD BLOCK 0 STREAMS {a}s $
      main: CLUSTER DELSLOTS 15495 | one hears
      main: PING
      main: CLUSTER ADDSLOTS 15495
    `));
});
