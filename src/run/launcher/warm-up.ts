/**
 * The clock of a run shows the time that the nodes compute, and tests are written for a server that answers at once. So while the command
 * starts, the code that serves a client runs on a scratch server, often enough for V8 to optimize it.
 */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { warmUp } from '../../cli/start.js';
import { startServer } from '../../kit/start/start-server.js';
import type { Deployment } from '../../kit/topologies/deployment.js';
import type { Server } from '../../kit/topologies/standalone/server.js';
import { debug } from '../../runtime/debug.js';
import { ReplyDecoder } from '../../server/resp/reply-decoder.js';
import { encodeRequest } from '../../server/resp/request-encoder.js';

/** The first rounds compile the code, so they run even beside an early client. All of them take about a second. */
const [MIN_ROUNDS, MAX_ROUNDS] = [10, 600];
const words = (lines: string): string[][] => lines.split('; ').map((line) => line.split(' '));

/** What caches, locks and rate limiters send. One round in ten has them. */
const EVERYDAY = words(
  'INFO; CLIENT SETNAME client; SET key 1 PX 9999; GET key; INCR key; HSET hash field 1; HGETALL hash; RPUSH list item; LPOP list; ' +
    'SADD set member; PUBLISH channel message; MULTI; DEL hash; EXEC; KEYS *; TIME',
);

/** The life of a job in a queue. */
const JOB = `
local call, prefix = redis.call, KEYS[1]
local options = cmsgpack.unpack(cmsgpack.pack({ cjson.decode(ARGV[1]), { time = 1800000000000, keep = false }, prefix }))
local id = call('INCR', prefix .. 'id')
local job = prefix .. id
call('HMSET', job, 'name', 'mail', 'options', cjson.encode(options), 'time', options[2].time)
call('HMGET', job, 'name', 'paused', 'limit')
call('LPUSH', prefix .. 'wait', id)
call('XADD', prefix .. 'events', 'MAXLEN', '~', 100, '*', 'event', 'added', 'job', id)
call('ZRANGEBYSCORE', prefix .. 'done', 0, tonumber(ARGV[2]) * 4096, 'LIMIT', 0, 1)
call('RPOPLPUSH', prefix .. 'wait', prefix .. 'active')
call('SET', job .. ':lock', string.sub(job, 1, 5), 'PX', 30000)
call('HINCRBY', job, 'attempts', call('EXISTS', job))
call('HSET', job, 'owner', call('GET', job .. ':lock'), 'kind', call('HGET', job, 'name'))
call('SREM', prefix .. 'stalled', call('SCARD', prefix .. 'stalled'))
call('LREM', prefix .. 'active', -call('LLEN', prefix .. 'active'), id)
call('XTRIM', prefix .. 'events', 'MAXLEN', '~', 100)
call('ZADD', prefix .. 'done', options[2].time + id, id)
call('ZRANGE', prefix .. 'done', 0, 0, 'WITHSCORES')
if call('ZCARD', prefix .. 'done') > 50 then call('ZPOPMIN', prefix .. 'done') end
call('ZADD', KEYS[2], 0, '0')
return { call('HGETALL', job), tostring(id), call('DEL', job, job .. ':lock') }`;

export class Rehearsal {
  readonly #handles: readonly Deployment[];
  readonly #server: Server;
  readonly #producer: Client;
  readonly #worker: Client;

  /** Call it before the launcher watches its sockets, so that these connections do not hold the clock. */
  static async open(handles: readonly Deployment[]): Promise<Rehearsal | undefined> {
    const version = handles.flatMap(({ nodes }) => nodes[0]?.instance.builtIn?.node.version ?? [])[0];
    if (version === undefined) return undefined;
    const rehearsal = new Rehearsal(handles, await startServer({ version, engine: 'built-in' }));
    await Promise.all([rehearsal.#producer.send(['PING']), rehearsal.#worker.send(['PING'])]);
    return rehearsal;
  }

  private constructor(handles: readonly Deployment[], server: Server) {
    this.#handles = handles;
    this.#server = server;
    this.#producer = new Client(server);
    this.#worker = new Client(server);
  }

  /** @param hasClient whether the command has begun to use its nodes. */
  begin(hasClient: () => boolean): void {
    for (const handle of this.#handles) warmUp(handle);
    this.#play(hasClient).then(
      (rounds) => debug('the warm-up has ended after %d rounds', rounds),
      (error: Error) => debug('the warm-up has failed: %s', error.message),
    );
  }

  async close(): Promise<void> {
    await this.#server.parts.life.stop();
  }

  async #play(hasClient: () => boolean): Promise<number> {
    const [producer, worker] = [this.#producer, this.#worker];
    const job = ['2', 'queue:', 'marker', '{"to":["ada",1]}', '1800000000000'];
    const hash = createHash('sha1').update(JOB).digest('hex');
    let round = 0;
    for (; round < (hasClient() ? MIN_ROUNDS : MAX_ROUNDS); round++) {
      // Another text makes the node compile the script again.
      const rare = [
        ['HELLO', round % 20 === 0 ? '2' : '3'],
        ...EVERYDAY,
        ['SCRIPT', 'LOAD', JOB + ' '.repeat(round)],
      ];
      if (round % 10 === 0) for (const command of rare) await producer.send(command);
      await Promise.all([worker.send(['BZPOPMIN', 'marker', '5']), producer.send(['EVALSHA', hash, ...job])]);
    }
    await this.close();
    return round;
  }
}

/** It has one command under way at a time. */
class Client {
  readonly #socket: Socket;

  constructor({ port, host }: Server) {
    const socket = connect({ port, host, noDelay: true }).setEncoding('latin1');
    const decoder = new ReplyDecoder<string | null>(
      (_, error) => void (error === null ? socket.emit('reply') : socket.destroy(new Error(error))),
      { scalar: (type, text) => (type === '-' ? text : null), aggregate: () => null },
    );
    this.#socket = socket.on('data', (bytes: string) => decoder.push(bytes)).on('error', () => undefined);
  }

  async send(command: readonly string[]): Promise<void> {
    this.#socket.write(encodeRequest(command), 'latin1');
    await once(this.#socket, 'reply');
  }
}
