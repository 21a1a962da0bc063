import { describe, expect, it } from 'vitest';
import { readVersion } from '../../../src/server/releases/read-version.js';
import { REDIS_VERSIONS, reportedRedisVersion } from '../../../src/server/releases/releases.js';
import {
  allOf,
  firstVersionFor,
  inRedis,
  inValkey,
  isSince,
  perRelease,
  type ReleasePredicate,
  since,
  until,
} from '../../../src/server/releases/since.js';

const where = (trait: ReleasePredicate): string[] => REDIS_VERSIONS.filter(trait);

describe('since()', () => {
  it('a version from before the fork applies to Redis and Valkey', () => {
    expect(where(since('7.2'))).toEqual([
      '7.2',
      '7.4',
      '8.0',
      '8.2',
      '8.4',
      '8.6',
      '8.8',
      'valkey-7.2',
      'valkey-8.0',
      'valkey-8.1',
      'valkey-9.0',
      'valkey-9.1',
    ]);
    expect(where(until('7.2'))).toEqual(['6.2', '7.0']);
  });

  it('a later version applies only to the named families', () => {
    expect(where(since({ redis: '7.4', valkey: '9.0' }))).toEqual([
      '7.4',
      '8.0',
      '8.2',
      '8.4',
      '8.6',
      '8.8',
      'valkey-9.0',
      'valkey-9.1',
    ]);
    expect(where(since({ valkey: '8.1' }))).toEqual(['valkey-8.1', 'valkey-9.0', 'valkey-9.1']);
    expect(where(until({ redis: '8.4', valkey: '9.1' }))).toEqual([
      '6.2',
      '7.0',
      '7.2',
      '7.4',
      '8.0',
      '8.2',
      'valkey-7.2',
      'valkey-8.0',
      'valkey-8.1',
      'valkey-9.0',
    ]);
  });

  it('counts patches: 8.6.3 has what came with 8.6.2, but not what came with 8.6.4', () => {
    expect(isSince('8.6', { redis: '8.6.2' })).toBe(true);
    expect(isSince('8.6', { redis: '8.6.4' })).toBe(false);
  });

  it('a version after the fork must name its family', () => {
    expect(() => since('7.4')).toThrow("say { redis: '7.4' } or { valkey }");
  });

  it('firstNumberFor() returns the first version in the family of a release, Redis or Valkey', () => {
    const first = { redis: '8.4.0', valkey: '9.1.0' };
    expect(firstVersionFor('8.6', first)).toBe('8.4.0');
    expect(firstVersionFor('valkey-8.1', first)).toBe('9.1.0');
    expect(firstVersionFor('valkey-8.1', { redis: '8.4.0' })).toBeNull();
    expect(firstVersionFor('valkey-8.1', '6.2.0')).toBe('6.2.0');
  });
});

describe('release predicates', () => {
  it('can test for Redis or Valkey, and can be combined', () => {
    expect(where(inRedis)).toEqual([
      '6.2',
      '7.0',
      '7.2',
      '7.4',
      '8.0',
      '8.2',
      '8.4',
      '8.6',
      '8.8',
      'valkey-7.2',
    ]);
    expect(where(inValkey)).toEqual(['valkey-8.0', 'valkey-8.1', 'valkey-9.0', 'valkey-9.1']);
    expect(where(allOf(inRedis, since('7.2')))).toEqual([
      '7.2',
      '7.4',
      '8.0',
      '8.2',
      '8.4',
      '8.6',
      '8.8',
      'valkey-7.2',
    ]);
  });

  it('select a value by the first predicate that matches', () => {
    const word = perRelease('usual', [since({ valkey: '9.0' }), 'new'], [inValkey, 'valkey']);
    expect(REDIS_VERSIONS.map(word)).toEqual([
      'usual',
      'usual',
      'usual',
      'usual',
      'usual',
      'usual',
      'usual',
      'usual',
      'usual',
      'usual',
      'valkey',
      'valkey',
      'new',
      'new',
    ]);
  });
});

it('Valkey tells clients that it has the commands of Redis 7.2.4', () => {
  expect(REDIS_VERSIONS.map(reportedRedisVersion)).toEqual([
    '6.2.6',
    '7.0.15',
    '7.2.4',
    '7.4.7',
    '8.0.6',
    '8.2.2',
    '8.4.0',
    '8.6.3',
    '8.8.0',
    '7.2.4',
    '7.2.4',
    '7.2.4',
    '7.2.4',
    '7.2.4',
  ]);
});

it('readVersion() accepts only the names of known releases', () => {
  expect(readVersion('valkey-9.1')).toBe('valkey-9.1');
  expect(readVersion('9.1')).toBeUndefined();
  expect(readVersion(undefined)).toBeUndefined();
});
