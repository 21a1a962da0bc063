import { describe, expect, test } from 'vitest';
import { REDIS_VERSIONS } from '../../../src/server/releases/releases.js';
import { inValkey, since } from '../../../src/server/releases/since.js';
import { formatCtime } from '../../../src/server/sentinel/ctime.js';
import { sentinelIdleUntilMs } from '../../../src/server/sentinel/idle.js';
import { sentinelMode, sentinelOf } from '../../../src/server/sentinel/index.js';
import { NodeEnvironment, type NodeUnderTest } from '../node/world.js';
import { deploy, eventsOf } from './deployment.js';

const primaryOf = ({ node }: NodeUnderTest) => sentinelOf(node).primaries.get('mymaster')!;
const portsOf = (sentinels: readonly NodeUnderTest[]): number[] =>
  sentinels.map((sentinel) => primaryOf(sentinel).currentAddress.port);
const count = (sentinels: readonly NodeUnderTest[], event: string): number =>
  sentinels.flatMap(eventsOf).filter((line) => line.startsWith(`${event} `)).length;

describe('Sentinel', () => {
  test('discovers replicas through INFO and other Sentinels through hello messages', () => {
    const { sentinels } = deploy();
    for (const sentinel of sentinels) {
      expect(sentinel.ask('INFO sentinel')).toContain(
        'status=ok,address=127.0.0.1:7000,slaves=2,sentinels=3',
      );
      expect(sentinel.ask('SENTINEL CKQUORUM mymaster')).toMatch(/^\+OK 3 usable/);
    }
  });

  test('elects one leader after a crash, promotes the preferred replica, and converts the old primary when it returns', () => {
    const { world, primary, preferred, other, sentinels } = deploy();
    primary.process.kill();
    world.pass(1500);
    expect(count(sentinels, '+sdown')).toBe(0);
    world.pass(10_000);
    expect(portsOf(sentinels)).toEqual([7002, 7002, 7002]);
    expect([count(sentinels, '+elected-leader'), count(sentinels, '+config-update-from')]).toEqual([1, 2]);
    expect(preferred.ask('ROLE')).toContain('master');
    expect(other.ask('INFO replication')).toContain('master_port:7002\r\nmaster_link_status:up');
    primary.process.start();
    world.pass(7000);
    expect(primary.ask('INFO replication')).toContain('role:master');
    world.pass(25_000);
    expect(primary.ask('INFO replication')).toContain('master_port:7002');
    for (const { node } of sentinels)
      expect(sentinelIdleUntilMs(sentinelOf(node), 20_000)).toBe(Number.POSITIVE_INFINITY);
  });

  test('does not fail over without a majority, even with a quorum of 1', () => {
    const { world, primary, sentinels, first } = deploy();
    first.ask('SENTINEL SET mymaster quorum 1');
    for (const { process } of [primary, ...sentinels.slice(1)]) process.kill();
    world.pass(20_000);
    expect(eventsOf(first)).toContain('-failover-abort-not-elected master mymaster 127.0.0.1 7000');
    expect(portsOf([first])).toEqual([7000]);
    expect(first.ask('SENTINEL CKQUORUM mymaster')).toMatch(/^-NOQUORUM 1 usable.*majority/);
  });

  test('SENTINEL FAILOVER leaves the old primary accepting writes that are then lost', () => {
    const { world, primary, preferred, first } = deploy();
    expect(first.ask('SENTINEL FAILOVER mymaster', 'SENTINEL FAILOVER mymaster')).toBe(
      '+OK\r\n-INPROG Failover already in progress\r\n',
    );
    world.pass(5000);
    expect(portsOf([first])).toEqual([7002]);
    const client = primary.connect();
    expect(client.ask('SET late 1')).toBe('+OK\r\n');
    world.pass(12_000);
    expect(client.closed).not.toBe('no');
    expect([primary.ask('GET late'), preferred.ask('GET late')]).toEqual(['$-1\r\n', '$-1\r\n']);
  });

  test("Valkey's FAILOVER COORDINATED never has two writable primaries", () => {
    const { world, primary, preferred, sentinels, first } = deploy({ version: 'valkey-9.1' });
    expect(first.ask('SENTINEL FAILOVER mymaster COORDINATED')).toBe('+OK\r\n');
    let acknowledged = 0;
    for (let step = 0; step < 60; step++) {
      if (primary.ask('INCR n').startsWith(':')) acknowledged++;
      world.pass(100);
    }
    expect(portsOf(sentinels)).toEqual([7002, 7002, 7002]);
    expect(preferred.ask('GET n')).toBe(`$1\r\n${acknowledged}\r\n`);
    expect(preferred.ask('SET k v')).toBe('+OK\r\n');
  });

  test("Valkey's FAILOVER COORDINATED disconnects a paused writer instead of answering READONLY", () => {
    const { world, primary, first } = deploy({ version: 'valkey-9.1' });
    const client = primary.connect();
    first.ask('SENTINEL FAILOVER mymaster COORDINATED');
    // The replica is a write behind, so the handover has to wait for its acknowledgement.
    while (client.ask('INCR n').startsWith(':')) world.pass(1);
    world.pass(5000);
    expect(client.take()).toBe('');
    expect(client.closed).not.toBe('no');
  });

  test.each([
    ['8.8', false],
    ['valkey-9.0', false],
    ['valkey-9.1', true],
  ] as const)(
    'on %s, another Sentinel keeps the master_down flag after the primary has recovered: %s',
    (version, outlasts) => {
      const { world, primary, sentinels, first } = deploy({ version });
      for (const sentinel of sentinels) sentinel.ask('SENTINEL SET mymaster quorum 4');
      primary.process.pause();
      world.pass(6000);
      expect(first.ask('SENTINEL SENTINELS mymaster')).toContain('master_down');
      primary.process.resume();
      world.pass(8000);
      expect(first.ask('SENTINEL SENTINELS mymaster').includes('master_down')).toBe(outlasts);
    },
  );

  test('reports the IP address that a hostname resolved to, and does not list that node twice', () => {
    const sentinel = new NodeEnvironment().start({
      sentinel: sentinelMode,
      config: { sentinel: ['resolve-hostnames yes', 'monitor mymaster Primary.test 7000 1'] },
    });
    const state = sentinelOf(sentinel.node);
    const primary = primaryOf(sentinel);
    const replica = primary.addReplica(state.addressOf('replica.test', 7001), state.nowMs);
    primary.address.onResolved('127.0.0.2');
    replica?.address.onResolved('127.0.0.3');
    expect(sentinel.ask('SENTINEL GET-MASTER-ADDR-BY-NAME mymaster')).toContain('127.0.0.2');
    for (const host of ['replica.test', '127.0.0.3'])
      expect(primary.addReplica(state.addressOf(host, 7001), state.nowMs)).toBeNull();
    sentinel.ask('SENTINEL CONFIG SET announce-hostnames yes');
    expect(sentinel.ask('SENTINEL GET-MASTER-ADDR-BY-NAME mymaster')).toContain('Primary.test');
  });

  test('enters TILT mode after a pause, and does not fail over until it ends', () => {
    const { world, primary, first } = deploy({
      sentinels: 1,
      directives: ['down-after-milliseconds mymaster 5000'],
    });
    first.process.pause();
    primary.process.kill();
    world.pass(2500);
    first.process.resume();
    world.pass(29_000);
    expect(eventsOf(first).at(-1)).toBe('+tilt #tilt mode entered');
    world.pass(6000);
    expect(eventsOf(first)).toContain('-tilt #tilt mode exited');
    expect(portsOf([first])).toEqual([7002]);
  });

  test('keeps its ID, its vote and the new primary across a restart', () => {
    const { world, primary, first } = deploy();
    const id = first.ask('SENTINEL MYID');
    primary.process.kill();
    world.pass(10_000);
    first.process.kill();
    first.process.start();
    expect(first.ask('SENTINEL MYID')).toBe(id);
    expect(primaryOf(first)).toMatchObject({ configEpoch: 1, leaderEpoch: 1, address: { port: 7002 } });
    expect(first.ask('INFO sentinel')).toContain('slaves=2,sentinels=3');
    expect(first.ask('SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 7002 1 other')).not.toContain('other');
  });

  test('rewrites each directive of its file in place, and removes those that no longer apply', () => {
    const kept =
      '# timeout\nsentinel down-after-milliseconds a 500\n# primary\nsentinel monitor a 127.0.0.1 1 2\n';
    const sentinel = new NodeEnvironment().start({
      sentinel: sentinelMode,
      files: { '/redis.conf': `${kept}sentinel auth-user a old\n` },
    });
    sentinel.ask('SENTINEL SET a auth-user ');
    const text = sentinel.node.configFile?.read();
    expect(text?.slice(0, kept.length)).toBe(kept);
    expect(text).not.toContain('auth-user');
  });

  test('authenticates to data nodes with auth-pass and to other Sentinels with requirepass', () => {
    const { world, primary, sentinels, first } = deploy({
      dataConfig: { requirepass: 'data', masterauth: 'data' },
      sentinelConfig: { requirepass: 'watch' },
      directives: ['auth-pass mymaster data'],
    });
    expect(first.ask('SENTINEL MYID')).toMatch(/^-NOAUTH/);
    primary.process.kill();
    world.pass(10_000);
    expect(portsOf(sentinels)).toEqual([7002, 7002, 7002]);
  });

  test('reports a primary as disconnected and down until auth-pass is right', () => {
    const { world, first } = deploy({
      sentinels: 1,
      dataConfig: { requirepass: 'data', masterauth: 'data' },
    });
    expect(first.ask('SENTINEL MASTER mymaster')).toContain('s_down,o_down,master,disconnected');
    first.ask('SENTINEL SET mymaster auth-pass data');
    world.pass(2000);
    expect(first.ask('INFO sentinel')).toContain('status=ok');
  });

  test.each(REDIS_VERSIONS.filter(since('7.0')))(
    'describes the arguments of SENTINEL in COMMAND DOCS on %s',
    (version) => {
      const docs = new NodeEnvironment()
        .start({ version, sentinel: sentinelMode })
        .ask('COMMAND DOCS sentinel|failover sentinel|master');
      expect(docs).toContain(inValkey(version) ? 'primary-name' : 'master-name');
      expect(docs.includes('SENTINEL PRIMARY')).toBe(inValkey(version));
      expect(docs.includes('COORDINATED')).toBe(version.startsWith('valkey-9'));
    },
  );

  test('is not affected by a shift of the date', () => {
    const { world, sentinels } = deploy();
    const before = sentinels.map(eventsOf);
    world.clock.shift(3_600_000);
    world.network.shiftTime(3_600_000);
    world.pass(5000);
    expect(sentinels.map(eventsOf)).toEqual(before);
  });

  test.each([
    ['monitor a 127.0.0.1 7000 0', 'Quorum must be 1 or greater.'],
    ['monitor a localhost 7000 1', "Can't resolve instance hostname."],
    ['parallel-syncs b 1', 'No such master with specified name.'],
    ['myid short', 'Malformed Sentinel id'],
    ['nonsense 1', 'Unrecognized sentinel configuration statement.'],
  ])('refuses to start with the directive `sentinel %s`', (line, reason) => {
    expect(() =>
      new NodeEnvironment().start({ sentinel: sentinelMode, config: { sentinel: [line] } }),
    ).toThrow(reason);
  });

  test('logs times in the format of ctime()', () => {
    for (let atMs = 0; atMs < 5e12; atMs += 7_654_321_987) {
      const [weekday = '', day, month, year, time] = new Date(atMs).toUTCString().split(' ');
      expect(formatCtime(atMs)).toBe(
        `${weekday.slice(0, 3)} ${month} ${day?.replace(/^0/, ' ')} ${time} ${year}`,
      );
    }
  });
});
