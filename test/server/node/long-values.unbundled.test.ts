// Values longer than JavaScript's longest string, on every path that a value takes. The limit is lowered to 10,000
// characters here; long-values.parity uses the real one.
import { createHash } from 'node:crypto';
import { connect } from 'node:net';
import { describe, expect, it, vi } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { encodeRequest } from '../../../src/server/resp/request-encoder.js';
import { rawExchange } from '../resp/raw-exchange.js';

vi.mock('../../../src/server/resp/longest-string.js', () => ({ LONGEST_STRING: 10_000 }));

/** It cannot be compressed, so that its DUMP is long as well. */
const VALUE = createHash('shake256', { outputLength: 9000 }).digest('base64');
const WITH_AOF = { appendonly: 'yes', appendfsync: 'always' };

describe("a value longer than JavaScript's maximum string length", () => {
  it.each([
    'SET k *',
    'SET k * EX 100',
    'SET k * NX GET',
    'SETNX k *',
    'SETEX k 100 *',
    'PSETEX k 100000 *',
    'GETSET k *',
    'MSET {k}1 * k *',
    'MSETNX k *',
    'MSETEX 1 k * EX 100',
    'APPEND k *',
    'SETRANGE k 0 *',
  ])('reaches the replica and the AOF whole: %s', async (line) => {
    await using cluster = await startCluster(1, 1, { version: '8.6', config: WITH_AOF });
    const master = cluster.masters[0]!;
    await master.command(...line.replaceAll('*', VALUE).split(' '));
    await cluster.advance('1s');
    await cluster.replicas[0]!.command('READONLY');
    expect(await cluster.replicas[0]!.command('GET', 'k')).toBe(VALUE);
    await master.restart();
    await cluster.advance('5s');
    expect(await master.command('MGET', 'k', '{k}2')).toEqual([VALUE, null]);
  });

  it.each(['yes', 'no'])('survives an AOF rewrite with aof-use-rdb-preamble %s', async (preamble) => {
    await using cluster = await startCluster(1, 0, {
      config: { ...WITH_AOF, 'aof-use-rdb-preamble': preamble },
    });
    const master = cluster.masters[0]!;
    await master.command('MSET', 'k', VALUE, '{k}1', 'x'.repeat(20_000));
    await master.command('BGREWRITEAOF');
    await cluster.advance('1s');
    await master.restart();
    await cluster.advance('5s');
    expect(await master.command('MGET', 'k', '{k}1')).toEqual([VALUE, 'x'.repeat(20_000)]);
  });

  it.each(['7.2', '8.6', 'valkey-9.1'] as const)('moves with its slot in %s', async (version) => {
    await using cluster = await startCluster(2, 1, { version });
    const from = cluster.nodeForKey('k');
    const to = cluster.masters.find((node) => node !== from)!;
    await from.command('SET', 'k', VALUE, 'EX', 1000);
    if (version === '7.2') await cluster.migrateSlot({ key: 'k', to });
    else await cluster.migrateSlot({ how: 'atomic', key: 'k', to });
    await cluster.advance('5s');
    await to.replicas[0]!.command('READONLY');
    for (const node of [to, to.replicas[0]!]) expect(await node.command('GET', 'k')).toBe(VALUE);
  });

  it('can be modified without affecting its copy or a reply that is still unsent', async () => {
    await using cluster = await startCluster(1, 0);
    const master = cluster.masters[0]!;
    for (const line of [
      'MULTI',
      `SET k ${VALUE}`,
      'COPY k {k}1',
      'GET k',
      'SETRANGE k 0 !',
      'GET k',
      'SETBIT k 6 1',
      'MGET k {k}1',
    ])
      await master.command(...line.split(' '));
    const rest = VALUE.slice(1);
    expect(await master.command('EXEC')).toEqual([
      'OK',
      1,
      VALUE,
      VALUE.length,
      `!${rest}`,
      0,
      [`#${rest}`, VALUE],
    ]);
  });

  it('is held back whole by a fault on its reply', async () => {
    await using cluster = await startCluster(1, 0);
    const master = cluster.masters[0]!;
    await master.command('SET', 'k', VALUE);
    const hold = master.inject({ hold: 'reply' }, { command: 'GET' });
    const socket = connect(master.port, '127.0.0.1').setEncoding('latin1');
    const received = socket.toArray();
    socket.write('GET k\r\nQUIT\r\n');
    await vi.waitFor(() => expect(hold.held).not.toHaveLength(0), 15_000);
    await cluster.advance('1s');
    expect(socket.bytesRead).toBe(0);
    hold.release();
    expect((await received).join('')).toBe(`$${VALUE.length}\r\n${VALUE}\r\n+OK\r\n`);
  });

  it('is refused as a key, as an element and in a script, and the connection goes on', async () => {
    await using cluster = await startCluster(1, 0);
    const requests = [
      ['SET', VALUE, 'v'],
      ['RPUSH', 'list', VALUE],
      ['SET', 'k', VALUE],
      ['EVAL', "return redis.call('GET', KEYS[1])", '1', 'k'],
      ['INCR', 'k'],
      ['DBSIZE'],
    ];
    const replies = await rawExchange(cluster.masters[0]!.port, requests.map(encodeRequest).join(''));
    const refusal = expect.stringContaining('only the value of a string key can have more than 10000 bytes');
    expect(replies.split('\r\n')).toEqual([
      refusal,
      refusal,
      '+OK',
      refusal,
      '-ERR value is not an integer or out of range',
      ':1',
      '',
    ]);
  });
});
