/** Every call ends, and every error names the call, the cause and the caller's line. Nesting is checked before parsing. */
import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { methodSchemasOf, unprefixedMethodName } from '../../src/api/method.js';
import { methodOf } from '../../src/api/methods/index.js';
import { isInProcessOnly } from '../../src/api/schema-walk.js';
import { exceededJsonLimit, MAX_JSON_NESTING } from '../../src/base/json.js';
import { connectCluster, shareCluster, startCluster } from '../../src/index.js';
import { startWithManualClock } from '../kit/components/testkit.js';
import { arbitraryOf } from './arguments.js';
import { assertProperty, CALL_PATHS, post, SINGLE_MASTER } from './paths.js';
import { ScenarioRun } from './run.js';
import { methodNames } from './scenarios.js';

function errorOf(run) {
  return new Promise((resolve) => resolve(run())).then(
    () => new Error('no error'),
    (error) => error,
  );
}

/** A call of any method with one argument that no schema accepts. */
const spoiledCalls = fc.oneof(
  ...methodNames('cluster')
    .filter((name) => methodOf(name).only === undefined && !/^(fault|move|message)\.|command/.test(name))
    .flatMap((name) => {
      const { schema } = methodSchemasOf(methodOf(name));
      const fields = Object.keys(schema.entries).filter((field) => !isInProcessOnly(schema.entries[field]));
      if (fields.length === 0) return [];
      const params = arbitraryOf(schema).filter(
        (drawn) => !/"(function|addressOf)"/.test(JSON.stringify(drawn)),
      );
      return fc.record({ name: fc.constant(name), params, field: fc.constantFrom(...fields) });
    }),
);

describe.each(Object.keys(CALL_PATHS))('method calls (%s)', (path) => {
  function expectNamed(error, name) {
    expect(error.message).toMatch(new RegExp(`^${unprefixedMethodName(name)}\\(\\)`));
    if (path !== 'HTTP') expect(error.stack.split('\n    at ')[1]).toContain('lineOfTheUser');
  }

  it('an invalid argument is refused with its name, before the call has any effect', async () => {
    const cluster = await startWithManualClock({ masters: 2 });
    const [call, run] = [await CALL_PATHS[path](cluster), new ScenarioRun(cluster, {})];
    const state = () => [cluster.now(), cluster.events.length, cluster.faults.length, String(cluster)];
    const before = state();
    await assertProperty(100, spoiledCalls, async ({ name, params, field }) => {
      const subject = name.startsWith('node.') ? { node: cluster.nodes[0] } : {};
      const error = await errorOf(() =>
        call(name, { ...subject, ...run.resolve(params), [field]: field === 'message' ? 1 : [[true]] }),
      );
      expectNamed(error, name);
      expect(error.code).toMatch(/^(INVALID_ARGUMENT|INVALID_SLOT|NO_SUCH_NODE)$/);
      expect(error.message).toContain(error.code === 'NO_SUCH_NODE' ? 'has no node' : field);
      expect(state()).toEqual(before);
    });
  });

  it('waitFor(), whenCommand() and the other waits reject at their timeout, or when the cluster stops', async () => {
    const waits = fc.array(fc.constantFrom('waitFor', 'whenCommand', 'whenBlocked', 'fault.whenHit'), {
      minLength: 1,
      maxLength: 3,
    });
    await assertProperty(8, waits, fc.boolean(), async (names, stops) => {
      await using cluster = await startWithManualClock(SINGLE_MASTER);
      const call = await CALL_PATHS[path](cluster);
      const params = {
        waitFor: { condition: { event: 'promoted' } },
        whenCommand: { command: 'GET' },
        'fault.whenHit': { handle: await call('inject', { fault: { error: 'LOADING' } }) },
      };
      const errors = names.map((name) =>
        errorOf(() => call(name, { ...params[name], timeout: stops ? '1m' : 2 })),
      );
      if (stops) await cluster.stop();
      for (const [index, error] of (await Promise.all(errors)).entries()) {
        if (!stops) expect(error.message).toContain('waited 2 ms');
        if (stops && path === 'HTTP') expect(error.message).toMatch(/fetch failed|stopped/);
        else expectNamed(error, names[index]);
      }
    });
  });
});

it('an abandoned blocking command neither holds up later commands nor takes their data', async () => {
  const cluster = await startWithManualClock(SINGLE_MASTER);
  const [node] = cluster.nodes;
  const [call, { address }] = [await CALL_PATHS.HTTP(cluster), await shareCluster(cluster)];
  const blocking = fc.constantFrom(
    ['BLPOP', 'jobs', 0],
    ['BRPOPLPUSH', 'jobs', '{jobs}2', 0],
    ['BLMPOP', 0, 1, 'jobs', 'LEFT'],
  );
  await assertProperty(8, blocking, fc.boolean(), async (args, isShared) => {
    const [caller, remote] = [new AbortController(), await connectCluster(address)];
    const abandoned = errorOf(() =>
      isShared ? remote.nodes[0].command(...args) : call('node.command', { node, args }, caller.signal),
    );
    await cluster.whenBlocked('jobs');
    caller.abort();
    await Promise.all([remote.close(), abandoned]);
    await cluster.when(() => cluster.blockedClients.length === 0);
    await call('node.command', { node, args: ['RPUSH', 'jobs', 'one'] });
    expect(await node.command('LPOP', 'jobs')).toBe('one');
  });
});

it('a failed startCluster() has the caller in its stack trace, and leaves no port listening', async () => {
  const listening = () =>
    process.report
      .getReport()
      .libuv.filter((one) => one.type === 'tcp' && one.localEndpoint && !one.remoteEndpoint).length;
  const { nodes } = await startWithManualClock(SINGLE_MASTER);
  const broken = fc.constantFrom(
    { port: nodes[0].port },
    { config: { maxmemory: 'much' } },
    { config: { aclfile: 'missing.acl' } },
    { mapAddresses: () => 'nowhere' },
  );
  const before = listening();
  await assertProperty(8, broken, fc.integer({ min: 1, max: 3 }), async (options, masters) => {
    const error = await errorOf(function lineOfTheUser() {
      return startCluster({ masters, replicas: 0, ...options });
    });
    expect(error.stack).toMatch(/^RedisTestClusterError: startCluster\(\).*lineOfTheUser/s);
    expect(listening()).toBeLessThanOrEqual(before);
  });
});

it("options may be omitted, and a fault's filter may be reused", async () => {
  const cluster = await startWithManualClock(SINGLE_MASTER);
  expect(cluster.eventsWith()).toEqual(cluster.events);
  expect(() => cluster.record()).toThrow('record(): needs commands or messages');
  const filter = { type: 'PING', times: 1 };
  using _recording = cluster.record({ messages: filter });
  expect(cluster.inFlight(filter)).toEqual([]);
});

describe('the depth of nested JSON', () => {
  const text = fc.string({ unit: fc.constantFrom('[', ']', '{', '}', '"', '\\') });
  const nested = (levels, name) =>
    levels.reduce((inner, isArray) => (isArray ? [name, inner] : { [name]: inner }), name);
  const levels = (minLength) => fc.array(fc.boolean(), { minLength, maxLength: MAX_JSON_NESTING + 3 });

  it('is measured exactly, whatever the strings contain', () =>
    assertProperty(
      100,
      levels(MAX_JSON_NESTING - 3),
      text,
      (drawn, name) =>
        (exceededJsonLimit(JSON.stringify(nested(drawn, name))) !== null) === drawn.length > MAX_JSON_NESTING,
    ));

  it('beyond the limit is refused without being parsed', async () => {
    const { address } = await (await startWithManualClock(SINGLE_MASTER)).openControl();
    const parse = vi.spyOn(JSON, 'parse');
    await assertProperty(10, levels(MAX_JSON_NESTING), text, async (drawn, name) => {
      const body = JSON.stringify({ duration: nested(drawn, name) });
      expect(await post(address, 'advance', body)).toMatchObject({
        status: 400,
        body: { error: { message: expect.stringContaining('nests') } },
      });
      expect(parse).not.toHaveBeenCalledWith(body);
    });
  });
});
