/** Input is read as people type it, or refused with the cause and without its secrets. */
import { inspect } from 'node:util';
import fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { endpointOf } from '../../src/api/endpoints.js';
import { paramsFromArguments } from '../../src/cli/call-arguments.js';
import { execEnvironmentOf } from '../../src/cli/exec.js';
import { splitFlags } from '../../src/cli/flags.js';
import { parseStartArguments } from '../../src/cli/start-arguments.js';
import { connectCluster, REDIS_VERSIONS, startCluster, writeReport } from '../../src/index.js';
import { engineOf } from '../../src/kit/backends/process/engine.js';
import { logListenerOfEnvironment } from '../../src/kit/components/events/logging.js';
import { encodeRequest } from '../../src/server/resp/request-encoder.js';
import { startWithManualClock } from '../kit/components/testkit.js';
import { assertProperty, post, SINGLE_MASTER } from './paths.js';

const typed = (words) =>
  fc.tuple(fc.mixedCase(words), fc.constantFrom('', ' ', '\r')).map((parts) => parts.join(''));
const paramsOf = (name, ...args) =>
  paramsFromArguments(name, endpointOf(name), splitFlags(name, args, endpointOf(name).entries));

afterEach(() => vi.unstubAllEnvs());

it('an environment variable that is empty or switched off counts as unset', async () => {
  const cluster = await startWithManualClock(SINGLE_MASTER);
  await assertProperty(20, typed(fc.constantFrom('', '0', 'false', 'no', 'off')), async (value) => {
    for (const name of ['LOG', 'ENGINE', 'REPORT', 'ADDRESS'])
      vi.stubEnv(`REDIS_TEST_CLUSTER_${name}`, value);
    expect([logListenerOfEnvironment(), engineOf(undefined)]).toEqual([null, null]);
    expect(await writeReport(cluster, 'a failure')).toBeNull();
    await expect(connectCluster()).rejects.toMatchObject({ code: 'NOT_STARTED' });
  });
});

it('REDIS_TEST_CLUSTER_LOG accepts a log level in upper or lower case', async () => {
  const levels = ['debug', 'verbose', 'notice', 'warning'];
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  await assertProperty(20, typed(fc.constantFrom(...levels)), (value) => {
    write.mockClear();
    vi.stubEnv('REDIS_TEST_CLUSTER_LOG', value);
    for (const level of levels) logListenerOfEnvironment()({ atMs: 0, node: 'a', level, text: '' });
    expect(write).toHaveBeenCalledTimes(4 - levels.indexOf(value.trim().toLowerCase()));
  });
});

it('a duration means the same in every spelling, in process and over HTTP', async () => {
  const cluster = await startWithManualClock(SINGLE_MASTER);
  const { address } = await cluster.openControl();
  const send = (params) => post(address, 'advance', JSON.stringify(params));
  const withMark = (encoding) => (duration) =>
    post(address, 'advance', Buffer.from(`\uFEFF${JSON.stringify({ duration })}`, encoding));
  const ways = {
    'in process': (text) => cluster.advance(text),
    query: (text) => post(address, `advance?duration=${text}`),
    'UTF-8 with a BOM': withMark('utf8'),
    'UTF-16 with a BOM': withMark('utf16le'),
    words: (text) => send(paramsOf('advance', ...text.split(' '))),
    flag: (text) => send(paramsOf('advance', '--skip-idle', '--duration', ...text.split(' '))),
  };
  const spellings = (m, s) => [
    `${m * 60_000 + s * 1000}`,
    `${m}m${s}s`,
    `${m}m ${s}s`,
    `${m} minutes ${s} Seconds`,
    `${m * 60 + s} sec`,
  ];
  await assertProperty(
    60,
    fc.nat(2),
    fc.nat(59),
    fc.nat(4),
    fc.constantFrom(...Object.keys(ways)),
    async (m, s, spelling, way) => {
      const before = cluster.now();
      await ways[way](spellings(m, s)[spelling]);
      expect(cluster.now() - before).toBe(m * 60_000 + s * 1000);
    },
  );
});

it('no parameter in the query of a POST is ignored', async () => {
  const cluster = await startWithManualClock({ ...SINGLE_MASTER, clock: 'flowing' });
  const [{ address }, [node]] = [await cluster.openControl(), cluster.nodes];
  await assertProperty(
    12,
    fc.constantFrom('node', 'nodes', '__proto__'),
    fc.constantFrom(node.port, node.name, node.id),
    async (name, value) => {
      const { status } = await post(address, `pause?${name}=${value}`);
      expect([status, node.state, cluster.kit.clockController.mode]).toEqual([
        ...(name === 'node' ? [200, 'paused'] : [400, 'running']),
        'flowing',
      ]);
      node.resume();
    },
  );
});

it('the option version accepts every spelling of a release', () =>
  assertProperty(10, fc.constantFrom(...REDIS_VERSIONS), fc.nat(3), async (release, spelling) => {
    const version = [
      `${release}.4`,
      release.replace(/^\d/, 'Redis-$&'),
      release.toUpperCase(),
      Number(release) || release,
    ][spelling];
    // The number 7.0 prints as 7, which is the tag of the latest 7.x.
    const flag = typeof version === 'number' ? release : version;
    for (const options of [{ version }, parseStartArguments(['--version', flag]).cluster]) {
      await using cluster = await startCluster({ ...SINGLE_MASTER, ...options });
      expect(cluster.nodes[0].version).toBe(release);
    }
  }));

it('a client can log in with REDIS_URL, whatever characters the password has', () =>
  assertProperty(
    9,
    fc.string({ unit: fc.constantFrom(...'a@:/%#?é'), minLength: 1 }),
    fc.nat(2),
    async (secret, kind) => {
      const config = [
        { requirepass: secret },
        { user: [`default on >${secret} +@all`] },
        { user: ['default off', `ann on >${secret} +@all`] },
      ][kind];
      await using cluster = await startCluster({ ...SINGLE_MASTER, config });
      const { username, password, port } = new URL(execEnvironmentOf(cluster, '', config).REDIS_URL);
      const socket = cluster.node(port).createConnection();
      socket.write(
        Buffer.from(
          encodeRequest(['AUTH', username, Buffer.from(decodeURIComponent(password)).toString('latin1')]),
          'latin1',
        ),
      );
      await cluster.advance(0);
      expect(String(socket.read())).toBe('+OK\r\n');
      socket.destroy();
    },
  ));

it('an error about input that contains a password does not print the password', () => {
  const secret = 'xyzzy42';
  const flags = (...args) => parseStartArguments(args).cluster;
  const mistakes = [
    (name) => ({ [name]: secret }),
    (name) => ({ config: `${name} ${secret}` }),
    (name) => ({ config: { [name]: [secret, secret] } }),
    (name) => ({ config: { [`${name}x`]: secret } }),
    () => ({ host: `redis://ann:${secret}@localhost` }),
    (name) => flags('--config', name, secret),
    (name) => flags('--config', `${name} ${secret}`),
    (name) => flags('--config', `${name}:${secret}`),
    (name) => flags('--config', `${name}=two`, secret),
    (name) => flags('1', '0', `--config=${name}=`, secret),
    (name) => flags(`--${name}=${secret}`),
    (name) => flags(`${name}=${secret}`),
    () => flags('--config', 'user=ann on', `>${secret}`),
  ];
  const names = fc.mixedCase(
    fc.constantFrom('requirepass', 'requirpass', 'masterauth', 'primaryauth', 'tls-key-file-pass'),
  );
  return assertProperty(100, names, fc.nat(mistakes.length - 1), async (name, index) => {
    const start = async () =>
      await (await startCluster({ ...SINGLE_MASTER, ...mistakes[index](name) })).stop();
    const error = await start().catch((thrown) => thrown);
    expect(error).toBeInstanceOf(Error);
    expect(inspect(error)).not.toContain(secret);
  });
});

it.each([
  ['partition --one-way 7000', { group: ['7000'], oneWay: true }],
  ['partition 7000 --others 7001,7002', { group: ['7000'], others: ['7001', '7002'] }],
  ['dropMessages --type ping --type PONG', { type: ['PING', 'PONG'] }],
  ['failover 7000 crash', { target: '7000', mode: 'crash' }],
  ['jumpClock 7000 -2 hours', { node: '7000', by: '-2 hours' }],
  ['advanceTo 2030-01-01T00:00:00Z', { time: Date.UTC(2030, 0) }],
  ['command 7000 SET a,b [1] -- --follow', { node: '7000', args: ['SET', 'a,b', '[1]', '--follow'] }],
  ['nodeForKey {user}', { key: '{user}' }],
])('the command line reads %s', (line, params) => {
  expect(paramsOf(...line.split(' '))).toEqual(params);
});

it.each([
  ['partition 7000 --others 7001 7002', 'separate them with commas'],
  ['kill 7000 7001', "unexpected argument '7001'"],
  ['kill --node 7000 --node 7001', 'more than once'],
  ['whenBlocked --key', '--key needs a value'],
  ['restore missing.json', "cannot read 'missing.json'"],
])('the command line refuses %s', (line, words) => {
  expect(() => paramsOf(...line.split(' '))).toThrow(words);
});
