/** Measures large values against redis-server: a SET of 64 MB, and the GET of that key. */
import { connect, type Socket } from 'node:net';
import { ServerChild } from '../child-process.js';
import type { ServerAnswer } from '../children/server.js';
import { median } from '../measure.js';
import { RealServers } from '../real-redis.js';
import { ms, type Row } from '../report.js';
import type { Settings } from '../settings.js';

const BYTES = 64 * 1024 * 1024;

export async function benchValues(settings: Settings): Promise<Row[]> {
  const ours = new ServerChild<ServerAnswer>('server');
  const started: RealServers[] = [];
  const sockets: Socket[] = [];
  try {
    const { port } = await ours.next();
    const servers = await RealServers.start(1);
    started.push(servers);
    const real = await servers.formAlone();
    const value = Buffer.alloc(BYTES, 'x');
    const set = Buffer.concat([
      Buffer.from(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${BYTES}\r\n`),
      value,
      Buffer.from('\r\n'),
    ]);
    const both = [port, real.port].map((each) => connect(each, '127.0.0.1'));
    sockets.push(...both);
    const times: Record<'set' | 'get', [number[], number[]]> = { set: [[], []], get: [[], []] };
    for (let round = 0; round < (settings.quick ? 3 : 7); round++) {
      for (const [index, socket] of both.entries()) {
        times.set[index]?.push(await exchange(socket, set, 5));
        times.get[index]?.push(await exchange(socket, Buffer.from('GET k\r\n'), BYTES));
      }
    }
    return (['set', 'get'] as const).map((name): Row => {
      const [mine, theirs] = times[name].map(median) as [number, number];
      return {
        what: `${name.toUpperCase()} of 64 MB`,
        ours: ms(mine),
        real: ms(theirs),
        ratio: `${(mine / theirs).toFixed(2)} of the time`,
        value: mine,
      };
    });
  } finally {
    for (const socket of sockets) socket.destroy();
    await ours.stop();
    for (const servers of started) await servers.stop();
  }
}

/** @returns how long it takes until at least so many bytes came back, ms. */
function exchange(socket: Socket, request: Buffer, least: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const began = performance.now();
    let received = 0;
    const onData = (chunk: Buffer): void => {
      received += chunk.length;
      if (received < least) return;
      socket.off('data', onData);
      socket.off('error', reject);
      resolve(performance.now() - began);
    };
    socket.on('data', onData);
    socket.once('error', reject);
    socket.write(request);
  });
}
