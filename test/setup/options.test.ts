import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { currentDeployment } from '../../src/index.js';
import { rawProjectOptions, readOptions } from '../../src/project/options.js';
import { MARKED_ENCODINGS } from '../support/encodings.js';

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
  it('come from the code first, then from REDIS_TEST_CLUSTER_SETUP, then from package.json', () => {
    vi.stubEnv('REDIS_TEST_CLUSTER_SETUP', '{"roundTrip":2,"maxHold":2,"cluster":{}}');
    const folder = workspace({ timeouts: 'both', roundTrip: 1, servers: 3 });
    expect(readOptions({ maxHold: 3, roundTrip: undefined }, [folder])).toEqual({
      timeouts: 'both',
      roundTrip: 2,
      maxHold: 3,
      cluster: {},
    });
  });

  it('take those of virtual time inside virtualTime, as hooks do', () => {
    const folder = workspace({ virtualTime: { timeouts: 'real', roundTrip: 1 }, maxHold: 2 });
    expect(readOptions({ virtualTime: { roundTrip: 3 } }, [folder])).toEqual({
      virtualTime: true,
      timeouts: 'real',
      roundTrip: 3,
      maxHold: 2,
    });
  });

  it.each([
    [{ virtualTime: { roundTrp: 1 } }, /roundTrp/],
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
  ])('are refused if they are %j, with an error that names their source', (options, message) => {
    expect(() => readOptions({}, [workspace(options)])).toThrow(
      expect.objectContaining({ code: 'INVALID_ARGUMENT', message: expect.stringMatching(message) }),
    );
  });

  it('are not printed in the error if REDIS_TEST_CLUSTER_SETUP is not valid JSON', () => {
    vi.stubEnv('REDIS_TEST_CLUSTER_SETUP', '{requirepass: secret}');
    expect(() => readOptions({}, [workspace({})])).toThrow(
      /^(?!.*secret)REDIS_TEST_CLUSTER_SETUP: is not valid JSON/,
    );
  });

  it('currentDeployment() throws NOT_STARTED when the setup entry is not running', () => {
    expect(currentDeployment).toThrow(expect.objectContaining({ code: 'NOT_STARTED' }));
  });
});

describe('a file that the option layout names in package.json', () => {
  const TABLE = `${'a'.repeat(40)} 192.0.2.1:6379@16379 myself,master - 0 0 1 connected 0-16383`;
  const cluster = { layout: 'prod nodes.txt', addresses: ['*:7000'] };

  function withFile(content: string | Buffer): string {
    const folder = workspace({ cluster });
    writeFileSync(join(folder, '..', cluster.layout), content);
    return folder;
  }

  it.each([
    ['CLUSTER NODES', TABLE, TABLE],
    ['JSON', '[{ "replicas": 2 }]', [{ replicas: 2 }]],
  ])('is read relative to that package.json, and may contain %s', (_, content, layout) => {
    expect(readOptions({}, [withFile(content)])).toEqual({ cluster: { ...cluster, layout } });
  });

  it.each(MARKED_ENCODINGS)('is read in %s with a byte order mark, as package.json is', (_, encode) => {
    const folder = withFile(encode(TABLE));
    writeFileSync(
      join(folder, '..', 'package.json'),
      encode(JSON.stringify({ redisTestCluster: { cluster } })),
    );
    expect(readOptions({}, [folder])).toEqual({ cluster: { ...cluster, layout: TABLE } });
  });

  it('stays a file name in the options that run suggests', () => {
    expect(rawProjectOptions(withFile(TABLE))).toEqual({ cluster });
  });

  it('causes an error that names it if it is missing or is invalid JSON', () => {
    expect(() => readOptions({}, [workspace({ cluster })])).toThrow(
      expect.objectContaining({
        code: 'INVALID_ARGUMENT',
        message: expect.stringMatching(
          /package\.json.*cannot read the file 'prod nodes.txt' of layout: No such file or directory/,
        ),
      }),
    );
    expect(() => readOptions({}, [withFile('[{')])).toThrow("'prod nodes.txt' of layout is not valid JSON");
  });

  it('is not read if explicit options choose a server, or give the same layout path', () => {
    expect(readOptions({ server: {} }, [workspace({ cluster })])).toEqual({ server: {} });
    expect(readOptions({ cluster }, [withFile(TABLE)])).toEqual({ cluster });
  });

  it.each([TABLE, `${TABLE}\n`, [{ replicas: 2 }]])(
    'is not looked for if layout is itself CLUSTER NODES text or an array: %j',
    (layout) => {
      expect(readOptions({}, [workspace({ cluster: { layout } })])).toEqual({ cluster: { layout } });
    },
  );
});

it.each([{ 'redis-test-cluster': {} }, { redisTestClsuter: {} }, { jest: { redisTestCluster: {} } }])(
  'a misspelt or misplaced field in package.json is an error: %j',
  (content) => {
    const folder = workspace(undefined);
    writeFileSync(join(folder, 'package.json'), JSON.stringify(content));
    expect(() => readOptions({}, [folder])).toThrow(
      expect.objectContaining({
        code: 'INVALID_ARGUMENT',
        message: expect.stringContaining('belong in "redisTestCluster", at the top level'),
      }),
    );
  },
);
