/** The time for loading code must not shorten a TTL. Here, each load takes a minute of simulated real time. */
import { Redis } from 'ioredis';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { startServer } from '../../../src/index.js';
import { realNowMs } from '../../../src/runtime/natives.js';

const slow = vi.hoisted(() => ({ aheadMs: 0, LOAD_MS: 60_000 }));
const TTL_MS = 600_000;

vi.mock('../../../src/runtime/natives.js', async (original) => {
  const natives = await original<typeof import('../../../src/runtime/natives.js')>();
  return { ...natives, realNowMs: () => natives.realNowMs() + slow.aheadMs };
});
vi.mock('../../../src/server/lua/wasm-module.js', async (original) => {
  const module = await original<typeof import('../../../src/server/lua/wasm-module.js')>();
  const linkLua: typeof module.linkLua = (...args) => {
    slow.aheadMs += slow.LOAD_MS;
    return module.linkLua(...args);
  };
  return { ...module, linkLua };
});
vi.mock('../../../src/server/commands/geo/index.js', async (original) => {
  const { loadGeoCommands } = await original<typeof import('../../../src/server/commands/geo/index.js')>();
  return {
    loadGeoCommands: () => {
      slow.aheadMs += slow.LOAD_MS;
      return loadGeoCommands();
    },
  };
});

let aheadBeforeMs = 0;
beforeEach(() => {
  aheadBeforeMs = slow.aheadMs;
});

function expectWholeTtl(expiresAtMs: unknown): void {
  expect(slow.aheadMs).toBeGreaterThan(aheadBeforeMs);
  expect(Number(expiresAtMs) - realNowMs()).toBeGreaterThan(TTL_MS - slow.LOAD_MS / 2);
}

/** Each release loads the command groups for itself. */
async function connect(version: string): Promise<Redis> {
  const server = await startServer({ version });
  const redis = new Redis(server.url);
  onTestFinished(() => {
    redis.disconnect();
    return server.stop();
  });
  return redis;
}

it('a TTL that the first script sets is not shortened by the loading of Lua and of a command group', async () => {
  const redis = await connect('7.0');
  const script = `local rcall = redis.call
    rcall('SET', 'lock', 1, 'PX', ${TTL_MS}) return rcall("GEOADD", 'places', 1, 1, 'home')`;
  await redis.eval(script, 0);
  expectWholeTtl(await redis.pexpiretime('lock'));
});

it('a TTL that a pipeline sets is not shortened when a later command in it loads a command group', async () => {
  const redis = await connect('7.2');
  await redis.pipeline().set('lock', 1, 'PX', TTL_MS).geoadd('places', 1, 1, 'home').exec();
  expectWholeTtl(await redis.pexpiretime('lock'));
});

it('a TTL that a script sets through command() is not shortened when it loads a command group', async () => {
  await using server = await startServer({ version: '7.4' });
  const script = `redis.call('SET', 'lock', 1, 'PX', ${TTL_MS}) return redis.call('GEOPOS', 'places', 'home')`;
  await server.primary.command('EVAL', script, 0);
  expectWholeTtl(await server.primary.command('PEXPIRETIME', 'lock'));
});
