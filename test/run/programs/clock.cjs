// @ts-nocheck: it runs in a project that has the installed package.
// Scenarios for the common clock. Their sleeps take hours, so a test ends in time only if they are skipped.
const { execFileSync, spawn } = require('node:child_process');
const { once } = require('node:events');
const { writeFileSync } = require('node:fs');
const http = require('node:http');
const { uptime } = require('node:os');
const vm = require('node:vm');
const { connect, HOUR_MS, inChild, main, sleep } = require('./support.cjs');

const hours = (ms) => Math.round(ms / HOUR_MS);

/** The hours that are skipped while `work` is under way, beside a timer that invites jumps. */
async function hoursDuring(work) {
  const startMs = Date.now();
  const timer = setTimeout(() => undefined, HOUR_MS);
  await work();
  clearTimeout(timer);
  return hours(Date.now() - startMs);
}

void main({
  async clocks() {
    const redis = connect();
    const server = http.createServer((_, response) => response.end()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const sandbox = vm.createContext();
    const clocks = {
      now: () => Date.now(),
      date: () => Date.parse(new Date().toISOString()),
      performance: () => performance.now(),
      mark: () => performance.mark('mark').startTime,
      hrtime: () => process.hrtime()[0] * 1000,
      bigint: () => Number(process.hrtime.bigint()) / 1e6,
      uptime: () => process.uptime() * 1000,
      intl: () =>
        Date.parse(
          new Intl.DateTimeFormat('en-US', { dateStyle: 'short', timeStyle: 'long', timeZone: 'UTC' })
            .format()
            .replace(/\s/g, ' '),
        ),
      sandbox: () => vm.runInContext('new Date().getTime()', sandbox),
      child: () => inChild('now').then(([ms]) => ms),
      redis: () => redis.time().then(([seconds]) => seconds * 1000),
      header: async () =>
        Date.parse((await fetch(`http://127.0.0.1:${server.address().port}`)).headers.get('date')),
    };
    const read = () => Promise.all(Object.values(clocks).map((clock) => clock()));
    const before = await read();
    await sleep(2 * HOUR_MS);
    const after = await read();
    return Object.fromEntries(
      Object.keys(clocks).map((name, index) => [name, hours(after[index] - before[index])]),
    );
  },

  now: () => [Date.now()],

  async order() {
    const redis = connect();
    const events = [];
    await redis.set('session', 'open', 'PX', 2.5 * HOUR_MS);
    const interval = setInterval(async () => events.push(await redis.get('session')), HOUR_MS);
    AbortSignal.timeout(1.5 * HOUR_MS).addEventListener('abort', () => events.push('aborted'));
    clearTimeout(setTimeout(() => events.push('cleared'), 0.5 * HOUR_MS).unref());
    await connect().blpop('jobs', 3.5 * 3600);
    clearInterval(interval);
    return events;
  },

  async blocked() {
    const startMs = Date.now();
    const cell = new Int32Array(new SharedArrayBuffer(4));
    const results = [Atomics.wait(cell, 0, 0, HOUR_MS)];
    execFileSync(process.execPath, ['-e', `setTimeout(() => {}, ${HOUR_MS})`]);
    const alive = setInterval(() => undefined, 9 * HOUR_MS);
    results.push(await Atomics.waitAsync(cell, 0, 0, HOUR_MS).value);
    clearInterval(alive);
    return [...results, hours(Date.now() - startMs)];
  },

  async week() {
    const startMs = Date.now();
    await sleep(7 * 24 * HOUR_MS);
    return [hours(Date.now() - startMs)];
  },

  otherProgram: async () => [await hoursDuring(() => once(spawn('sleep', ['0.5']), 'exit'))],

  /** The script's Node.js is idle, but the script goes on to something else. */
  async script() {
    writeFileSync(
      'job.sh',
      `#!/bin/sh\n"${process.execPath}" -e "setInterval(() => {}, 1e6); console.log()" > ready &\nread line < ready\nsleep 0.5\nkill $!\n`,
      { mode: 0o755 },
    );
    execFileSync('mkfifo', ['ready']);
    return [await hoursDuring(() => once(spawn('exec ./job.sh', { shell: true }), 'exit'))];
  },

  async moduleHooks() {
    const hooks = `export async function load(url, context, next) {
      await new Promise((done) => setTimeout(done, 300));
      return next(url, context);
    }`;
    require('node:module').register(`data:text/javascript,${encodeURIComponent(hooks)}`);
    return [await hoursDuring(() => import('data:text/javascript,export default 1'))];
  },

  async outside() {
    const url = process.env.SERVICE;
    return [await hoursDuring(async () => (await fetch(url)).text())];
  },

  async realTime() {
    const start = uptime();
    await sleep(300);
    return [uptime() - start >= 0.25];
  },

  async fails() {
    await sleep(HOUR_MS);
    process.exit(7);
  },

  /** Like a watch mode between two runs. It ends at SIGTERM, and prints how many hours have been skipped. */
  async idles() {
    const startMs = Date.now();
    setInterval(() => undefined, 10_000).unref();
    process.stdout.write('idle\n');
    const alive = require('node:net').createServer().listen(0, '127.0.0.1');
    await once(process, 'SIGTERM');
    alive.close();
    return [hours(Date.now() - startMs)];
  },
});
