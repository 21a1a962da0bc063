import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2';
import { connect, createServer } from 'node:net';
import { MessageChannel, Worker } from 'node:worker_threads';
import { describe, expect, it, onTestFinished } from 'vitest';
import { outsideVirtualTime } from '../../../src/runtime/natives.js';
import { beforeTimeout, LONG_MAX_HOLD, listenOnFreePort, server, sleep } from './helpers.js';

type Prepared = () => PromiseLike<unknown>;

const DAY = 86_400_000;
/** Answers after 30 ms, on the port in the message if there is one. */
const SLOW_WORKER = `const { parentPort } = require('node:worker_threads');
  parentPort.on('message', (port) => setTimeout(() => (port ?? parentPort).postMessage('reply'), 30));`;

function slowWorker(): Worker {
  const worker = new Worker(SLOW_WORKER, { eval: true });
  onTestFinished(async () => void (await worker.terminate()));
  return worker;
}

function slowly(_request: unknown, response: { end(text: string): void }): void {
  setTimeout(() => response.end('reply'), 30);
}

describe('inVirtualTime() with threads and processes that were started outside', () => {
  it.for<[string, () => Prepared]>([
    [
      'the reply of a worker',
      () => {
        const worker = slowWorker();
        return () => {
          worker.postMessage(null);
          return once(worker, 'message');
        };
      },
    ],
    [
      'a pool that ref()s its port for a task',
      () => {
        const [worker, { port1, port2 }] = [slowWorker(), new MessageChannel()];
        port1.on('message', () => port1.unref()).unref();
        return () => {
          port1.ref();
          // As if the task had been queued, so that only ref() shows it.
          outsideVirtualTime(() => worker.postMessage(port2, [port2]));
          return once(port1, 'message');
        };
      },
    ],
    [
      'a pool that makes its channel inside, and unref()s its worker',
      () => {
        const worker = slowWorker();
        return () => {
          const { port1, port2 } = new MessageChannel();
          worker.postMessage(port2, [port2]);
          worker.unref();
          return once(port1, 'message');
        };
      },
    ],
    [
      'terminate(), which ref()s the worker as import() does with module hooks',
      () => {
        const worker = slowWorker();
        return () => worker.terminate();
      },
    ],
    [
      'the exit of a killed child process',
      () => {
        const child = spawn(process.execPath, ['-e', 'setTimeout(() => {}, 20000)'], { stdio: 'ignore' });
        return () => once(child, child.kill() ? 'exit' : 'error');
      },
    ],
  ])('keeps the clock from jumping during %s', async ([, prepare]) => {
    const [redis, work] = [await server(), prepare()];
    await redis.inVirtualTime(async () => {
      await beforeTimeout(work(), DAY);
      await sleep(DAY);
    }, LONG_MAX_HOLD);
  });
});

describe('inVirtualTime() with connections that were opened outside', () => {
  it.for<[string, () => Promise<Prepared>]>([
    [
      'fetch() with a pooled connection',
      async () => {
        const url = `http://127.0.0.1:${await listenOnFreePort(createHttpServer(slowly))}`;
        const get = async () => (await fetch(url)).text();
        await get();
        return get;
      },
    ],
    [
      'a pool that replaces its socket',
      async () => {
        const port = await listenOnFreePort(createServer((peer) => slowly(null, peer)));
        const old = connect(port, '127.0.0.1');
        await once(old, 'connect');
        const reply = new Promise((resolve) => {
          old.on('close', () => connect(port, '127.0.0.1').on('data', (data) => resolve(String(data))));
        });
        return () => {
          old.destroy();
          return reply;
        };
      },
    ],
    [
      'a request on an HTTP/2 session',
      async () => {
        const session = connectHttp2(`http://127.0.0.1:${await listenOnFreePort(createHttp2Server(slowly))}`);
        onTestFinished(() => session.destroy());
        await once(session, 'remoteSettings');
        return async () => (await session.request().end().toArray()).join('');
      },
    ],
    [
      'a socket that is still connecting',
      async () => {
        const port = await listenOnFreePort(
          createServer((peer) => peer.on('data', () => slowly(null, peer))),
        );
        const addresses = [{ address: '127.0.0.1', family: 4 }];
        const socket = connect({
          port,
          host: 'database.test',
          lookup: (_name, _options, done) => setTimeout(() => done(null, addresses), 100),
        });
        return async () => {
          socket.write('request');
          return (await socket.toArray()).join('');
        };
      },
    ],
    [
      'a socket that is only read',
      async () => {
        const socket = connect(
          await listenOnFreePort(createServer((peer) => slowly(null, peer))),
          '127.0.0.1',
        );
        await once(socket, 'connect');
        return async () => (await socket.toArray()).join('');
      },
    ],
  ])('does not jump over %s', async ([, prepare]) => {
    const [redis, work] = [await server(), await prepare()];
    const timeout = () => sleep(DAY, 'false timeout', { ref: false });
    expect(await redis.inVirtualTime(() => Promise.race([work(), timeout()]), LONG_MAX_HOLD)).toBe('reply');
  });
});
