/** Configuration files against a real redis-server: what it refuses to start with, and what CONFIG REWRITE leaves. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Config } from '../../src/server/config/config.js';
import { ConfigError } from '../../src/server/config/config-error.js';
import { parseCommandLine, parseConfigFile } from '../../src/server/config/config-file.js';
import { type RedisVersion, releaseOf } from '../../src/server/releases/releases.js';
import { allOf, inValkey, since, until } from '../../src/server/releases/since.js';
import { describeParity, findRedisServer, nearestBuiltInVersion } from '../support/real-redis.js';

/** These releases keep an unknown directive for modules, and report it in the log only after the start. */
const takesUnknownForModules = since({ redis: '8.6.0' });
/** Valkey 8.1 leaves quotes in quotes as they are, and cannot read its own file. */
const leavesQuotes = allOf(inValkey, until({ valkey: '9.0.0' }));

describeParity('a configuration file', () => {
  let directory: string;
  let release: string;
  let version: RedisVersion;

  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'redis-test-cluster-config-'));
    const told = spawnSync(findRedisServer()!, ['--version'], { encoding: 'utf8' }).stdout;
    release = /v=(\S+)/.exec(told)![1]!;
    version = nearestBuiltInVersion(release, told.startsWith('Valkey') ? 'valkey' : 'redis');
  });

  afterAll(() => rmSync(directory, { recursive: true }));

  describe('is rejected with the same message as by redis-server', () => {
    it.each([
      ['port'],
      ['port 1 2'],
      ['# a comment\n\nport x'],
      ['port 70000'],
      ['PORT -1'],
      ['nothing at all'],
      ['nothing'],
      ['hz 10\nlogfile "x'],
      ["logfile 'x'y"],
      ['maxmemory 1zb'],
      ['maxmemory-clients x'],
      ['appendonly true'],
      ['appendfsync often'],
      ['loglevel loud'],
      ['save 1'],
      ['save 0 1'],
      ['save 900 1\nsave "900 1 x"'],
      ['client-output-buffer-limit normal 1 2'],
      ['client-output-buffer-limit nobody 1 2 3'],
      ['oom-score-adj-values 1 2'],
      ['notify-keyspace-events KEQ'],
      ['latency-tracking-info-percentiles 101'],
      ['shutdown-on-sigterm save nosave'],
      ['shutdown-on-sigterm "save now" x'],
      ['dbfilename a/b'],
      ['appendfilename ""'],
      ['cluster-announce-hostname a_b'],
      ['unixsocketperm 999'],
      ['unixsocketperm 1000'],
      ['replicaof 1.2.3.4'],
      ['replicaof 1.2.3.4 x'],
      ['cluster-enabled yes\nreplicaof 1.2.3.4 5'],
      ['sentinel monitor x'],
      ['module.x'],
      ['include'],
      ['rename-command a'],
    ])('%j', (text) => {
      const path = join(directory, 'bad.conf');
      writeFileSync(path, text);
      const report = reportOf(
        () => new Config(parseConfigFile(text, undefined, version), version),
        version,
        release,
      );
      // With a valid file, the server runs until the timeout ends it.
      const timeout = report === '' ? 500 : 5000;
      const { stdout, stderr, status } = spawnSync(findRedisServer()!, [path], {
        encoding: 'latin1',
        timeout,
        cwd: directory,
      });
      expect(status === 1, `ends with ${status}`).toBe(report !== '');
      if (takesUnknownForModules(version) && stdout.includes('>>>')) {
        expect(stdout).toContain(`>>> '${text}'`);
        expect(report).toContain(`>>> '${text}'\nBad directive`);
      } else {
        expect(report).toBe(stderr);
      }
    });

    it.each([[['--port']], [['--port', 'x', '--hz', '5']], [['--hz', '--port', '1']], [['--save', '1']]])(
      'rejects the command line %j as redis-server does',
      (argv) => {
        const { stderr } = spawnSync(findRedisServer()!, argv, { encoding: 'latin1', timeout: 5000 });
        // The options are appended to a file that is not there.
        const text = `\n${parseCommandLine(argv).options}`;
        expect(reportOf(() => new Config(parseConfigFile(text), version), version, release)).toBe(stderr);
      },
    );
  });

  it('is rewritten by CONFIG REWRITE as on redis-server', () => {
    const path = join(directory, 'redis.conf');
    const password = leavesQuotes(version) ? 'a long password' : 'a "quoted" password';
    const text = [
      '# the first comment',
      'dir "/elsewhere"',
      'port 0',
      'slave-priority 7',
      '',
      '',
      'SAVE 900 1',
      'save 60 5',
      'save 30 5',
      'maxmemory 100mb # not a comment',
      'maxmemory 104857600',
      'hz 10',
      'logfile ""',
      'client-output-buffer-limit pubsub 1mb 1000 5',
      'list-max-ziplist-entries 5',
      'latency-tracking-info-percentiles 50 99.99',
      `requirepass "${password.replaceAll('"', '\\"')}"`,
      `unixsocket ${join(directory, 'socket')}`,
      'bind 127.0.0.1',
      'notify-keyspace-events KEA',
      'shutdown-on-sigterm nosave now',
      'unixsocketperm 700',
      'maxmemory-clients 5%',
      '# the last comment',
    ]
      .filter((line) => !line.includes('not a comment'))
      .join('\n')
      .replace('"/elsewhere"', `"${directory}"`);
    writeFileSync(path, text);
    const script = `"$1" "$2" > /dev/null & server=$!
      until redis-cli -s "$3" --no-auth-warning -a '${password}' CONFIG REWRITE 2> /dev/null | grep -q OK; do :; done
      kill $server; wait $server`;
    spawnSync('sh', ['-c', script, 'sh', findRedisServer()!, path, join(directory, 'socket')]);
    const ours = new Config(parseConfigFile(text), version);
    const hash = /^user default .*$/m.exec(readFileSync(path, 'latin1'))![0].slice('user '.length);
    const [kept, generated] = partsOf(ours.rewrite(text, [hash]));
    const [theirKept, theirGenerated] = partsOf(readFileSync(path, 'latin1'));
    expect(kept).toEqual(theirKept);
    expect(generated).toEqual(theirGenerated);
  });
});

/** The report names the version of the installed server. */
function reportOf(load: () => unknown, version: RedisVersion, release: string): string {
  try {
    load();
  } catch (error) {
    if (error instanceof ConfigError)
      return error.report(version).replace(releaseOf(version).number, release);
    throw error;
  }
  return '';
}

/** The old lines in their order, and the appended ones, which come in the order of a hash table. */
function partsOf(text: string): [kept: string, generated: string[]] {
  const [kept = '', generated = ''] = text.split('# Generated by CONFIG REWRITE\n');
  return [kept, generated.split('\n').sort()];
}
