/**
 * Measures the steps of a user's process, such as the import and the first start, in a process that has loaded
 * nothing else, not even this benchmark.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** CPU time of each step, ms, and `memory` in MB; by name. */
export type Steps = Readonly<Record<string, number>>;

/**
 * @param path the entry of a built package.
 * @param masters with a number, a cluster of that many masters with a replica each starts, runs for a minute and
 *   loses a master. With null, the import and clusters of six nodes are measured.
 * @returns null if it takes longer than `limitMs`.
 */
export async function lifeOf(path: string, masters: number | null, limitMs = 300_000): Promise<Steps | null> {
  const code = `(${live})(${JSON.stringify(path)}, ${masters}).then((steps) => console.log(JSON.stringify(steps)))`;
  try {
    const options = { timeout: limitMs, killSignal: 'SIGKILL' } as const;
    const { stdout } = await run(process.execPath, ['--input-type=module', '-e', code], options);
    return JSON.parse(stdout) as Steps;
  } catch (error) {
    if ((error as { killed?: boolean }).killed === true) return null;
    throw error;
  }
}

/** What an import of ioredis costs: every user of a cluster pays that anyway. */
export async function importOfIoredisMs(): Promise<number> {
  const code = `const before = process.cpuUsage(); await import('ioredis');
    const { user, system } = process.cpuUsage(before); console.log((user + system) / 1000);`;
  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', code]);
  return Number(stdout);
}

/** The source text of this function runs in another process, so it must not refer to anything outside itself. */
async function live(path: string, masters: number | null): Promise<Record<string, number>> {
  const steps: Record<string, number> = {};
  const cpuMs = (): number => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  };
  const measure = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    const before = cpuMs();
    const result = await work();
    steps[name] = cpuMs() - before;
    return result;
  };
  const medianOf = async (name: string, rounds: number, round: () => Promise<number>): Promise<void> => {
    const values: number[] = [];
    for (let count = 0; count < rounds; count++) values.push(await round());
    steps[name] = values.sort((one, other) => one - other)[rounds >> 1] as number;
  };
  const { startCluster } = (await measure(
    'import',
    () => import(path),
  )) as typeof import('../../src/index.js');
  const failOver = async (cluster: Awaited<ReturnType<typeof startCluster>>): Promise<void> => {
    const master = cluster.nodeForSlot(0);
    const replica = master.replicas[0];
    await master.kill();
    await cluster.waitFor(() => replica?.role === 'master');
  };
  if (masters !== null) {
    const cluster = await measure('form', () => startCluster(masters, 1, { clock: 'manual' }));
    await measure('60 s of life', () => cluster.advance('60s', { skipIdle: false }));
    await measure('failover', () => failOver(cluster));
    steps['memory'] = process.memoryUsage().rss / 1e6;
    await cluster.stop();
    return steps;
  }
  const first = await measure('first start', () => startCluster(3, 1));
  await measure('stop', () => first.stop());
  await medianOf('later starts', 15, async () => {
    const before = cpuMs();
    const cluster = await startCluster(3, 1);
    const spent = cpuMs() - before;
    await cluster.stop();
    return spent;
  });
  await medianOf('later failovers', 5, async () => {
    const cluster = await startCluster(3, 1, { clock: 'manual' });
    const before = cpuMs();
    await failOver(cluster);
    const spent = cpuMs() - before;
    await cluster.stop();
    return spent;
  });
  return steps;
}
