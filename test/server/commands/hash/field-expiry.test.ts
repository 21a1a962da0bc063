import { describe, expect, it } from 'vitest';
import { START_TIME, startScenario } from '../../../scenarios/scenario.js';
import { FakeNode } from '../fake-node.js';

describe.each(['8.6', 'valkey-9.1'] as const)('times to live of fields, %s', (version) => {
  it('expires a field at its exact millisecond, and the key with its last field', async () => {
    const cluster = await startScenario({ masters: 1, replicas: 0, version });
    const node = cluster.nodes[0]!;
    await node.command('HSET', 'h', 'a', '1', 'b', '2');
    expect(await node.command('HPEXPIRE', 'h', '1500', 'FIELDS', '2', 'a', 'none')).toEqual([1, -2]);
    expect(await node.command('HPEXPIRETIME', 'h', 'FIELDS', '1', 'a')).toEqual([START_TIME + 1500]);
    await cluster.advance(1499);
    expect(await node.command('HGET', 'h', 'a')).toBe('1');
    await cluster.advance(1);
    expect(await node.command('HGET', 'h', 'a')).toBeNull();
    expect(await node.command('HLEN', 'h')).toBe(1);
    await node.command('HEXPIRE', 'h', '1', 'FIELDS', '1', 'b');
    await cluster.advance(1000);
    expect(await node.command('EXISTS', 'h')).toBe(0);
  });

  it("removes a field's TTL when it is set again or persisted", () => {
    const node = new FakeNode({ version });
    node.run('HSET', 'h', 'a', '1', 'b', '2', 'c', '3');
    node.run('HEXPIRE', 'h', '10', 'FIELDS', '3', 'a', 'b', 'c');
    node.run('HSET', 'h', 'a', '1');
    expect(node.run('HPERSIST', 'h', 'FIELDS', '2', 'a', 'b')).toEqual([-1, 1]);
    node.run('HINCRBY', 'h', 'c', '1');
    expect(node.run('HTTL', 'h', 'FIELDS', '3', 'a', 'b', 'c')).toEqual([-1, -1, 10]);
  });

  it('respects the conditions NX, XX, GT and LT', () => {
    const node = new FakeNode({ version });
    node.run('HSET', 'h', 'a', '1');
    const expire = (seconds: string, condition: string): unknown =>
      node.run('HEXPIRE', 'h', seconds, condition, 'FIELDS', '1', 'a');
    expect(expire('10', 'XX')).toEqual([0]);
    expect(expire('10', 'NX')).toEqual([1]);
    expect(expire('10', 'NX')).toEqual([0]);
    expect(expire('5', 'GT')).toEqual([0]);
    expect(expire('5', 'LT')).toEqual([1]);
  });

  it('includes field TTLs in the DUMP payload', () => {
    const node = new FakeNode({ version });
    node.run('HSETEX', 'h', 'EX', '10', 'FIELDS', '1', 'a', '1');
    node.run('HSET', 'h', 'b', '2');
    node.run('RESTORE', 'copy', '0', node.run('DUMP', 'h') as string);
    expect(node.run('HPTTL', 'copy', 'FIELDS', '2', 'a', 'b')).toEqual([10_000, -1]);
  });
});

it('7.2 has no field TTL commands', () => {
  expect(new FakeNode({ version: '7.2' }).has('HEXPIRE')).toBe(false);
});
