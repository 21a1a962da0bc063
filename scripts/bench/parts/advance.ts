/** How the CPU time of advance() grows with ten times the nodes or blocked clients, and with delayed jobs. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createConnection, type Socket } from 'node:net';
import { builtPackage, importLibrary, type Library } from '../built-package.js';
import { costOf, median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const HOUR_S = 3600;

export async function benchAdvance({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'advance: skipped, needs `npm run build`', ours: '' }];
  const library = await importLibrary(built);
  const growth = async (
    what: string,
    size: number,
    measure: (size: number, seed: number) => Promise<number>,
  ): Promise<Row> => {
    // Warms the code up.
    await measure(size, 0);
    const small: number[] = [];
    const large: number[] = [];
    for (let seed = 1; seed <= (quick ? 3 : 7); seed++) {
      small.push(await measure(size, seed));
      large.push(await measure(10 * size, seed));
    }
    return {
      what,
      ours: `cpu ${ms(median(large))}`,
      real: `a tenth as many: ${ms(median(small))}`,
      ratio: times(median(large) / median(small)),
      value: median(large),
    };
  };
  return [
    await growth("advance('1d'), 100 nodes", 10, (nodes, seed) => idleDay(library, nodes, seed, false)),
    await growth("advance('1d') after a crash, 100 nodes", 10, (nodes, seed) =>
      idleDay(library, nodes, seed, true),
    ),
    await growth("advance('1h'), in which 2,000 blocked clients time out", 200, (clients) =>
      timeouts(library, clients),
    ),
    ...delayedJobRows(built),
  ];
}

function delayedJobRows(built: string): Row[] {
  const [few, many] = [100, 100_000].map((jobs) => {
    const args = ['scripts/bench/delayed-jobs.js', built, String(jobs)];
    const output = execFileSync(process.execPath, args, { encoding: 'utf8' });
    return JSON.parse(/\{"first".*\}/.exec(output)?.[0] ?? '');
  });
  return ['first', 'later'].map((call) => ({
    what: `a hook's ${call} advance('1m') beside 100,000 delayed jobs`,
    ours: `cpu ${ms(many[call])}`,
    real: `100 jobs: ${ms(few[call])}`,
    ratio: times(many[call] / few[call]),
    value: many[call],
  }));
}

async function idleDay(library: Library, nodes: number, seed: number, crashes: boolean): Promise<number> {
  const cluster = await library.startCluster(nodes / 2, 1, { clock: 'manual', seed });
  try {
    if (crashes) await cluster.failover(cluster.nodeForSlot(0), { mode: 'crash' });
    await cluster.waitFor('ok');
    return (await costOf(() => cluster.advance('1d'))).cpuMs;
  } finally {
    await cluster.stop();
  }
}

/** The timeouts are spread evenly over the hour. */
async function timeouts(library: Library, clients: number): Promise<number> {
  const server = await library.startServer({ clock: 'manual' });
  const sockets: Socket[] = [];
  try {
    for (let index = 1; index <= clients; index++) {
      const socket = createConnection(server.port, '127.0.0.1');
      sockets.push(socket);
      socket.write(`PING\r\nBLPOP queue:${index} ${(index * HOUR_S) / clients}\r\n`);
      await once(socket, 'data');
    }
    return (await costOf(() => server.advance('1h'))).cpuMs;
  } finally {
    for (const socket of sockets) socket.destroy();
    await server.stop();
  }
}
