/** Commands that one or two calls cover: those that save, manage memory, or change the mode of a client. */
import { it } from 'vitest';
import { describeParity } from '../support/real-redis.js';
import { parseCalls, ServerPair } from './compare.js';
import type { TypedReply } from './typed-reply.js';

const CALLS = parseCalls(`
  ASKING
  ASKING x
  READONLY
  READONLY x
  READWRITE
  READWRITE x
  MEMORY PURGE
  MEMORY DOCTOR x
  MEMORY MALLOC-STATS x
  MEMORY STATS x
  LATENCY DOCTOR x
  LATENCY HELP x
  LASTSAVE x
  SAVE
  SAVE x
  BGSAVE x
  BGSAVE SCHEDULE x
  BGREWRITEAOF x
  COMMAND x
  COMMAND HELP x
  ACL HELP x
  SCRIPT HELP x
  CONFIG REWRITE x
  CLUSTER HELP x
`);

/** The replies to these calls depend on the machine. */
const OF_THE_MACHINE = parseCalls(`
  MEMORY DOCTOR
  LATENCY DOCTOR
  LASTSAVE
`);

describeParity('commands for saving, memory and client modes', () => {
  for (const protocol of [2, 3] as const) {
    it(`reply as on redis-server (RESP${protocol})`, async () => {
      await using pair = await ServerPair.start({ protocol, config: { save: '' } });
      await pair.sameAll(CALLS);
      await pair.sameAll(OF_THE_MACHINE, { normalise: ({ type }) => type });
      // Only jemalloc has statistics to tell.
      await pair.same(['MEMORY', 'MALLOC-STATS'], { normalise: ({ type }) => type === '-' });
      await pair.same(['MEMORY', 'STATS'], { normalise: names });
      await pair.same(['BGREWRITEAOF']);
      await pair.same(['BGSAVE', 'SCHEDULE'], { normalise: ({ type }) => type });
    });
  }
});

function names({ type, value }: TypedReply): unknown {
  return [type, (value as readonly TypedReply[]).filter((_, index) => index % 2 === 0)];
}
