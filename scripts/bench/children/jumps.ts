/** The CPU time of ten skipped minutes beside an application, summed over all processes and without their start. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { importLibrary } from '../built-package.js';
import { exactCpuMsOf } from '../measure.js';

const SKIPPED_MS = 600_000;

export type Workload = 'interval' | 'worker' | 'requests';
export type Clock = 'virtual time' | 'one process' | 'three processes';

export interface JumpCost {
  readonly cpuMs: number;
  /** The number of the application's timer callbacks and commands. */
  readonly count: number;
}

interface Application {
  readonly port: number;
  begin(): unknown;
  count(): number | Promise<number>;
}

/** Measures one workload on one clock, and prints the result. Except in virtual time, its parent is the launcher of `run`. */
export async function skipMinutes([entry = '', workload, clock]: readonly string[]): Promise<never> {
  const library = await importLibrary(entry);
  const server = clock === 'virtual time' ? await library.startServer() : await library.connectServer();
  const measure = async (): Promise<never> => {
    // The third process only waits, as npm does.
    const others = (clock === 'three processes' ? [workload as string, 'nothing'] : []).map((name) =>
      fork(process.argv[1] as string, ['child', 'jumps-application', name, server.url]),
    );
    const [[port] = []] = await Promise.all(others.map((child) => once(child, 'message')));
    const [remote] = others;
    const ask = async (word: string): Promise<number> => {
      remote?.send(word);
      return (await once(remote as NodeJS.EventEmitter, 'message'))[0];
    };
    const application: Application = remote
      ? { port, begin: () => ask('begin'), count: () => ask('count') }
      : await startApplication(workload as Workload, server.url, false);
    const launcher = clock === 'virtual time' ? [] : [process.ppid];
    return await print(
      [process.pid, ...launcher, ...others.map(({ pid }) => pid as number)],
      application,
      async () => {
        let last: Promise<void> | undefined;
        const send = (): void => {
          last = request(application.port);
        };
        const timer = workload === 'requests' ? setInterval(send, 1000) : undefined;
        await server.advance(SKIPPED_MS);
        clearInterval(timer);
        await last;
      },
    );
  };
  return await ('inVirtualTime' in server && clock === 'virtual time'
    ? server.inVirtualTime(measure)
    : measure());
}

/** Prints the application's own CPU time for `count` callbacks and commands on a real server, without any waits. */
export async function workWithoutWaits([workload, url = '', count]: readonly string[]): Promise<never> {
  const application = await startApplication(workload as Workload, url, true);
  const step = { interval: nextTurn, worker: () => sleep(20), requests: () => request(application.port) };
  return await print([process.pid], application, async () => {
    while ((application.count() as number) < Number(count)) await step[workload as Workload]();
  });
}

/** Runs the application in a process of its own, until its parent ends. */
export async function serveApplication([workload, url = '']: readonly string[]): Promise<never> {
  const application =
    workload === 'nothing' ? null : await startApplication(workload as Workload, url, false);
  process.on('message', (word) => {
    if (word === 'begin') application?.begin();
    process.send?.(application?.count() ?? 0);
  });
  process.send?.(application?.port ?? 0);
  await once(process, 'disconnect');
  process.exit();
}

async function print(
  pids: readonly number[],
  application: Application,
  work: () => Promise<void>,
): Promise<never> {
  const totalMs = (): number => pids.reduce((sum, pid) => sum + exactCpuMsOf(pid), 0);
  const beforeMs = totalMs();
  await application.begin();
  await work();
  const cost: JumpCost = { cpuMs: totalMs() - beforeMs, count: await application.count() };
  console.log(JSON.stringify(cost));
  process.exit();
}

async function startApplication(workload: Workload, url: string, isHurried: boolean): Promise<Application> {
  let count = 0;
  const { sendCommand } = Redis.prototype;
  Redis.prototype.sendCommand = function (...args) {
    count++;
    return sendCommand.apply(this, args);
  };
  const redis = new Redis(url, { maxRetriesPerRequest: null });
  await redis.ping();
  const application = (begin: () => unknown, port = 0): Application => ({
    port,
    count: () => count,
    begin() {
      count = 0;
      begin();
    },
  });
  if (workload === 'interval') {
    const tick = (): void => {
      count++;
      if (isHurried) setImmediate(tick);
    };
    return application(isHurried ? tick : () => setInterval(tick, 100));
  }
  if (workload === 'worker') {
    const { Worker } = await import('bullmq');
    const pauses = isHurried ? { drainDelay: 0.002, stalledInterval: 25 } : {};
    const worker = new Worker('mail', async () => undefined, {
      connection: redis,
      autorun: false,
      ...pauses,
    });
    await worker.waitUntilReady();
    return application(() => worker.run());
  }
  const web = createServer(async (_, response) => {
    await redis.incr('visits');
    await redis.set('price', '12', 'EX', 3);
    await redis.get('price');
    await redis.hset('cart', 'book', 1);
    response.end(JSON.stringify(await redis.hgetall('cart')));
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  return application(() => undefined, (web.address() as AddressInfo).port);
}

/** Sends a request on a new connection, as supertest does. */
function request(port: number): Promise<void> {
  return new Promise((done, fail) => {
    get({ host: '127.0.0.1', port, agent: false }, (reply) => reply.resume().on('end', done)).on(
      'error',
      fail,
    );
  });
}
