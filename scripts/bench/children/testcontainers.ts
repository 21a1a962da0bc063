/** In a fresh process, without the time of the imports: the start of a server, or the start of six nodes and then a crash. */
import { isUp, RedisContainers, untilEveryNode } from '../../../test/support/container-cluster.js';
import { importLibrary } from '../built-package.js';
import { costOf } from '../measure.js';

async function wallMsOf<Result>(work: () => Promise<Result>): Promise<[Result, number]> {
  let result: Result | undefined;
  const { wallMs } = await costOf(async () => {
    result = await work();
  });
  return [result as Result, wallMs];
}

/**
 * @param args ['server' or 'cluster', the entry of the built package]
 * @returns the wall time of each step in ms.
 */
export async function useBuiltInNodes([topology, entry = '']: readonly string[]): Promise<number[]> {
  const { startServer, startCluster } = await importLibrary(entry);
  if (topology === 'server') {
    const [server, startMs] = await wallMsOf(() => startServer());
    await server.stop();
    return [startMs];
  }
  const [cluster, startMs] = await wallMsOf(() => startCluster(3, 1));
  const [, crashMs] = await wallMsOf(async () => {
    await cluster.nodeForSlot(0).kill();
    await cluster.waitFor('ok');
  });
  await cluster.stop();
  return [startMs, crashMs];
}

/**
 * @param args ['server' or 'cluster', the folder that has Testcontainers, the image]
 * @returns the wall time of each step in ms.
 */
export async function useContainers([topology, folder = '', image = '']: readonly string[]): Promise<
  number[]
> {
  process.env['TESTCONTAINERS_RYUK_DISABLED'] = 'true';
  const containers = new RedisContainers(folder, image);
  try {
    if (topology === 'server') return [(await wallMsOf(() => containers.startServer()))[1]];
    const [[master, ...others], startMs] = await wallMsOf(() => containers.startCluster());
    const [, crashMs] = await wallMsOf(async () => {
      await master?.kill();
      // The cluster still reports that it is up until the node timeout has passed.
      await untilEveryNode(others, async (client) => {
        const nodes = String(await client.cluster('NODES')).split('\n');
        const hasSlots = nodes.some(
          (line) => line.includes(` ${master?.announced}@`) && /\d-\d+$/.test(line),
        );
        return !hasSlots && (await isUp(client));
      });
    });
    return [startMs, crashMs];
  } finally {
    await containers.stop();
  }
}
