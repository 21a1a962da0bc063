/** The steps that depend most on the platform. On any system, in a clone after `npm ci`: `node scripts/platforms/wine/smoke.js`. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import getPort from 'get-port';
import { Redis } from 'ioredis';

const { scripts, bin } = JSON.parse(readFileSync('package.json', 'utf8'));
const CLI = bin['redis-test-cluster'];
const WORK = '.build/smoke';
const TIMEOUT_MS = 900_000;

/** @param {string[]} args @returns what it printed */
function node(args, expected = 0) {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  });
  assert.equal(status, expected, stdout + stderr);
  return stdout;
}

/** Runs each `node` command of a script in package.json. @param {string} name @returns what they printed */
function npmRun(name) {
  return String(scripts[name])
    .split(' && ')
    .map((command) => node(command.split(' ').slice(1)))
    .join('');
}

/** @param {string} file in test/run/programs @param {string} scenario @returns its result under `run` */
function underRun(file, scenario) {
  return JSON.parse(node([CLI, 'run', '--', process.execPath, `test/run/programs/${file}`, scenario]));
}

/** @param {(redis: Redis) => Promise<void>} use the server is killed afterwards */
async function withServer(use) {
  const port = await getPort({ host: '127.0.0.1' });
  const options = [
    '--bind',
    '127.0.0.1',
    '--port',
    `${port}`,
    '--dir',
    WORK,
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
  ];
  const server = spawn(process.execPath, [CLI, 'server', ...options], { stdio: 'ignore' });
  const exited = once(server, 'exit');
  const redis = new Redis(port, '127.0.0.1').on('error', () => undefined);
  try {
    await use(redis);
  } finally {
    redis.disconnect();
    server.kill('SIGKILL');
    await exited;
  }
}

/** @param {string} json what `start --json` printed */
async function untilStopped(json) {
  const socket = connect(JSON.parse(json).seeds[0]).resume();
  // A refused or reset connection means the same as a closed one.
  await once(socket, 'close', { signal: AbortSignal.timeout(30_000) }).catch((error) =>
    assert.match(error.code, /^ECONN/),
  );
}

const STEPS = {
  'npm run build': () => npmRun('build'),
  'npm start': () =>
    assert.match(npmRun('start'), /The failover took .*The same client read every key back/s),
  "README's first test, in vitest": () => {
    writeFileSync(
      `${WORK}/readme.test.ts`,
      /```ts\n(.*?)```/s.exec(readFileSync('README.md', 'utf8'))?.[1] ?? '',
    );
    writeFileSync(`${WORK}/vitest.config.js`, 'export default { test: { testTimeout: 60_000 } };');
    node(['node_modules/vitest/vitest.mjs', 'run', '--root', WORK]);
  },
  'the unit tests in test/server/time': () =>
    node(['node_modules/vitest/vitest.mjs', 'run', 'test/server/time/']),
  'server: Lua, SAVE, AOF rewrite, restart': async () => {
    await withServer(async (redis) => {
      await redis.eval("redis.call('SET', KEYS[1], 'a')", 1, 'key');
      assert.deepEqual([await redis.save(), await redis.save()], ['OK', 'OK']);
      await redis.bgrewriteaof();
      while ((await redis.info()).includes('aof_rewrite_in_progress:1')) await sleep(50);
      assert.match(await redis.info(), /aof_last_bgrewrite_status:ok/);
      await redis.append('key', 'b');
    });
    await withServer(async (redis) => assert.equal(await redis.get('key'), 'ab'));
  },
  'run: the exit code': () => node([CLI, 'run', '--', process.execPath, '-e', 'process.exit(7)'], 7),
  'run: one server for all processes and threads': () =>
    assert.equal(underRun('nodes.cjs', 'shared').visits, '4'),
  'run: timers, expiry and blocking commands in skipped hours': () =>
    assert.deepEqual(underRun('clock.cjs', 'order'), ['open', 'aborted', 'open', null]),
  'start --exec': () => node([CLI, 'start', '1', '0', '--exec', 'exit 7'], 7),
  'start --background, stop': async () => {
    const json = node([CLI, 'start', '1', '0', '--background', '--json']);
    node([CLI, 'stop', '--at', new URL(JSON.parse(json).control).port]);
    await untilStopped(json);
  },
  'start --json exits with its starter': async () => {
    const starter = `child_process.spawn(process.execPath, process.argv.slice(1), { detached: true })
      .stdout.once('data', (line) => process.stdout.write(line, () => process.exit()))`;
    await untilStopped(node(['-e', starter, CLI, 'start', '1', '0', '--json']));
  },
};

rmSync(WORK, { recursive: true, force: true });
mkdirSync(WORK, { recursive: true });
process.stdout.write(`Node.js ${process.version} on ${process.platform}\n`);
for (const [name, step] of Object.entries(STEPS)) {
  try {
    await step();
    process.stdout.write(`ok      ${name}\n`);
  } catch (error) {
    process.stdout.write(`FAILED  ${name}\n${error}\n`);
    process.exitCode = 1;
  }
}
