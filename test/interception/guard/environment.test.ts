import { resolve } from 'node:path';
import fc from 'fast-check';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  addressesInEnvironment,
  loginsInOwnVariables,
  type Variables,
  withAddressesReplaced,
} from '../../../src/interception/addresses/environment.js';
import { canonicalHost, formatAddress } from '../../../src/kit/routing-rules/hosts.js';

const found = (variables: Variables): string[] =>
  [...new Set(addressesInEnvironment(variables).map(formatAddress))].sort();

describe('the search for Redis addresses in environment variables', () => {
  it.each<[Variables, ...string[]]>([
    [{ NODES: 'redis://a:7000,valkeys://me:p%40ss@B.test/3' }, 'a:7000', 'b.test:6379'],
    [{ JSON: '{"url":"redis://[::1]:7001"}' }, 'localhost:7001'],
    [{ CACHE: "redis://app:it's@cache:6380" }, 'cache:6380'],
    [{ CACHE: ' REDIS://app:two words@cache:6380\r' }, 'cache:6380'],
    [{ CACHE: 'redis://cache:6380?password=a@b' }, 'cache:6380'],
    [{ CACHE: 'redis://cache?port=6380' }, 'cache:6380'],
    [{ CACHE: 'redis://[0:0:0:0:0:0:0:1]:6380' }, 'localhost:6380'],
    [{ CACHE: 'redis+sentinel://:secret@a:5000,b:5001/main' }, 'a:5000', 'b:5001'],
    [{ REDIS_URL: 'cache:6380/2' }, 'cache:6380'],
    [{ REDIS_URL: '//cache:6380' }, 'cache:6380'],
    [{ REDIS_URL: '6380' }, 'localhost:6380'],
    [{ REDIS: ':6380' }, 'localhost:6380'],
    [{ REDIS_URL: 'unix://app:secret@/run/redis.sock?db=2' }, resolve('/run/redis.sock')],
    [{ REDIS_SOCKET: '/run/Redis.sock' }, resolve('/run/Redis.sock')],
    [{ REDIS_CACHE: '/run/cache.sock' }, resolve('/run/cache.sock')],
    [{ VALKEY_NODES: 'a:7000, b:7001;[::1]:7002' }, 'a:7000', 'b:7001', 'localhost:7002'],
    [{ REDIS_NODES: '[{"host":"a","port":7000},{"port":"7001"}]' }, 'a:7000', 'localhost:7001'],
    [{ REDIS_HOST: 'cache:6380' }, 'cache:6380'],
    [{ REDIS_PORT: 'tcp://10.0.0.1:6380' }, '10.0.0.1:6380'],
    [{ CACHE_REDIS_PORT: '6380' }, 'localhost:6380'],
    [{ REDIS_HOST: ' cache\r', REDIS_PORT: '6380\r' }, 'cache:6380'],
    [{ REDIS_HOST: 'redis://cache', REDIS_PORT: '"6380"' }, 'cache:6379', 'cache:6380'],
    [{ redis_host: 'cache', redis_port: '6380 # the test server' }, 'cache:6380'],
    [{ redisHost: 'cache', redisPort: '6380' }, 'cache:6380'],
    [{ REDISHOST: 'cache', REDISPORT: '6380' }, 'cache:6380'],
    [{ REDIS_HOST_TEST: 'cache', REDIS_PORT_TEST: '6380' }, 'cache:6380'],
    [{ REDIS_HOST1: 'a', REDIS_PORT1: '7001', REDIS_HOST2: 'b', REDIS_PORT2: '7002' }, 'a:7001', 'b:7002'],
    [{ USER_REDIS_HOST: 'cache', USER_REDIS_PORT: '6380' }, 'cache:6380'],
    [{ REDIS_AUTH_HOST: 'cache', REDIS_AUTH_PORT: '6380' }, 'cache:6380'],
    [{ REDIS_HOSTS: 'a,b', REDIS_PORTS: '1,2' }, 'a:1', 'a:2', 'b:1', 'b:2'],
    [{ REDIS_HOST: 'cache', REDIS_TLS_PORT: '6380' }, 'cache:6379', 'cache:6380', 'localhost:6380'],
    [{ REDIS_READ_HOST: 'replica', REDIS_PORT: '6380' }, 'localhost:6380', 'replica:6379', 'replica:6380'],
    [{ DATABASE: 'postgres://a:5432', CACHE: 'cache:6380', DOCKER_HOST: 'unix:///run/docker.sock' }],
    [{ REDIS_URL: 'http://localhost:8080', REDISTRIBUTION_PORT: '8081' }],
    [{ REDIS_METRICS_HOST: 'cache', REDIS_METRICS_PORT: '6380' }, 'cache:6380'],
    [{ REDIS_DOMAIN_NAME: 'cache', REDIS_PORT_NUMBER: '6380' }, 'cache:6380', 'localhost:6380'],
    [
      { REDIS_PORT_6379_TCP_ADDR: '10.0.0.1', REDIS_PORT_6379_TCP_PORT: '6380' },
      '10.0.0.1:6380',
      'localhost:6380',
    ],
    [{ REDIS_HOSTS: 'local:cache:6380:0' }, 'cache:6380'],
    [{ SERVICES: '{"url":"redis:\\/\\/cache:6380"}' }, 'cache:6380'],
    [{ REDIS_PROXY_PORT: '8079', API: 'http://127.0.0.1:8079/v1' }],
    [
      {
        REDIS_PASSWORD: 'abc:123',
        REDIS_IMAGE: 'redis:7',
        REDIS_CLUSTER: '1',
        REDIS_DB: '3',
        REDIS_TRANSPORT: '2',
      },
    ],
    [
      {
        REDIS_TEST_CLUSTER_ADDRESS: '127.0.0.1:4000',
        REDIS_TEST_CLUSTER_SETUP: '{"addresses":["redis://a:1"]}',
      },
    ],
  ])('finds the addresses in %j', (variables, ...expected) => {
    expect(found(variables)).toEqual(expected);
  });

  const text = (letters: string) => fc.string({ unit: fc.constantFrom(...letters), maxLength: 6 });
  const urls = fc
    .tuple(
      fc.constantFrom('redis://', 'rediss://', 'REDIS://', '//', ''),
      fc.option(
        fc.tuple(text("ab'é+"), text('ab\'" ,;:@=!$&()*')).map((login) => `${login.join(':')}@`),
        { nil: '' },
      ),
      fc.constantFrom(
        'cache',
        'Cache.test.',
        'my_cache',
        '10.0.0.1',
        '[::1]',
        '[2001:DB8:0::1]',
        'localhost',
      ),
      fc.constantFrom('', ':6380', ':06380', ':'),
      fc.constantFrom('', '/', '/3'),
      fc.constantFrom('', '?family=6', '?port=7000', '?password=a@b', '#x', '\r', ' '),
    )
    .map((parts) => parts.join(''));
  const nodeRedis = createClient().constructor as unknown as { parseURL(url: string): { socket?: object } };
  const parsers: Record<string, (url: string) => Record<string, unknown>> = {
    ioredis: (url) => ({ ...new Redis(url, { lazyConnect: true }).options }),
    'node-redis': (url) => {
      const options = nodeRedis.parseURL(url);
      return { ...options, ...options.socket };
    },
  };

  it.each(Object.entries(parsers))(
    'finds the address and the login of every URL that %s accepts',
    (_, parse) => {
      fc.assert(
        fc.property(urls, (url) => {
          let options: Record<string, unknown> = {};
          try {
            options = parse(url);
          } catch {
            fc.pre(false);
          }
          const { host, port = 6379, path, username, password } = options;
          // Without a scheme, ioredis takes the database for the path of a socket. Port 6379 needs no variable.
          fc.pre(!path && (port !== 6379 || /^redis(?!.*port=)/i.test(url)));
          const login = password ? { login: { username: username || 'default', password } } : {};
          expect(addressesInEnvironment({ REDIS_URL: url })).toContainEqual(
            expect.objectContaining({ host: canonicalHost(String(host)), port, ...login }),
          );
        }),
        { numRuns: 200 },
      );
    },
  );

  it.each(['REDIS_URL', 'REDIS_HOST'])(
    'applies the password in %s also to the port in REDIS_PORT, but to no other host',
    (name) => {
      const addresses = addressesInEnvironment({ [name]: 'redis://:secret@cache', REDIS_PORT: '6380' });
      const required = addresses.filter(({ login, isCertain }) => isCertain && login?.password === 'secret');
      expect(required.map(formatAddress)).toEqual(['cache:6379', 'cache:6380']);
    },
  );

  it('tells the addresses of Sentinels from those of servers', () => {
    const variables = {
      REDIS_SENTINELS: 'a:1',
      URL: 'redis+sentinel://b',
      REDIS_SENTINEL_MASTER_URL: 'redis://c:3',
    };
    const ofSentinels = addressesInEnvironment(variables).filter(({ isOfSentinel }) => isOfSentinel);
    expect(new Set(ofSentinels.map(formatAddress))).toEqual(new Set(['b:26379', 'a:1']));
  });

  it('finds a password in a variable of its own, with its user', () => {
    expect(
      loginsInOwnVariables({ REDIS_USER: 'app', REDIS_PASS: 'one', REDISCLI_AUTH: 'two', PASSWORD: 'no' }),
    ).toEqual([
      { username: 'app', password: 'one' },
      { username: 'default', password: 'two' },
      { username: 'app', password: 'two' },
    ]);
    expect(
      loginsInOwnVariables({ REDIS_ACCESS_KEY: 'one', VALKEY_AUTH_TOKEN: 'two', API_KEY: 'no' }),
    ).toEqual([
      { username: 'default', password: 'one' },
      { username: 'default', password: 'two' },
    ]);
  });

  it.each([
    { socket: { host: 'cache', port: 6380 }, username: 'app', password: 'one' },
    { url: 'redis://cache', username: 'app', password: 'one' },
    { port: 7000, user: 'app', auth_pass: 'one' },
    { nodes: [{ port: 7000 }], redisOptions: { username: 'app', password: 'one' } },
    { sentinels: [{ port: 5000 }], sentinelUsername: 'app', sentinelPassword: 'one' },
  ])('finds the login in a variable that holds the client options %j', (options) => {
    const text = JSON.stringify(options);
    expect(loginsInOwnVariables({ REDIS_CONFIG: text })).toEqual([{ username: 'app', password: 'one' }]);
    expect(loginsInOwnVariables({ DATABASE: text })).toEqual([]);
  });
});

describe('the environment of a child that is not Node.js', () => {
  it.each<[Variables, Variables]>([
    [
      { NODES: 'redis://a:7000,valkeys://me:p%40ss@B.test/3', JSON: '{"url":"redis://[::1]:7001"}' },
      {
        NODES: 'redis://[::1]:17000,valkey://me:p%40ss@[::1]:16379/3',
        JSON: '{"url":"redis://[::1]:17001"}',
      },
    ],
    [{ URL: "rediss://app:it's@cache:6380/2?a=b" }, { URL: "redis://app:it's@[::1]:16380/2?a=b" }],
    [{ REDIS_URL: 'redis://cache' }, { REDIS_URL: 'redis://[::1]:16379' }],
    [{ CACHE_REDIS_PORT: '6380' }, { CACHE_REDIS_HOST: '::1', CACHE_REDIS_PORT: '16380' }],
    [{ redis_host: 'cache' }, { redis_host: '::1', redis_port: '16379' }],
    [
      { REDIS_CONFIG: '{"host":"cache","port":6380,"db":1}' },
      { REDIS_CONFIG: '{"host":"::1","port":16380,"db":1}' },
    ],
    [
      { REDIS_URL: 'unix://:secret@/run/r?db=2', REDIS_SOCKET: '/run/redis.sock' },
      { REDIS_URL: 'redis://:secret@[::1]:10000/2', REDIS_SOCKET: '/redis-test-cluster-has-no-unix-socket' },
    ],
    [{ REDIS_CACHE: '/run/cache.sock' }, { REDIS_CACHE: '/redis-test-cluster-has-no-unix-socket' }],
    [{ REDIS_SOCKET_PATH: '/run/cache' }, { REDIS_SOCKET_PATH: '/redis-test-cluster-has-no-unix-socket' }],
    [
      { CONFIG: '["redis:\\/\\/a\\/1","redis:\\/\\/b:20000"]' },
      { CONFIG: '["redis://[::1]:16379/1","redis:\\/\\/b:20000"]' },
    ],
    [
      { REDIS_CACHE: 'localhost:7001', REDIS_MASTER: 'tcp://db.test:7003' },
      { REDIS_CACHE: '[::1]:17001', REDIS_MASTER: 'tcp://[::1]:17003' },
    ],
    [{ REDIS_URL: '7002' }, { REDIS_URL: '17002' }],
    [{ URL: 'redis://cache?port=7005' }, { URL: 'redis://[::1]:17005?port=17005' }],
    [{ REDIS_PATH: '/opt/redis', REDIS_SOCKET_DIR: '/run/redis' }, {}],
    [{ REDIS_EXPORTER_PORT: '9121', UPSTASH_REDIS_REST_URL: 'localhost:8079' }, {}],
    [{ REDIS_NODES: 'a:7000,b:7001' }, { REDIS_NODES: '[::1]:17000,[::1]:17001' }],
    [{ REDIS_PORT: 'tcp://10.0.0.1:6379' }, { REDIS_PORT: 'tcp://[::1]:16379' }],
    [
      { REDIS_IMAGE: 'redis:7', REDIS_QUEUE: 'jobs:1', REDIS_CLUSTER: 'main', DATABASE: 'postgres://a:5432' },
      {},
    ],
  ])("gets the nodes' real addresses in place of those in %j", (variables, changes) => {
    const replaced = withAddressesReplaced(variables, ({ port }) =>
      port > 10_000 ? undefined : { host: '::1', port: port + 10_000, isSecure: false },
    );
    expect(replaced).toEqual({ ...variables, ...changes });
  });
});

it('addressesInEnvironment() decodes JSON escapes in a URL only if the variable holds JSON', () => {
  const url = 'redis://:p\\u0026q@cache';
  expect(addressesInEnvironment({ CONFIG: `{"u":"${url}"}` })[0]?.login?.password).toBe('p&q');
  expect(addressesInEnvironment({ CONFIG: url })[0]?.login?.password).toBe('p\\u0026q');
});

it('loginsInOwnVariables() does not take REDIS_PASSWORD_FILE or redisAuthEnabled for a password', () => {
  expect(loginsInOwnVariables({ REDIS_PASSWORD_FILE: '/run/secret', redisAuthEnabled: 'true' })).toEqual([]);
});

it.each(['REDIS_REQUIREPASS', 'REDIS_PASSPHRASE', 'VALKEY_MASTERAUTH'])(
  'loginsInOwnVariables() finds the password in %s',
  (name) => {
    expect(loginsInOwnVariables({ [name]: 'one' })).toEqual([{ username: 'default', password: 'one' }]);
  },
);

it('loginsInOwnVariables() finds the password in an Azure connection string', () => {
  expect(
    loginsInOwnVariables({ REDIS_CONNECTION_STRING: 'cache:6380,password=c=,ssl=False' }),
  ).toContainEqual({
    username: 'default',
    password: 'c=',
  });
});

it('addresses in variables are found even with the URL class of jsdom 20, which lacks canParse()', () => {
  vi.stubGlobal('URL', class {});
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(found({ REDIS_URL: 'redis://[fd00:0::1]:7000' })).toEqual(['[fd00::1]:7000']);
});
