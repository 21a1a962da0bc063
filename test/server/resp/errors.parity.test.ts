/** Error texts against those of redis-server. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { inValkey, since } from '../../../src/server/releases/since.js';
import * as errors from '../../../src/server/resp/errors/index.js';
import type { ErrorReply } from '../../../src/server/resp/reply.js';
import { encodeReply } from '../../../src/server/resp/reply-encoder.js';
import {
  describeParity,
  type RealConnection,
  type RealRedis,
  startRealRedis,
} from '../../support/real-redis.js';

/** Valkey 9 has databases in cluster mode too, by default only one. */
const hasDatabases = since({ valkey: '9.0.0' });

const many = Array.from({ length: 60 }, (_, index) => `arg${index}`);

/** The expected error, or a function that returns it for a release. */
type Expected = ErrorReply | ((version: RedisVersion) => ErrorReply);

const cases: [error: Expected, ...command: string[]][] = [
  [errors.SYNTAX_ERROR, 'SET', 'k', 'v', 'NOSUCH'],
  [errors.WRONG_TYPE, 'LPUSH', 'string', 'x'],
  [errors.NO_SUCH_KEY, 'RENAME', 'nosuch', 'x'],
  [errors.NOT_AN_INTEGER, 'INCRBY', 'string', 'x'],
  [errors.NOT_A_FLOAT, 'ZADD', 'zset', 'x', 'member'],
  [errors.NOT_A_FLOAT, 'INCRBYFLOAT', 'number', 'x'],
  [errors.OUT_OF_RANGE, 'LSET', 'list', '5', 'x'],
  [errors.OFFSET_OUT_OF_RANGE, 'SETRANGE', 'string', '-1', 'x'],
  [errors.INCREMENT_OVERFLOW, 'INCRBY', 'number', '9223372036854775807'],
  [errors.DECREMENT_OVERFLOW, 'DECRBY', 'number', '-9223372036854775808'],
  [errors.NAN_OR_INFINITY, 'INCRBYFLOAT', 'number', 'inf'],
  [errors.STRING_TOO_LONG, 'SETRANGE', 'string', '536870912', 'x'],
  [errors.MUST_BE_POSITIVE, 'SPOP', 'set', '-1'],
  [errors.outOfRangeBetween(-(2 ** 31), 2 ** 31 - 1), 'SELECT', '2147483648'],
  [errors.INVALID_CURSOR, 'SCAN', 'x'],
  [errors.TIMEOUT_NOT_A_FLOAT, 'BLPOP', 'list2', 'x'],
  [errors.TIMEOUT_NEGATIVE, 'BLPOP', 'list2', '-1'],
  [errors.TIMEOUT_NOT_AN_INTEGER, 'WAIT', '1', 'x'],
  [errors.BUSY_KEY, 'RESTORE', 'string', '0', 'x'],
  [errors.SAME_OBJECT, 'COPY', 'string', 'string'],
  [errors.DB_INDEX_OUT_OF_RANGE, 'SELECT', '16'],
  [errors.invalidExpireTime('set'), 'SET', 'k', 'v', 'EX', '0'],
  [errors.invalidExpireTime('expire'), 'EXPIRE', 'string', '9223372036854775807'],
  [errors.wrongArity('get'), 'GET'],
  [errors.wrongArity('config|get'), 'CONFIG', 'GET'],
  [errors.wrongArity('config'), 'CONFIG'],
  [errors.unknownSubcommand('config', 'NoSuch'), 'config', 'NoSuch', 'x'],
  [errors.unknownSubcommand('CONFIG', `x\0${'y'.repeat(10)}`), 'CONFIG', `x\0${'y'.repeat(10)}`],
  [errors.unknownSubcommand('config', `a\r\n${'y'.repeat(200)}`), 'config', `a\r\n${'y'.repeat(200)}`],
  [errors.unknownSubcommandOrArity('slowlog', 'get'), 'SLOWLOG', 'get', '1', '2'],
  [(version) => errors.unknownCommand(version, 'NoSuch', []), 'NoSuch'],
  [(version) => errors.unknownCommand(version, 'NoSuch', ['a', '', 'b c']), 'NoSuch', 'a', '', 'b c'],
  [(version) => errors.unknownCommand(version, 'n'.repeat(200), ['x']), 'n'.repeat(200), 'x'],
  [
    (version) => errors.unknownCommand(version, 'n\r\no\0p', ['a\r\nb', 'c\0d']),
    'n\r\no\0p',
    'a\r\nb',
    'c\0d',
  ],
  [(version) => errors.unknownCommand(version, 'x', ['y'.repeat(300), 'z']), 'x', 'y'.repeat(300), 'z'],
  [
    (version) => errors.unknownCommand(version, 'x', ['y'.repeat(123), 'zzzz', 'w']),
    'x',
    'y'.repeat(123),
    'zzzz',
    'w',
  ],
  [(version) => errors.unknownCommand(version, 'x', many), 'x', ...many],
  [errors.noScript, 'EVALSHA', 'f'.repeat(40), '0'],
  [errors.NOT_BUSY, 'SCRIPT', 'KILL'],
  [errors.NO_PROTO, 'HELLO', '4'],
  [errors.PROTOCOL_VERSION_NOT_AN_INTEGER, 'HELLO', 'x'],
  [errors.syntaxErrorInHello('NoSuch'), 'HELLO', '3', 'NoSuch'],
  [errors.WRONG_PASS, 'AUTH', 'nobody', 'x'],
  [errors.AUTH_WITHOUT_PASSWORD, 'AUTH', 'x'],
  [errors.EXEC_WITHOUT_MULTI, 'EXEC'],
  [errors.DISCARD_WITHOUT_MULTI, 'DISCARD'],
  [errors.protectedCommand('DEBUG'), 'DEBUG', 'JMAP'],
  [errors.protectedCommand('MODULE'), 'MODULE', 'UNLOAD', 'x'],
];

describeParity('error texts of redis-server', () => {
  let server: RealRedis;
  let connection: RealConnection;

  beforeAll(async () => {
    server = await startRealRedis();
    connection = await server.connect();
    for (const command of ['SET string x', 'SET number 5', 'RPUSH list a', 'SADD set a', 'ZADD zset 1 a']) {
      await connection.command(...command.split(' '));
    }
  });

  afterAll(() => server?.stop());

  const expectReply = async (expected: Expected, ...command: string[]): Promise<void> => {
    const error = typeof expected === 'function' ? expected(server.ours) : expected;
    const reply = await connection.raw(...command.map((argument) => Buffer.from(argument, 'latin1')));
    expect(reply.toString('latin1')).toBe(encodeReply(error, 2));
  };

  it.each(cases.map((each, index) => [`${index}: ${each.slice(1, 4).join(' ')}`, ...each] as const))(
    '%s',
    async (_name, error, ...command) => {
      await expectReply(error, ...command);
    },
  );

  it('match for a timeout that is out of range', async () => {
    // 7.0 does not see the overflow: it waits for ever, or calls a longer one negative.
    if (!server.version.startsWith('7.0')) {
      await expectReply(errors.TIMEOUT_OUT_OF_RANGE, 'BLPOP', 'list2', '9223372036854775');
      await expectReply(errors.TIMEOUT_OUT_OF_RANGE, 'BLPOP', 'list2', '1e30');
    }
  });

  it('match in a transaction', async () => {
    await connection.command('MULTI');
    const refused = (command: string) => errors.notAllowedInTransaction(server.ours, command);
    await expectReply(inValkey(server.ours) ? refused('multi') : errors.NESTED_MULTI, 'MULTI');
    await expectReply(inValkey(server.ours) ? refused('watch') : errors.WATCH_INSIDE_MULTI, 'WATCH', 'x');
    await expectReply(refused('save'), 'SAVE');
    await expectReply(errors.EXEC_ABORT, 'EXEC');
    await connection.command('MULTI');
    await expectReply(errors.execAborted(errors.wrongArity('exec')), 'EXEC', 'x');
  });

  it('match for a client with subscriptions', async () => {
    const subscriber = await server.connect();
    subscriber.send('SUBSCRIBE', 'channel');
    await subscriber.nextPush();
    const reply = await subscriber.raw('CONFIG', 'GET', 'port');
    expect(reply.toString()).toBe(encodeReply(errors.notForSubscribers('7.0', 'config|get'), 2));
  });

  it('match with too little memory, with too few replicas, and on a replica', async () => {
    await connection.command('CONFIG', 'SET', 'maxmemory', '1');
    await expectReply(errors.OUT_OF_MEMORY, 'SET', 'k', 'v');
    await connection.command('MULTI');
    await expectReply(errors.OUT_OF_MEMORY, 'SET', 'k', 'v');
    await connection.command('DISCARD');
    await connection.command('CONFIG', 'SET', 'maxmemory', '0');
    await connection.command('CONFIG', 'SET', 'min-replicas-to-write', '1');
    await expectReply(errors.NO_REPLICAS, 'SET', 'k', 'v');
    await connection.command('CONFIG', 'SET', 'min-replicas-to-write', '0');
    await connection.command('REPLICAOF', '127.0.0.1', '1');
    await expectReply(errors.READONLY_REPLICA, 'SET', 'k', 'v');
    await connection.command('CONFIG', 'SET', 'replica-serve-stale-data', 'no');
    await expectReply(errors.MASTER_DOWN, 'GET', 'k');
  });

  it('match when a password is required', async () => {
    await connection.command('CONFIG', 'SET', 'requirepass', 'secret');
    connection = await server.connect();
    await expectReply(errors.NO_AUTH, 'GET', 'k');
    const is70 = server.version.startsWith('7.0');
    await expectReply(is70 ? errors.NO_AUTH_HELLO_70 : errors.NO_AUTH_HELLO, 'HELLO', '3');
  });
});

describeParity('error texts of redis-server in cluster mode', () => {
  let server: RealRedis;

  beforeAll(async () => {
    server = await startRealRedis({ args: ['--cluster-enabled', 'yes'] });
  });

  afterAll(() => server?.stop());

  it('match for other databases', async () => {
    const select = hasDatabases(server.ours) ? errors.DB_INDEX_OUT_OF_RANGE : errors.SELECT_IN_CLUSTER_MODE;
    expect((await server.raw('SELECT', '1')).toString()).toBe(encodeReply(select, 2));
    const swap = encodeReply(errors.SWAPDB_IN_CLUSTER_MODE, 2);
    expect((await server.raw('SWAPDB', '0', '1')).toString()).toBe(swap);
  });
});
