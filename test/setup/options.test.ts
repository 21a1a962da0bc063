import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { currentDeployment } from '../../src/index.js';
import { readOptions } from '../../src/project/options.js';

afterEach(() => void vi.unstubAllEnvs());

/** @returns a package of a workspace whose root has these options. */
function workspace(redisTestCluster: unknown): string {
  const root = mkdtempSync(join(tmpdir(), 'setup-options-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'api'));
  writeFileSync(join(root, 'package.json'), JSON.stringify({ redisTestCluster }));
  writeFileSync(join(root, 'api/package.json'), '{}');
  return join(root, 'api');
}

describe('the options of the setup entry', () => {
  it('takes each field from the code, else the variable, else package.json', () => {
    vi.stubEnv('REDIS_TEST_CLUSTER_SETUP', '{"roundTrip":2,"maxHold":2,"cluster":{}}');
    const folder = workspace({ timeouts: 'both', roundTrip: 1, servers: 3 });
    expect(readOptions({ maxHold: 3, roundTrip: undefined }, [folder])).toEqual({
      timeouts: 'both',
      roundTrip: 2,
      maxHold: 3,
      cluster: {},
    });
  });

  it.each([
    [{ clutser: {} }, /package\.json.*unknown option clutser.*did you mean cluster/],
    [{ cluster: true }, /cluster must be an object with start options/],
    [{ server: [] }, /server must be an object with start options/],
    [{ servers: 101 }, /servers must be an integer from 1 to 100/],
    [{ betweenTests: 'flsuh' }, /betweenTests must be .*flush/],
    [{ addresses: ['cache:70000'] }, /addresses\[0\] must be an address such as/],
    [
      { servers: [{ addresses: ['redis://:secret@cache:1'] }] },
      /^(?!.*secret).*addresses\[0\] must be an address/,
    ],
    [{ rewind: true, server: { startTime: 1e12 } }, /package\.json.*betweenTests: 'repair' does not reset/],
    [{ rewind: true, betweenTests: 'reset' }, /startTime, which is missing in server/],
    [{ rewind: true, betweenTests: 'rollback', servers: [{ startTime: 1e12 }, {}] }, /missing in servers/],
    [null, /package\.json/],
  ])('refuses %j, and names its source', (options, message) => {
    expect(() => readOptions({}, [workspace(options)])).toThrow(
      expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringMatching(message) }),
    );
  });

  it('does not quote a variable that is not JSON', () => {
    vi.stubEnv('REDIS_TEST_CLUSTER_SETUP', '{requirepass: secret}');
    expect(() => readOptions({}, [workspace({})])).toThrow(
      /^(?!.*secret)REDIS_TEST_CLUSTER_SETUP: is not valid JSON/,
    );
  });

  it('says how to get a deployment when the entry is not running', () => {
    expect(currentDeployment).toThrow(expect.objectContaining({ code: 'NOT_STARTED' }));
  });
});
