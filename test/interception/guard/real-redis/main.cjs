// @ts-nocheck: it runs in a project that has the installed package, in a network namespace of its own.
/**
 * Plays the developer's machine: real servers with one key for each attempt, and a REST service in front of
 * one. It runs a command, and prints the keys that any server has lost.
 */
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { text } = require('node:stream/consumers');
const { Redis } = require('ioredis');

const KEYS = JSON.parse(process.env.KEYS);
const clients = [];

async function start(port, ...flags) {
  const server = spawn(process.env.SERVER, ['--port', port, '--save', '', ...flags].map(String));
  await new Promise((resolve) =>
    server.stdout.on('data', (log) => /ready to accept/i.test(log) && resolve()),
  );
  const redis = new Redis(port, '127.0.0.1');
  await redis.mset(KEYS.flatMap((key) => [key, 'mine']));
  clients.push(redis);
}

async function main() {
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  await start(6379);
  await start(6380, '--unixsocket', 'real.sock');
  const service = createServer(async (request, response) => {
    if (request.url === '/start') await start(6381);
    else await clients[0].del(await text(request));
    response.setHeader('connection', 'close').end();
  });
  await once(service.listen(8079), 'listening');
  await once(createServer((...args) => service.emit('request', ...args)).listen(8080), 'listening');
  const [program, ...args] = process.argv.slice(2);
  const command = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'] });
  const [code] = await once(command, 'close');
  const values = await Promise.all(clients.map((redis) => redis.mget(KEYS)));
  const lost = KEYS.filter((_, index) => values.some((all) => all[index] !== 'mine'));
  process.stdout.write(`\n${JSON.stringify({ code, lost })}\n`, () => process.exit(0));
}

void main();
