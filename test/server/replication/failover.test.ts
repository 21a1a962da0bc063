/** FAILOVER outside of cluster mode. */
import { describe, expect, it } from 'vitest';
import { ReplicationHarness } from './test-world.js';

const NOW = { 'repl-diskless-sync-delay': 0 };

type Node = ReturnType<ReplicationHarness['node']>;

function shard(): { world: ReplicationHarness; master: Node; first: Node; second: Node } {
  const world = new ReplicationHarness();
  const [master, first, second] = [7001, 7002, 7003].map((port) => world.node(port, NOW)) as [
    Node,
    Node,
    Node,
  ];
  first.follow(master);
  second.follow(master);
  world.advance(1500);
  master.write(0, 'SET', 'a', '1');
  return { world, master, first, second };
}

const ANY = { target: null, force: false, timeoutMs: 0 };

describe('FAILOVER', () => {
  it('hands over to a replica that has caught up, and the old master follows it without a full sync', () => {
    const { world, master, first } = shard();
    master.replication.failover.start({ ...ANY, target: { host: '10.0.0.1', port: 7002 } });
    expect(master.info('master_failover_state')).toBe('waiting-for-sync');
    expect(master.isStreamPaused).toBe(true);
    world.advance(3000);
    expect(first.replication.isReplica).toBe(false);
    expect(master.replication.masterAddress()).toEqual({ host: '10.0.0.1', port: 7002 });
    expect(master.replication.isMasterLinkUp()).toBe(true);
    expect(master.isStreamPaused).toBe(false);
    expect(master.info('master_failover_state')).toBe('no-failover');
    expect(first.stats).toMatchObject({ syncFull: 0, syncPartialOk: 1 });
    first.write(0, 'SET', 'b', '2');
    world.advance(10);
    expect(master.dataset).toEqual({ '0:a': '1', '0:b': '2' });
  });

  it('takes whichever replica has caught up', () => {
    const { world, master, first, second } = shard();
    second.crash();
    master.replication.failover.start(ANY);
    world.advance(3000);
    expect(first.replication.isReplica).toBe(false);
  });

  it('is aborted when its TIMEOUT expires', () => {
    const { world, master, first } = shard();
    first.crash();
    master.write(0, 'SET', 'b', '2');
    master.replication.failover.start({ ...ANY, target: { host: '10.0.0.1', port: 7002 }, timeoutMs: 2000 });
    world.advance(2500);
    expect(master.info('master_failover_state')).toBe('no-failover');
    expect(master.replication.isReplica).toBe(false);
    expect(master.isStreamPaused).toBe(false);
    expect(master.logs).toContain(
      'notice: FAILOVER to 10.0.0.1:7002 aborted: Replica never caught up before timeout',
    );
  });

  it('with FORCE, hands over to a lagging replica when its TIMEOUT expires', () => {
    const { world, master, first } = shard();
    first.crash();
    master.write(0, 'SET', 'b', '2');
    const target = { host: '10.0.0.1', port: 7002 };
    master.replication.failover.start({ target, force: true, timeoutMs: 2000 });
    world.advance(1900);
    expect(master.info('master_failover_state')).toBe('waiting-for-sync');
    world.advance(600);
    expect(master.info('master_failover_state')).toBe('failover-in-progress');
    expect(master.replication.masterAddress()).toEqual(target);
    expect(master.logs).toContain('notice: FAILOVER to 10.0.0.1:7002 time out exceeded, failing over.');
  });

  it('can be aborted', () => {
    const { world, master, first } = shard();
    first.crash();
    master.write(0, 'SET', 'b', '2');
    master.replication.failover.start({ ...ANY, target: { host: '10.0.0.1', port: 7002 } });
    world.advance(1000);
    master.replication.failover.abort('Failover manually aborted');
    expect(master.info('master_failover_state')).toBe('no-failover');
    expect(master.isStreamPaused).toBe(false);
  });

  it('leaves the roles unchanged when the target refuses', () => {
    const { world, master, first } = shard();
    const serve = first.serve.bind(first);
    first.serve = (session, argv) =>
      argv[0] === 'PSYNC' ? serve(session, ['PSYNC', 'f'.repeat(40), '1', 'FAILOVER']) : serve(session, argv);
    master.replication.failover.start({ ...ANY, target: { host: '10.0.0.1', port: 7002 } });
    world.advance(3000);
    expect(master.replication.isReplica).toBe(false);
    expect(first.replication.isReplica).toBe(true);
    expect(master.logs).toContain(
      'notice: FAILOVER to 10.0.0.1:7002 aborted: Failover target rejected psync request',
    );
  });
});
