import { describe, expect, it } from 'vitest';
import { startCluster, startServer } from '../../../src/index.js';
import { Config } from '../../../src/server/config/config.js';
import { parseConfigFile } from '../../../src/server/config/config-file.js';
import { directiveEntries } from '../../../src/server/config/directives.js';
import { IGNORED_NEWER_DIRECTIVES } from '../../../src/server/config/ignored-directives.js';
import { REDIS_VERSIONS, type RedisVersion } from '../../../src/server/releases/releases.js';

function releasesThatLoad(line: string): RedisVersion[] {
  return REDIS_VERSIONS.filter((version) => {
    try {
      return new Config(parseConfigFile(line), version).version === version;
    } catch (error) {
      expect(String(error)).toContain('Bad directive');
      return false;
    }
  });
}

describe('a directive of a later release', () => {
  it.each([
    ['cluster-bus-port-protected-mode no', ['8.2', '8.4', '8.6', '8.8']],
    ['hash-min-template-entries 4', ['8.8']],
    ['Stream-Stats yes', ['8.8']],
    ['priority-subnets "10.0.0.0/8 ::1"', ['valkey-9.1']],
    ['cluster-bus-port-protected-mode', []],
    ['stream-stats yes no', []],
    ['cluster-bus-protected-mode no', []],
  ])('in the line %j is accepted by %j', (line, versions) => {
    expect(releasesThatLoad(line)).toEqual(versions);
  });

  it('is not in the directive table of any release that ignores it', () => {
    for (const [name, isIgnoredBy] of IGNORED_NEWER_DIRECTIVES)
      expect(
        REDIS_VERSIONS.filter((version) => isIgnoredBy(version) && directiveEntries(version).has(name)),
      ).toEqual([]);
  });

  it('is accepted by startCluster(), but is unknown to CONFIG GET and CONFIG SET', async () => {
    const name = 'cluster-bus-port-protected-mode';
    const config = { [name]: false, 'search-_max-foreground-timeout-limit': 100 };
    await using cluster = await startCluster({ masters: 1, replicas: 0, version: 'redis:8.8', config });
    const node = cluster.nodeForSlot(0);
    await node.restart();
    expect(await node.command('CONFIG', 'GET', name)).toEqual([]);
    await expect(node.command('CONFIG', 'SET', name, 'no')).rejects.toThrow('Unknown option');
  });

  it('stays in the file after CONFIG REWRITE', () => {
    const text = 'cluster-bus-port-protected-mode no\n';
    expect(new Config(parseConfigFile(text), '8.8').rewrite(text).startsWith(text)).toBe(true);
  });

  it('is suggested for a misspelt name, and the error on an older release names a version that accepts it', async () => {
    await expect(startServer({ version: '8.8', config: { 'stream-stat': true } })).rejects.toThrow(
      'did you mean stream-stats?',
    );
    await expect(startServer({ config: { 'cluster-bus-port-protected-mode': false } })).rejects.toThrow(
      "The node starts with { version: '8.2' }",
    );
  });
});
