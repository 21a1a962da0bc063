import { describe, expect, it } from 'vitest';
import { withCliAddressReplaced } from '../../../src/interception/addresses/cli-arguments.js';
import { startsWithRedisCommand } from '../../../src/interception/guard/clients.js';

function replaced(line: string, isSecure = false, program?: string): string {
  const args = line.split(' ');
  const words = withCliAddressReplaced(
    args,
    ({ port }) => ([0, 6379].includes(port) ? { host: 'node', port: 1, isSecure } : undefined),
    program,
  );
  return words.map((word) => (typeof word === 'number' ? args[word] : word)).join(' ');
}

describe('the arguments of redis-cli', () => {
  it.each([
    ['FLUSHALL', '-h node -p 1 FLUSHALL'],
    ['-a -p -n 2 SET -p 7', '-a -p -n 2 -h node -p 1 SET -p 7'],
    ['-p 7 -h cache -p 6379 --scan', '--scan -h node -p 1'],
    ['-s /run/redis.sock -p 7 PING', '-h node -p 1 PING'],
    ['--tls -u rediss://a:b@cache/2 PING', '-u redis://a:b@node:1/2 -h node -p 1 PING'],
    ['--cluster check cache:6379', '--cluster check node:1'],
    ['-p 7 PING', '-p 7 PING'],
    ['--version', '--version'],
  ])('are rewritten from %s to %s', (given, expected) => expect(replaced(given)).toBe(expected));

  it('keep --tls for nodes with TLS, and get --insecure', () => {
    expect(replaced('--tls PING', true)).toBe('-h node -p 1 --tls --insecure PING');
    expect(replaced('PING', true)).toBe('-h node -p 1 PING');
  });
});

describe('the arguments of redis-benchmark', () => {
  it.each([
    ['-q', '-q -h node -p 1'],
    ['-c 2 -P 4 -k 1 --dbnum 3 -p 6379 -x SET a', '-c 2 -P 4 -k 1 --dbnum 3 -x -h node -p 1 SET a'],
    ['--cluster -t set -h cache', '--cluster -t set -h node -p 1'],
    ['--threads 2 -c 2 -p 7', '--threads 2 -c 2 -p 7'],
  ])('are rewritten from %s to %s', (given, expected) =>
    expect(replaced(given, false, 'redis-benchmark')).toBe(expected),
  );
});

describe('the first bytes of a connection', () => {
  it.each(['*1\r\n$4\r\nPING\r\n', 'PING\r\n', 'flushall\n', 'SET a b\r\n', 'GET a\r\n', 'AUTH secret\r\n'])(
    'are those of Redis: %j',
    (text) => expect(startsWithRedisCommand(Buffer.from(text))).toBe(true),
  );

  it.each([
    'GET / HTTP/1.1\r\n',
    'GET http://a/ HTTP/1.1\r\n',
    'get a\r\n',
    'AUTH TLS\r\n',
    'EHLO a\r\n',
    'ping',
  ])('are not those of Redis: %j', (text) => expect(startsWithRedisCommand(Buffer.from(text))).toBe(false));
});
