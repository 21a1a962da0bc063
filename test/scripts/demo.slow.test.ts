/** The demonstration as `npm start` runs it, in a process of its own. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';

describe('the demo script', () => {
  it('shows a failover and ends by itself, without an error', { timeout: 30_000 }, () => {
    const { status, stdout, stderr } = runNode('scripts/build/run.js', 'scripts/demo/failover.ts');
    expect(stderr).toBe('');
    expect(stdout).toMatch(/3 masters and 3 replicas are up after \d+ ms of wall time \(seed \d+\)/);
    expect(stdout.match(/master \S+:\d+ {2}replica \S+:\d+/g)).toHaveLength(3);
    const lines = stdout.split('\n');
    expect(lines.length).toBeLessThanOrEqual(20);
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
    expect(stdout).toContain('ioredis wrote 60 keys, 20 on each master');
    expect(stdout).toMatch(/ marks \S+ as failing: the majority agrees \(FAIL\)/);
    expect(stdout).toMatch(/ is now master of 5461 slots, in place of /);
    expect(stdout).toMatch(/The failover took \d\d\.\d s of virtual time and \d+ ms of wall time/);
    expect(stdout).toContain('The same client read every key back');
    expect(status).toBe(0);
  });
});

/** Runs Node.js. The time limit ends a program that does not exit by itself. */
function runNode(...args: string[]) {
  const cwd = resolve(import.meta.dirname, '../..');
  return spawnSync(process.execPath, args, { cwd, encoding: 'utf8', timeout: 30_000 });
}
