// @ts-nocheck: it runs in a project that has the installed package.
// The applications for the scripts of docs/drill-scripts.md. The variable BUG plants a mistake.
const { existsSync, readFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { setTimeout: sleep } = require('node:timers/promises');
const { Redis } = require('ioredis');

const { BUG, PORT, REDIS_PASSWORD_FILE } = process.env;

function connect(options) {
  return new Redis({
    socketTimeout: 15_000,
    maxRetriesPerRequest: null,
    reconnectOnError: ({ message }) => message.includes('READONLY') && 2,
    ...options,
  }).on('error', () => {});
}

function web() {
  const redis = connect({ commandTimeout: 5000, autoResendUnfulfilledCommands: BUG === 'sends again' });
  redis.on('reconnecting', () => {
    if (BUG !== 'keeps its password' && existsSync(REDIS_PASSWORD_FILE ?? ''))
      redis.options.password = readFileSync(REDIS_PASSWORD_FILE, 'utf8');
  });
  let hasFailed = false;
  createServer(async (_, response) => {
    try {
      if (hasFailed) throw new Error('Redis has failed');
      response.end(String(await redis.incr('visits')));
    } catch {
      hasFailed = BUG === 'gives up';
      response.writeHead(503).end();
    }
  }).listen(PORT);
}

function mailer() {
  const { Worker } = require('bullmq');
  let count = 0;
  const send = () =>
    BUG === 'fails a job' && ++count === 40 ? Promise.reject(new Error('no mail server')) : Promise.resolve();
  new Worker('mail', send, { connection: connect() }).on('error', () => {});
}

async function poller() {
  const redis = connect();
  for (; ; await sleep(3000)) await redis.lpop('jobs', 100).catch(() => {});
}

({ web, mailer, poller })[process.argv[2]]();
