import { afterAll, beforeAll, describe } from 'vitest';
import { sharedServer } from '../../src/hooks/hooks.js';
import {
  expect,
  Server,
  serverTest,
  startServer,
  test,
  useServer,
  useSharedServer,
} from '../../src/hooks/vitest.js';
import { isListening } from '../kit/components/testkit.js';
import { clientOf } from '../kit/topologies/standalone/standalone.js';

describe('useServer()', () => {
  const server = useServer({ replicas: 1, hazards: true });

  test.each([1, 2])('resets data and roles before test %i', async () => {
    expect(server).toBeInstanceOf(Server);
    expect(server).toBeClusterSafe();
    expect(await server.nodes[0]?.command('INCR', 'visits')).toBe(1);
    await server.failover();
  });
});

test.for([1, 2])('the fixture server is empty in test %i', async (_, { server }) => {
  expect(await server.primary.command('INCR', 'visits')).toBe(1);
});

serverTest({ version: '7.0' })('serverTest() takes the options of startServer()', ({ server }) => {
  expect(server.primary.version).toBe('7.0');
});

test('a server started in a test stops with it', async ({ onTestFinished }) => {
  // These callbacks run in reverse order.
  onTestFinished(async () => expect(await isListening(port)).toBe(false));
  const { port } = await startServer();
  expect(await isListening(port)).toBe(true);
});

describe('useSharedServer()', () => {
  const { setup, teardown } = sharedServer({ replicas: 1, hazards: true });
  beforeAll(async () => void (await setup()));
  afterAll(teardown);
  const server = useSharedServer();

  test.each([1, 2])('controls the server of the global setup in test %i', async () => {
    await expect(server).toBeClusterSafe();
    await server.failover();
    expect(server.primary).toBe(server.nodes[1]);
    await clientOf(server).mset('a', 1, 'b', 2);
    await expect(server).not.toBeClusterSafe();
  });
});

test('toBeClusterSafe() can accept the cross-slot commands that Azure Enterprise allows, and still finds other hazards', async () => {
  const server = await startServer({ hazards: true });
  const accept = ['DEL', 'UNLINK', 'EXISTS', 'TOUCH', 'MGET', 'MSET'].map((command) => ({ command }));
  const redis = clientOf(server);
  await redis.mget('a', 'b');
  expect(server).toBeClusterSafe({ accept });
  await redis.multi().incr('a').incr('b').exec();
  expect(server).not.toBeClusterSafe({ accept });
  await redis.eval("return redis.call('GET', 'b')", 1, 'a');
  expect(server.clusterHazards()).toContainEqual(expect.objectContaining({ kind: 'undeclared-key' }));
});
