/**
 * The clock of a run shows the time that the nodes compute, and tests are written for a server that answers at once. So the code that
 * serves a client runs on a scratch server first, often enough for V8 to compile it.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { startServer } from '../../kit/start/start-server.js';
import type { RedisVersion } from '../../server/releases/releases.js';
import { piecesToBytes } from '../../server/resp/pieces.js';
import { requestPieces } from '../../server/resp/request-encoder.js';

const ROUNDS = 10;
const COMMANDS =
  'INFO; CLIENT SETNAME client; SET key 1 PX 9999; GET key; INCR key; HSET hash field 1; HGETALL hash; RPUSH list item; LPOP list; ' +
  'SADD set member; ZADD scores 1 member; ZRANGEBYSCORE scores 0 9; BZPOPMIN scores 1; XADD stream * field 1; PUBLISH channel message; ' +
  "MULTI; DEL hash; EXEC; KEYS *; TIME; EVAL return(redis.call('HGETALL',cjson.encode({1}))) 0; PSUBSCRIBE channel*; QUIT";

export async function rehearseClients(version: RedisVersion): Promise<void> {
  const request = piecesToBytes(COMMANDS.split('; ').flatMap((line) => requestPieces(line.split(' '))));
  const scratch = await startServer({ version, engine: 'built-in' });
  try {
    for (let round = 0; round < ROUNDS; round++) {
      const socket = connect(scratch.port, scratch.host).resume();
      socket.write(request);
      await once(socket, 'close');
    }
  } finally {
    await scratch.stop();
  }
}
