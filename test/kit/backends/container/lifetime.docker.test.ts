/** The ports of a container, and how long its servers run. */
import { execFileSync } from 'node:child_process';
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import type { TestNode } from '../../../../src/index.js';
import { firstLine, startProgram } from '../../../cli/program.js';
import { errorMatching, isListening, startTestCluster } from '../../components/testkit.js';
import { describeInContainer, engine, envForContainer } from './in-container.js';

const dockerSays = (...args: string[]): string => execFileSync('docker', args, { encoding: 'utf8' }).trim();

/** Returns a numeric field of INFO server. */
async function numberOf(redis: Redis, field: string): Promise<number> {
  return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(await redis.info('server'))?.[1]);
}

describeInContainer('the servers of a cluster', {}, () => {
  it('reuse the ports of removed nodes, and allow at most four added nodes at a time', async () => {
    const cluster = await startTestCluster({ engine, masters: 1, replicas: 1 });
    const [master, replica] = cluster.nodes as [TestNode, TestNode];
    const add = () => cluster.addNode({ replicaOf: master });
    const isFull = errorMatching('START_FAILED', 'at most 4 nodes can be added');
    await Promise.all([add(), add(), add(), add()]);
    await replica.kill();
    await expect(add()).rejects.toMatchObject(isFull);

    await cluster.removeNode(replica);
    const heir = await add();
    expect(await master.command('CLUSTER', 'NODES')).toContain(`${heir.id} ${heir.name}@`);
    await expect(replica.restart()).rejects.toMatchObject(
      errorMatching('START_FAILED', 'another node has its port'),
    );
    expect(await heir.command('CLUSTER', 'MYID')).toBe(heir.id);

    await cluster.reset();
    expect([cluster.nodes, replica.master]).toEqual([[master, replica], master]);
    await add();
    expect(cluster.problem('converged')).toBeNull();
  });

  it('keep running while the test process is paused, and end within ten seconds after it is killed, without Ryuk', async () => {
    const env = { ...(await envForContainer()), TESTCONTAINERS_RYUK_DISABLED: 'true' };
    const run = startProgram(['start', '1', '0', '--json'], env);
    const { seeds } = JSON.parse(await firstLine(run));
    const relayed = new Redis(seeds[0]);
    const port = await numberOf(relayed, 'tcp_port').finally(() => relayed.disconnect());
    const container = dockerSays('ps', '--quiet', '--filter', `publish=${port}`);
    onTestFinished(() => void dockerSays('rm', '--force', '--volumes', container));
    expect(dockerSays('port', container, String(port))).toBe(`127.0.0.1:${port}`);
    const direct = new Redis(port, '127.0.0.1', { retryStrategy: null }).on('error', () => undefined);
    onTestFinished(() => direct.disconnect());

    run.kill('SIGSTOP');
    const uptime = () => numberOf(direct, 'uptime_in_seconds');
    const pausedAt = await uptime();
    await expect.poll(uptime, { timeout: 30_000, interval: 500 }).toBeGreaterThan(pausedAt + 10);

    run.kill('SIGKILL');
    await expect.poll(() => direct.status, { timeout: 10_000 }).toBe('end');
    await expect.poll(() => isListening(port)).toBe(false);
  });
});
