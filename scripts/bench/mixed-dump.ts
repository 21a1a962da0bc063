/**
 * A dump with an application's usual data, written by a real server, and what such a server needs to load it.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findProgram } from './real-redis.js';

/** Sessions of 1-4 kB, users, counters and flags, a leaderboard, a stream with a group, and BullMQ's jobs. */
const FILL = `
math.randomseed(1)
local R, call = math.random, redis.call
local function hex(n) return redis.sha1hex(R() .. '' .. R()):sub(1, n) end
local function ttl() return R(3600000, 86400000) end
for i = 1, 8000 do
  local cart = {}
  for j = 1, R(7, 34) do
    cart[j] = { sku = hex(10), title = 'Product ' .. R(9999), quantity = R(5), price = R(9999) / 100,
      addedAt = '2026-03-' .. R(10, 28) .. 'T10:' .. R(10, 59) .. ':00.000Z' }
  end
  local session = { cookie = { httpOnly = true, path = '/' }, csrf = hex(40), user = 'u' .. i .. '@example.com', cart = cart }
  call('SET', 'sess:' .. hex(32), cjson.encode(session), 'PX', ttl())
end
for i = 1, 20000 do
  call('HSET', 'user:' .. i, 'name', 'user ' .. i, 'mail', 'u' .. i .. '@example.com', 'visits', R(999))
  call('SET', 'rate:' .. hex(10) .. i, R(99), 'PX', ttl())
  call('SET', 'flag:' .. i, 1)
end
for i = 1, 50000 do call('ZADD', 'board', R(1000000), 'player:' .. i) end
for i = 1, 30000 do call('XADD', 'events', '*', 'type', 'click', 'user', R(99999), 'page', '/p/' .. hex(8)) end
call('XGROUP', 'CREATE', 'events', 'readers', 0)
call('XGROUP', 'CREATECONSUMER', 'events', 'readers', 'first')
for i = 1, 5000 do
  local data = cjson.encode({ to = 'u' .. i .. '@example.com', template = 'welcome', token = hex(20), locale = 'en-GB' })
  call('HSET', 'bull:{mail}:' .. i, 'name', 'send', 'data', data, 'opts', '{"attempts":3}', 'timestamp', '1780000000000', 'delay', 0)
  call('LPUSH', 'bull:{mail}:wait', i)
end
return 'done'`;

export interface Usage {
  readonly cpuMs: number;
  readonly bytes: number;
}

type Send = (...argv: string[]) => Promise<string>;

/** Writes `dump.rdb` into an empty folder. It has about 13 MB and 73,000 keys. */
export async function writeMixedDump(folder: string): Promise<void> {
  await withRealServer(folder, async (send) => {
    const replies = [await send('EVAL', FILL, '0'), await send('SAVE')];
    if (String(replies) !== 'done,OK') throw new Error(`redis-server did not write the dump: ${replies}`);
  });
}

/** The CPU time and used_memory of a real server that has just started in this folder. */
export function usageAfterStart(folder: string): Promise<Usage> {
  return withRealServer(folder, async (send) => {
    const info = await send('INFO');
    const field = (name: string): number => Number(new RegExp(`^${name}:(.*)`, 'm').exec(info)?.[1]);
    return { cpuMs: 1000 * (field('used_cpu_user') + field('used_cpu_sys')), bytes: field('used_memory') };
  });
}

/** The server has no cluster mode, unlike those of RealServers, and is not polled while it loads. */
async function withRealServer<Result>(folder: string, use: (send: Send) => Promise<Result>): Promise<Result> {
  const socket = join(folder, 's');
  const args = ['--port', '0', '--unixsocket', socket, '--dir', folder, '--save', ''];
  const server = spawn(findProgram('redis-server') ?? 'redis-server', args);
  const ended = once(server, 'exit');
  try {
    let log = '';
    const ready = new Promise((resolve) => {
      server.stdout.on('data', (text) => {
        log += text;
        if (/ready to accept/i.test(log)) resolve(true);
      });
    });
    if ((await Promise.race([ready, ended])) !== true) throw new Error(`redis-server has ended: ${log}`);
    return await use(async (...argv) =>
      (await promisify(execFile)('redis-cli', ['-s', socket, ...argv])).stdout.trim(),
    );
  } finally {
    server.kill();
    await ended;
  }
}
