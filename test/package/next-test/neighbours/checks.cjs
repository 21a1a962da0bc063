// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
/** The application of a plan, with its slow import, and what each test checks. Problems go to trace.jsonl. */
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const { appendFileSync } = require('node:fs');
const { uptime } = require('node:os');
const { startApp } = require('./app.cjs');
const { clientOf } = require('./peer.cjs');
const { bootedAtMs, frame, peer, port, reader, sleeps, slowImport } = require('./plan.json');

const IMPORT_MS = 700;
/** The uptime is coarser than the clock. */
const LEEWAY_MS = 50;
/** A file cannot take this long, even with its skipped sleeps. */
const LONGEST_FILE_MS = 600_000;
/** A stall can make one sleep look like the other kind, so a check fails only if all of these do. */
const SLEEPS_MS = { skipped: [2000, 4000, 8000], real: [200, 400, 800] };

/** The uptime stays real in virtual time. */
const realNowMs = () => bootedAtMs + uptime() * 1000;

if (slowImport === 'runs a child process')
  execFileSync(process.execPath, ['-e', `setTimeout(() => {}, ${IMPORT_MS})`]);
if (slowImport === 'computes') for (const endMs = realNowMs() + IMPORT_MS; realNowMs() < endMs; );
const importedAtMs = realNowMs();

const database = peer && clientOf(peer, port);
const failedChecks = new Set();
let app;
let lastId = '0-0';
let entries = 0;
const dates = [];

async function noteDate(nodes) {
  if (frame.options.virtualTime) dates.push(Date.now());
  dates.push(await nodes.now());
}

async function checkDate(nodes) {
  const { startTime } = frame.options;
  await noteDate(nodes);
  if (startTime)
    return (
      dates.some((ms) => ms < startTime || ms > startTime + LONGEST_FILE_MS) &&
      `the date is not startTime: ${dates}`
    );
  const behindMs = Math.round(importedAtMs - Math.min(...dates));
  return behindMs > LEEWAY_MS && `the date is before the end of the imports: by ${behindMs} ms`;
}

async function checkEntry(nodes) {
  const name = `entry${entries++}`;
  const read = once(app, `read ${name}`);
  const words = ['XADD', 'events', '*', 'name', name];
  const owner = frame.topology === 'cluster' ? nodes.nodeForKey('events') : nodes.primary;
  const id = await (reader.writer === 'client' ? app.send(...words) : owner.command(...words));
  if (id.localeCompare(lastId, 'en', { numeric: true }) <= 0)
    return `the reader misses an entry: it waits behind ${lastId}, and XADD gives ${id}`;
  lastId = id;
  await read;
  return false;
}

async function checkSleep() {
  for (const ms of SLEEPS_MS[sleeps]) {
    const startMs = realNowMs();
    await new Promise((resolve) => setTimeout(resolve, ms));
    if ((realNowMs() - startMs < 0.75 * ms ? 'skipped' : 'real') === sleeps) return false;
  }
  return sleeps === 'skipped' ? 'sleeps take real time' : 'sleeps are skipped where they must take real time';
}

module.exports = {
  database,
  /** The first hook calls this. By the first test, a slow set-up can have hidden that the date was behind. */
  noteFirstDate: noteDate,
  async startReader(nodes) {
    app = await startApp(nodes, { topology: frame.topology, library: reader.library, reads: 'XREAD' });
  },
  stopReader: () => app.destroy(),
  async runTest(nodes, kind) {
    if (peer?.use === 'also in the test') await database.query();
    const problems = [];
    for (const check of [checkDate, reader && checkEntry, sleeps && kind === 'sleeps' && checkSleep]) {
      const problem = check && !failedChecks.has(check) && (await check(nodes));
      if (!problem) continue;
      failedChecks.add(check);
      problems.push(problem);
    }
    appendFileSync('trace.jsonl', `${JSON.stringify(problems)}\n`);
  },
};
