/** Where the time goes: each workload under V8's sampling profiler, in a process that has loaded nothing but the built package. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { builtPackage } from '../built-package.js';
import { sharesOf } from '../profile-shares.js';
import type { Row } from '../report.js';
import { bullmqScript } from './bullmq-script.js';
import { HUNDRED_CALLS } from './scripts.js';

const LEAST_SHARE = 0.04;

/** Code of a module, in which `entry` is the path of the package. */
interface Workload {
  readonly before: string;
  readonly measured: string;
}

function started(args: string): string {
  return `const cluster = await (await import(entry)).startCluster(${args});`;
}

/** @param args of redis-benchmark, which runs once before to warm up. */
function requests(args: readonly string[], preparation = ''): Workload {
  const before = `${started('1, 0')} ${preparation}
    const run = (await import('node:util')).promisify((await import('node:child_process')).execFile);
    const load = () => run('redis-benchmark', ['-q', '-r', '1000', '-p', cluster.nodes[0].port, ...${JSON.stringify(args)}]);
    await load();`;
  return { before, measured: 'await load();' };
}

function script(
  count: number,
  source: string,
  keys: readonly string[],
  args: readonly string[] = [],
): Workload {
  const sha = createHash('sha1').update(source).digest('hex');
  return requests(
    ['-n', String(count), 'EVALSHA', sha, String(keys.length), ...keys, ...args],
    `await cluster.nodes[0].command('SCRIPT', 'LOAD', ${JSON.stringify(source)});`,
  );
}

function workloads(): Record<string, Workload> {
  const addJob = bullmqScript();
  const set = ['SET', 'key:__rand_int__', 'xxx'];
  return {
    'import and first start': { before: '', measured: started('3, 1') },
    '300 nodes: a minute with a failover': {
      before: started("150, 1, { clock: 'manual' }"),
      measured: "await cluster.masters[0].kill(); await cluster.advance('60s', { skipIdle: false });",
    },
    'SET, pipeline of 1': requests(['-n', '50000', ...set]),
    'SET, pipeline of 100': requests(['-n', '800000', '-P', '100', ...set]),
    'SET of 64 MB': requests(['-n', '5', '-c', '1', '-r', '1', '-d', String(2 ** 26), '-t', 'set']),
    'script: return 1': script(50_000, 'return 1', []),
    'script: addJob of BullMQ': script(10_000, addJob.source, addJob.keys, addJob.args),
    'script: 100 redis.call': script(5000, HUNDRED_CALLS, ['counter']),
  };
}

export async function benchProfile(): Promise<Row[]> {
  const entry = builtPackage();
  if (entry === null) return [{ what: 'profile: skipped, needs `npm run build`', ours: '' }];
  const rows: Row[] = [];
  for (const [name, { before, measured }] of Object.entries(workloads())) {
    const code = `const entry = ${JSON.stringify(entry)};
      const session = new (await import('node:inspector/promises')).Session();
      ${before}
      session.connect();
      await session.post('Profiler.enable');
      await session.post('Profiler.setSamplingInterval', { interval: 250 });
      await session.post('Profiler.start');
      ${measured}
      const { profile } = await session.post('Profiler.stop');
      console.log(JSON.stringify({ nodes: profile.nodes }));
      await cluster.stop();`;
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', code], {
      maxBuffer: 2 ** 28,
    });
    for (const [layer, share] of sharesOf(JSON.parse(stdout)))
      if (share >= LEAST_SHARE) rows.push({ what: `${name}: ${layer}`, ours: `${Math.round(share * 100)}%` });
  }
  return rows;
}
