// @ts-nocheck: it runs in a project that has the installed package.
// Declares tests that take the given steps under one entry point, and check the date in each.
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { afterAll, expect, test } from 'vitest';

// The paths are computed, because the package's types would clash with those of the sources.
const { connectServer, currentDeployment } = await import(['redis-test-cluster'].join());
const { serverTest, useServer } = await import(['redis-test-cluster', 'vitest'].join('/'));

/** The kernel stamps files with a coarse clock. */
const FILE_TICK_MS = 25;
/** Date.now() has no fraction, and a child rounds the lead by itself. */
const ROUNDING_MS = 1;
const PRINT_DATE = ['-p', 'String(Date.now())'];
const PRINT_DATE_AND_STAY =
  'console.log(String(Date.now())); fs.writeFileSync(process.argv[1], ""); process.stdin.resume()';

const withNodes = (nodesOf) => (title, body) => test(title, () => body(nodesOf()));
const withHook = (options) => {
  const server = useServer(options);
  return withNodes(() => server);
};
const withFixture = (options) => {
  const it = serverTest(options);
  return (title, body) => it(title, ({ server }) => body(server));
};
const ENTRIES = {
  run: async () => {
    const server = await connectServer();
    afterAll(() => server.close());
    return withNodes(() => server);
  },
  plugin: () => withNodes(() => currentDeployment('server')),
  hook: () => withHook({}),
  fixture: () => withFixture({}),
  'virtual hook': () => withHook({ virtualTime: { timeouts: 'real' } }),
  'virtual fixture': () => withFixture({ virtualTime: true }),
  'inVirtualTime()': () => {
    const declare = withHook({});
    return (title, body) => declare(title, (server) => server.inVirtualTime(() => body(server)));
  },
};

class Walk {
  #server;
  #isVirtual;
  #folder = mkdtempSync('files-');
  #files = new Map();
  #seenMs = 0;
  #worker;

  constructor(server, isVirtual) {
    this.#isVirtual = isVirtual;
    this.#server = server;
  }

  read() {
    const nowMs = Date.now();
    expect(nowMs, 'the date').toBeGreaterThanOrEqual(this.#seenMs);
    this.#seenMs = nowMs;
    return nowMs;
  }

  sleep = (durationMs) => sleep(durationMs);

  async advance(durationMs) {
    const beforeMs = this.#seenMs;
    await this.#server.advance(durationMs);
    if (this.#isVirtual && beforeMs > 0) this.#seenMs = beforeMs + durationMs - ROUNDING_MS;
  }

  compute() {
    let sum = 0;
    for (let step = 0; step < 3e7; step++) sum += step % 7;
    return sum;
  }

  async reset() {
    await this.#server.reset();
    this.#seenMs = 0;
    for (const path of this.#files.keys()) this.#files.set(path, null);
  }

  contact = () => once(connect(Number(process.env.SERVICE_PORT), '127.0.0.1').resume(), 'close');
  program = () => execFileSync('date');
  file = () => this.#create((path) => writeFileSync(path, 'a'));
  asyncFile = () => this.#create((path) => writeFile(path, 'a'));
  folder = () => this.#create((path) => mkdirSync(join(path, 'a/b'), { recursive: true }));
  fileOfProgram = () => this.#create((path) => execFileSync('touch', [path]));
  child = () => this.#ask(async () => (await promisify(execFile)(process.execPath, PRINT_DATE)).stdout);
  syncChild = () => this.#ask(() => execFileSync(process.execPath, PRINT_DATE));

  /** Reads the output of a child that goes on running, and that has printed it while the test computed. */
  async runningChild() {
    const marker = join(mkdtempSync('child-'), 'printed');
    let child;
    await this.#ask(async () => {
      child = spawn(process.execPath, ['-e', PRINT_DATE_AND_STAY, marker]);
      while (!existsSync(marker)) this.compute();
      return (await once(child.stdout, 'data'))[0];
    }).finally(() => child.stdin.end());
    await once(child, 'close');
  }

  worker() {
    this.#worker ??= new Worker('./echo-date.cjs', { execArgv: [] });
    return this.#ask(async () => {
      this.#worker.ref();
      this.#worker.postMessage('date');
      const [dateMs] = await once(this.#worker, 'message');
      this.#worker.unref();
      return dateMs;
    });
  }

  /** No file is ahead, and only a reset changes its time. */
  checkFiles() {
    for (const [path, knownMs] of this.#files) {
      const { mtimeMs } = statSync(path);
      expect(mtimeMs, 'an earlier file').toBeLessThan(this.read() + ROUNDING_MS);
      expect(mtimeMs, 'an earlier file').toBe(knownMs ?? mtimeMs);
    }
  }

  end = () => this.#worker?.terminate();

  async #create(create) {
    const path = join(this.#folder, String(this.#files.size));
    const beforeMs = this.read();
    await create(path);
    const { mtimeMs } = statSync(path);
    expect(mtimeMs, 'a new file').toBeGreaterThan(beforeMs - FILE_TICK_MS);
    this.#files.set(path, mtimeMs);
    this.checkFiles();
  }

  async #ask(question) {
    const beforeMs = this.read();
    const answerMs = Number(await question());
    expect(answerMs, 'the answer').toBeGreaterThanOrEqual(beforeMs - ROUNDING_MS);
    expect(answerMs, 'the answer').toBeLessThanOrEqual(this.read());
  }
}

/** @param tests for each test its steps, as the name of a method of Walk and its argument. */
export async function declareTests(entry, tests) {
  const declare = await ENTRIES[entry]();
  for (const steps of tests)
    declare(`${entry}: ${steps.map((step) => step.join(' ')).join(', ')}`, async (server) => {
      const walk = new Walk(server, entry !== 'hook' && entry !== 'fixture');
      try {
        for (const [name, argument] of steps) await walk[name](argument);
        walk.read();
        walk.checkFiles();
      } finally {
        await walk.end();
      }
    });
}
