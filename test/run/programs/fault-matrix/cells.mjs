// @ts-nocheck: it runs in a project that has the installed package.
// What a plain socket sees under each fault at each moment. All times are in seconds.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';

// The table. Its steps run at fixed times: `before` at -1, `begin` at 0, `first` at 1, `second` at 2, and `end` after the duration.
// A step is a list of calls: on the host for a fault, and on the client for a moment.

const FAULTS = {
  kill: { begin: ['kill'], end: ['start'] },
  shutdown: { begin: ['shutDown'], end: ['start'] },
  'pause-then-kill': { begin: ['pause'], end: ['kill', 'start'] },
  pause: { begin: ['pause'], end: ['resume'] },
  blackhole: { begin: ['dropAll'], end: ['heal'] },
  'replies-lost': { begin: ['dropReplies'], end: ['heal'] },
  'restart-behind-blackhole': { begin: ['dropAll'], second: ['kill', 'start'], end: ['heal'] },
  'dead-behind-blackhole': { begin: ['dropAll', 'kill'], end: ['start', 'heal'] },
};

const MOMENTS = {
  connecting: { first: ['connect', 'request'] },
  idle: { before: [] },
  'idle-keep-alive': { before: ['keepAlive'] },
  request: { before: ['keepAlive'], first: ['request'] },
  'reply-due': { before: ['blockBriefly'] },
  'blocked-read': { before: ['block'] },
  'large-write': { before: [], first: ['largeWrite'] },
  'request-then-end': { before: [], first: ['request'], second: ['end'] },
  'request-then-destroy': { before: [], first: ['request'], second: ['destroy'] },
  'pipeline-then-destroy': { before: [], first: ['pipeline'], second: ['destroy'] },
  'blocked-read-then-destroy': { before: ['block'], first: ['destroy'] },
};

const PIPELINE = 500;
const LARGE_BYTES = 16 * 1024 * 1024;
const LONGEST_BACKOFF = 120;
/** An observation is repeated if a busy machine has delayed one of its steps by more than this, plus 2% of the step's time. */
const LATENESS_LIMIT = 0.7;
const KEEP_ALIVE = 5;

/** The observations of a real server, by the name of the cell: "FAULT DURATIONs / MOMENT". */
export const RECORDED = new Map(
  readFileSync(new URL('linux.txt', import.meta.url), 'utf8')
    .trim()
    .split(/\r?\n/)
    .slice(1)
    .map((line) => line.split(/: (.*)/)),
);

const now = () => performance.now() / 1000;
export const sleep = (seconds) =>
  new Promise((resolve) => setTimeout(resolve, Math.max(0, Math.round(seconds * 1000))));
export const encode = (...words) =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
const LARGE_WRITE = Buffer.from(encode('SET', 'large', 'x'.repeat(LARGE_BYTES)) + encode('INCR', 'count'));

function clientOf(host, note) {
  let socket;
  const write = (bytes, done) => void (socket.writable && socket.write(bytes, done));
  return {
    async connect() {
      socket = await host.connect();
      for (const event of ['connect', 'data', 'end', 'close']) socket.on(event, () => note(event));
      // A TCP reset gives EPIPE or ECONNRESET, depending on whether a write or a read meets it first.
      socket.on('error', ({ code }) => note(code === 'EPIPE' ? 'ECONNRESET' : code));
      write(encode('CLIENT', 'SETNAME', 'observed'));
    },
    reply: () => once(socket, 'data'),
    keepAlive: () => socket.setKeepAlive(true, KEEP_ALIVE * 1000),
    request: () => write(encode('INCR', 'count')),
    pipeline: () => write(encode('INCR', 'count').repeat(PIPELINE)),
    largeWrite: () => write(LARGE_WRITE, (error) => error || socket.destroyed || note('written')),
    block: () => write(encode('BLPOP', 'jobs', '0')),
    blockBriefly: () => write(encode('BLPOP', 'jobs', '2')),
    ping: () => write(encode('PING')),
    end: () => socket.end(),
    destroy: () => socket?.destroy(),
  };
}

/** @returns null if a step was late. */
async function observe(host, fault, moment, duration) {
  const events = [];
  let zero = 0;
  let isLate = false;
  const checkTime = (time) => {
    isLate ||= now() - zero > time * 1.02 + LATENESS_LIMIT;
  };
  const note = (event) =>
    events.at(-1)?.[0] === event || events.push([event, Number((now() - zero).toFixed(1))]);
  const client = clientOf(host, note);
  try {
    if (moment.before) await client.connect().then(client.reply);
    events.length = 0;
    zero = now() + 1;
    for (const [step, time] of Object.entries({ before: -1, begin: 0, first: 1, second: 2, end: duration })) {
      await sleep(zero + time - now());
      for (const call of moment[step] ?? []) await client[call]();
      for (const call of fault[step] ?? []) await host[call]();
      checkTime(time);
    }
    // After time for one more retransmission, look at the server, push a job and try the connection.
    const probeTime = duration + Math.min(duration, LONGEST_BACKOFF) + 5;
    await sleep(zero + probeTime - now());
    const count = Number(await host.command('INCRBY', 'count', '0'));
    const applied = count === 0 ? 'none' : count === 1 || count === PIPELINE ? 'all' : 'part';
    const serverKeepsClient = String(await host.command('CLIENT', 'LIST')).includes('name=observed');
    note('(probe)');
    await host.command('RPUSH', 'jobs', 'job');
    client.ping();
    checkTime(probeTime);
    await sleep(2);
    const jobTaken = Number(await host.command('LLEN', 'jobs')) === 0;
    const facts = [
      events.map((event) => event.join('@')).join(' '),
      `applied: ${applied}`,
      serverKeepsClient && 'server keeps client',
      jobTaken && 'job taken',
    ];
    return isLate ? null : facts.filter(Boolean).join('; ');
  } finally {
    client.destroy();
  }
}

/** @param withHost lends a fresh server. */
export async function observeCell(name, withHost) {
  const [, fault, duration, moment] = /^(\S+) (\d+)s \/ (\S+)$/.exec(name);
  for (let tries = 0; tries < 3; tries++) {
    const seen = await withHost((host) => observe(host, FAULTS[fault], MOMENTS[moment], Number(duration)));
    if (seen !== null) return seen;
  }
  return 'the machine is too busy';
}

/** The timers of Linux fire up to an eighth late. */
export function agree(real, seen) {
  const time = /(?<=@)[\d.]+/g;
  if (real.replace(time, '') !== seen.replace(time, '')) return false;
  const times = seen.match(time);
  return (
    times !== null &&
    real.match(time).every((at, index) => Math.abs(at - times[index]) <= Math.max(1.5, at / 8))
  );
}
