// @ts-nocheck: it runs in a project that has the installed package.
// A web process or its worker, for the tests of the drill command. The variable BUG plants a mistake.
const { appendFileSync, existsSync, writeFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { text } = require('node:stream/consumers');
const { setTimeout: sleep } = require('node:timers/promises');
const { Redis } = require('ioredis');

const { BUG, PORT, REDIS_ADDRESS = 'localhost:6379' } = process.env;
const SESSION = 'Zq8xWvUtSrQpOnMlKjIh';

function connect(options) {
  return new Redis(`redis://${REDIS_ADDRESS}`, {
    socketTimeout: 15_000,
    maxRetriesPerRequest: null,
    reconnectOnError: ({ message }) => message.includes('READONLY') && 2,
    ...options,
  }).on('error', () => {});
}

async function worker() {
  if (BUG === 'worker starts once') {
    if (existsSync('started')) return;
    writeFileSync('started', '');
  }
  if (BUG === 'worker never starts') throw new Error('no QUEUE');
  if (BUG === 'idle worker crashes') return connect().on('close', () => JSON.parse('!'));
  const redis = connect({
    ...(BUG === 'worker stays on the old primary' && { reconnectOnError: null }),
    ...(BUG === 'worker retries at once' && { retryStrategy: () => 1 }),
    ...(BUG === 'worker crashes' && { maxRetriesPerRequest: 1 }),
  });
  for (; ; await sleep(1000)) {
    const job = redis.lpop('jobs');
    await (BUG === 'worker crashes' ? job : job.catch(() => {}));
  }
}

async function web() {
  const redis = connect(BUG === 'web crashes' && { maxRetriesPerRequest: 1 });
  const statistics = BUG === 'views are lost' ? connect({ reconnectOnError: null }) : null;
  // The channel has an id that is new at each start.
  const channel = `replies#${Array.from({ length: 8 }, () => 'abcdefghij'[Math.floor(Math.random() * 10)]).join('')}`;
  const subscriber = connect(
    /^(subscribes once|exits without Redis)$/.test(BUG) && { maxRetriesPerRequest: 1 },
  );
  const subscribing = subscriber.subscribe(channel);
  await (BUG === 'subscribes once' ? subscribing.catch(() => {}) : subscribing);
  setInterval(() => subscriber.ping().catch(() => {}), 5000);

  async function statusOf({ url, headers }, body) {
    if (url === '/health') return 200;
    if (url === '/login') return (await redis.set(`session:${SESSION}`, body)) && 204;
    if (url === '/account')
      return (await redis.get(`session:${/id=(\w+)/.exec(headers.cookie)?.[1]}`)) ? 200 : 401;
    if (BUG === 'rate limit' && (await redis.incr('rate')) > 40) return 429;
    // A client that stays on the old primary counts the tenant's views.
    statistics?.incr(`${headers['x-tenant']}:views`).catch(() => {});
    await redis.rpush('jobs', 'mail');
    return url === '/cart' ? 200 : 404;
  }

  createServer(async (request, response) => {
    const body = await text(request);
    const status = await (BUG === 'web crashes'
      ? statusOf(request, body)
      : statusOf(request, body).catch(() => 500));
    if (request.url === '/login') response.setHeader('set-cookie', `id=${SESSION}; HttpOnly`);
    const line = `"${request.method} ${request.url} HTTP/1.1" ${status} error=none`;
    process.stdout.write(`${line} ${JSON.stringify(request.headers)} ${body}\n`);
    response.writeHead(status).end();
  }).listen(PORT);
}

appendFileSync('pids', `${process.pid} `);
({ web, worker })[process.argv[2]]();
