/** A first test that the runner gives up on, with a call of the handle pending. */

import { Cluster, Redis } from 'ioredis';
import { RunningTest } from '../../src/runners/running-test.js';
import { sleep } from '../interception/virtual-time/helpers.js';
import { runSteps, STEPS } from './kept-clients.js';

const LONG = { timeout: '1000d' };
const never = () => false;
const turn = () => new Promise((resolve) => setImmediate(resolve));
const masterOf = (handle) => handle.primary ?? handle.nodeForKey('a');
const otherMaster = (handle) => handle.masters.find((node) => node !== masterOf(handle));
const pausedMove = (handle) =>
  handle.migrateSlot({ key: 'a', to: otherMaster(handle), pauseAt: 'importing' });

/** The calls that every topology has, by the name of the method's declaration. */
const COMMON_CALLS = {
  inVirtualTime: (handle) =>
    handle.inVirtualTime(async () => {
      for (;;) {
        await sleep(1000);
        await masterOf(handle).command('INCR', 'a');
      }
    }, LONG),
  drill: (handle) =>
    handle.inVirtualTime(async () => {
      const redis = handle.primary ? new Redis(handle.primary.url) : new Cluster(handle.seeds);
      redis.on('error', () => undefined);
      try {
        await handle.drill('short-freeze', () => redis.incr('a'));
      } finally {
        redis.disconnect();
      }
    }),
  advance: (handle) => handle.advance('1000d', { skipIdle: false }),
  advanceTo: (handle) => handle.advanceTo(handle.now() + 1e11, { skipIdle: false }),
  next: async (handle) => {
    for (;;) await handle.next();
  },
  waitFor: (handle) => handle.waitFor(never, LONG),
  runUntil: (handle) => handle.runUntil(async () => false, LONG),
  when: (handle) => handle.when(async () => (await masterOf(handle).command('GET', 'a')) === 'never', LONG),
  whenCommand: (handle) => handle.whenCommand('PEXPIRE', LONG),
  whenBlocked: (handle) => handle.whenBlocked('other', LONG),
  'fault.whenHit': (handle) => handle.inject({ error: 'ERR no' }, { command: 'PEXPIRE' }).whenHit(1, LONG),
  command: (handle) => handle.command('BLPOP', '{a}:none', 0),
  'node.command': (handle) => masterOf(handle).command('BLPOP', '{a}:none', 0),
  'node.commandBuffer': (handle) => masterOf(handle).commandBuffer('BLPOP', '{a}:none', 0),
  'node.kill': (handle) => masterOf(handle).kill(),
  'node.restart': (handle) => masterOf(handle).restart(),
  reschedule: (handle) => handle.reschedule(masterOf(handle), { delay: '5s' }),
  flush: (handle) => handle.flush(),
  setData: (handle) => handle.setData({ a: ['abandoned'], b: 1 }),
  getData: (handle) => handle.getData(),
  keys: (handle) => handle.keys(),
  snapshot: (handle) => handle.snapshot(),
  restore: async (handle) => handle.restore(await handle.snapshot()),
  reset: (handle) => handle.reset(),
  openControl: async (handle) => (await handle.openControl()).close(),
  failover: (handle) =>
    handle.primary
      ? handle.failover()
      : handle.failover(masterOf(handle), { mode: 'crash', after: { commands: 2 } }),
};

const SENTINEL_CALLS = {
  addSentinel: (handle) => handle.addSentinel(),
  addNode: (handle) => handle.addNode(),
  removeNode: (handle) => handle.removeNode(handle.sentinels[0]),
};

const CLUSTER_CALLS = {
  migrateSlot: (handle) => handle.migrateSlot({ key: 'a', to: otherMaster(handle) }),
  'move.step': async (handle) => (await pausedMove(handle)).step(),
  'move.continue': async (handle) => (await pausedMove(handle)).continue(),
  'move.continueTo': async (handle) => (await pausedMove(handle)).continueTo('node-src'),
  'move.abort': async (handle) => (await pausedMove(handle)).abort(),
  addNode: async (handle) => handle.migrateSlot({ key: 'a', to: await handle.addNode() }),
  removeNode: (handle) => handle.removeNode(masterOf(handle)),
  reshard: (handle) => handle.reshard({ to: otherMaster(handle), slots: 3000 }),
  rebalance: (handle) => handle.rebalance({ weights: new Map([[masterOf(handle), 2]]) }),
  rollingReplace: (handle) => handle.rollingReplace(),
  changeAddress: (handle) => handle.changeAddress(masterOf(handle)),
  announce: (handle) => handle.announce(masterOf(handle), { hostname: 'localhost' }),
  disputeSlot: (handle) => handle.disputeSlot(42, handle.masters),
};

/** The calls to abandon, by topology. */
export const CALLS = {
  standalone: COMMON_CALLS,
  sentinel: { ...COMMON_CALLS, ...SENTINEL_CALLS },
  cluster: { ...COMMON_CALLS, ...CLUSTER_CALLS },
};

/** A client that the first test leaves blocked stays blocked, as the workers do. */
export const FIRST_STEPS = Object.keys(STEPS).filter((name) => !name.startsWith('blocking'));

/**
 * The first test takes its steps, then makes the call again and again. The runner gives up after so many turns of the event loop.
 * @returns what the second test sees.
 */
export async function repliesAfterAbandonedTest(file, { first, call, turns }, second) {
  const { handle } = file;
  await file.untilConnected();
  const abandoned = new RunningTest();
  await abandoned.use(handle);
  let hasCalled = false;
  const body = async () => {
    await runSteps({ ...file, received: [] }, first);
    hasCalled = true;
    for (;;) {
      await CALLS[handle.kit.topology.kind][call](handle).catch((error) => {
        // A call may be invalid in the state that the previous call has left.
        if (error.code === 'CANCELLED') throw error;
      });
      await turn();
    }
  };
  const ended = abandoned.run(body).catch((error) => error.code);
  // With a negative number of turns, the runner gives up during the steps, before the call.
  if (turns >= 0) while (!hasCalled) await turn();
  for (let count = 0; count < Math.abs(turns); count++) await turn();
  abandoned.fail(true);
  await abandoned.end();

  const next = new RunningTest();
  await next.use(handle);
  await handle.reset({ rewind: true });
  await file.untilConnected();
  const seen = await next.run(() => runSteps(file, second));
  await next.end();
  return { seen, ended: await ended };
}
