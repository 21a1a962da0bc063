// @ts-nocheck: it runs in a project that has the installed package.
/**
 * These clients write to every kind of address that is redirected, in ways and at moments that the seed chooses. The
 * file also does that when it is run as a program.
 */
const { exec, fork } = require('node:child_process');
const { once } = require('node:events');
const net = require('node:net');
const { isMainThread, SHARE_ENV, Worker, workerData } = require('node:worker_threads');
const { Redis } = require('ioredis');
const ADDRESSES = require('./addresses.json');

const CLIENTS = [
  (address) => {
    const redis = new Redis({ ...address, retryStrategy: null }).on('error', () => undefined);
    return redis.incr('writes').finally(() => redis.disconnect());
  },
  (address) => send(net.connect(address)),
  ({ path, port, host }) =>
    send(path ? new net.Socket().connect(path) : new net.Socket().connect(port, host)),
];

function send(socket) {
  socket.write('*2\r\n$4\r\nINCR\r\n$6\r\nwrites\r\n');
  return once(socket, 'data').finally(() => socket.destroy());
}

exports.writersOf = (seed) => {
  let state = seed;
  const below = (limit) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return (state >>> 8) % limit;
  };
  const pick = (list) => list[below(list.length)];
  /** @returns how many addresses have answered. */
  const writeAll = async () =>
    (await Promise.allSettled(ADDRESSES.map((address) => pick(CLIENTS)(address)))).filter(
      ({ status }) => status === 'fulfilled',
    ).length;
  const descendants = (depth) => [
    () => fork(__filename, [below(1e6), depth], { env: {}, execArgv: [] }),
    () => exec(`NODE_OPTIONS=--no-deprecation "${process.execPath}" "${__filename}" ${below(1e6)} ${depth}`),
    () => new Worker(__filename, { workerData: [below(1e6), depth] }),
    () => new Worker(__filename, { workerData: [below(1e6), depth], env: SHARE_ENV }),
  ];
  const MOMENTS = [
    (run) => run(),
    process.nextTick,
    setImmediate,
    (run) => setTimeout(run, below(20)),
    (run) => setTimeout(run, below(400)),
  ];
  return {
    writeAll,
    descendants,
    /** Starts writes that nothing waits for. */
    scatter(depth) {
      for (const moment of MOMENTS) moment(writeAll);
      if (depth > 0) pick(MOMENTS)(pick(descendants(depth - 1)));
    },
  };
};

if (isMainThread ? require.main === module : Array.isArray(workerData)) {
  const [seed, depth] = (isMainThread ? process.argv.slice(2) : workerData).map(Number);
  const { scatter, writeAll } = exports.writersOf(seed);
  scatter(depth);
  writeAll().then((count) => {
    process.exitCode = 100 + count;
  });
}
