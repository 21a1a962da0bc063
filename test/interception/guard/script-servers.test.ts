/** Which addresses a shell script is going to give to servers of its own. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { spawnPlanOf } from '../../../src/interception/processes/spawn-plan.js';

function portsOf(script: string, line = 'sh -e bin/start.sh 35', starts = 'likely'): number[] {
  const folder = mkdtempSync(join(tmpdir(), 'rtc-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'bin'));
  const files = { 'start.sh': script, 'inner.sh': 'redis-server --port $1', 'redis.conf': 'port 34\n' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, 'bin', name), text);
  return spawnPlanOf({ file: 'sh', args: ['sh', '-c', line], envPairs: ['PORT=32'], cwd: folder })
    .servers.flatMap(({ addresses, how }) => (how === starts ? addresses : []))
    .map(({ port }) => port);
}

describe.skipIf(process.platform === 'win32')('the Redis servers that a shell script starts', () => {
  it.each([
    ['exec redis-server --port 31 >/dev/null 2>&1', [31]],
    ['redis-server \\\n  --port "$PORT" --dir "$(mktemp -d)" &', [32]],
    ['export P=33\nvalkey-server --port $P', [33]],
    ['cd "$(dirname "$0")"\nredis-server redis.conf', [34]],
    ['redis-server --port $1', [35]],
    ['./bin/inner.sh 36', [36]],
    ['case $1 in\n  35) redis-server --port 31 ;;\nesac', [31]],
    ['start() { redis-server --port 31; }\nstart\nnpm test', [31]],
    ['for p in 31 32; do redis-server --port $p; done', [31, 32]],
    ['case $1 in\n  35) redis-server --port 31 ;;\nesac\nnpm test', [31]],
  ])('are found in %j', (script, ports) => {
    expect(portsOf(script)).toEqual(ports);
  });

  it.each([
    '# redis-server --port 31',
    'echo "redis-server --port 31"',
    'cat <<END\nredis-server --port 31\nEND',
    'redis-server --port $(cat port)',
    'case $1 in\n  start) redis-server --port 31 ;;\nesac',
    'redis-server $FLAGS',
    'echo "port 31" > new.conf\nredis-server new.conf',
    'redis-cli -p 31 ping || redis-server --port 31',
    'if [ -n "$CI" ]; then\n  redis-server --port 31 &\nfi\nnpm test',
    'sh bin/start.sh',
  ])('are not guessed from %j', (script) => {
    expect(portsOf(script)).toEqual([]);
  });

  it.each([
    'redis-cli -p 31 ping || redis-server --port 31',
    'if [ -n "$CI" ]; then\n  redis-server --port 31 &\nfi\nnpm test',
    'if [ -n "$CI" ]; then redis-server --port 31 & fi; npm test',
    'if [ -n "$CI" ]; then ./bin/inner.sh 31; else echo skipped; fi; npm test',
    'case $MODE in\n  35) redis-server --port 31 ;;\nesac\nnpm test',
  ])('count as possibly started if they depend on a condition in %j', (script) => {
    expect(portsOf(script, undefined, 'possible')).toEqual([31]);
  });

  it('are found in a script that runs after cd, but not in one that cat only prints', () => {
    expect(portsOf('redis-server redis.conf', 'cd bin && ./start.sh')).toEqual([34]);
    expect(portsOf('redis-server --port 31', 'cat bin/start.sh')).toEqual([]);
  });
});
