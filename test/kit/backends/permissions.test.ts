/** These tests check which commands need a permission on a cluster from attachCluster(). */

import { createRequire } from 'node:module';
import { describe, expect, it } from 'vitest';
import type { AttachPermission } from '../../../src/api/capabilities.js';
import { catalogOfTable, commandRefusalOf } from '../../../src/kit/backends/attached/command-guard.js';
import { commandTableOf } from '../../../src/server/modules/command-table.js';

const COMMANDS: readonly (readonly [string, AttachPermission])[] = [
  ['FLUSHALL ASYNC', 'flush'],
  ['flushdb', 'flush'],
  ['FUNCTION FLUSH', 'flush'],
  ['CLUSTER FAILOVER TAKEOVER', 'failover'],
  ['Cluster SetSlot 0 STABLE', 'move'],
  ['CLUSTER DELSLOTS 0', 'move'],
  ['MIGRATE host 6379 key 0 1000', 'move'],
  ['CLUSTER FORGET id', 'members'],
  ['CLUSTER RESET HARD', 'members'],
  ['REPLICAOF NO ONE', 'members'],
  ['CONFIG SET maxmemory 1', 'config'],
  ['ACL DELUSER tester', 'config'],
  ['MODULE LOAD file', 'config'],
  ['CLUSTER FLUSHSLOT 1', 'flush'],
  ['FUNCTION DELETE lib', 'config'],
  ['ACL LOG RESET', 'config'],
  ['CLIENT KILL TYPE normal', 'kill'],
  ['BGSAVE', 'kill'],
  ['PSYNC ? -1', 'unclassified'],
  ['FT.DROPINDEX index', 'unclassified'],
  ['CLIENT NEW-SUBCOMMAND', 'unclassified'],
  ['SHUTDOWN NOSAVE', 'kill'],
  ['DEBUG SLEEP 10', 'kill'],
  ['CLIENT PAUSE 10000', 'kill'],
];
const catalog = catalogOfTable(commandTableOf('valkey-9.1'));
const nothing = new Set<never>();

describe('a command to an attached cluster', () => {
  it.each(COMMANDS)('%s needs the permission %s', (text, permission) => {
    const argv = text.split(' ');
    expect(commandRefusalOf(argv, catalog, nothing)?.text).toMatch(`allow: ['${permission}']`);
    expect(commandRefusalOf(argv, catalog, new Set([permission]))).toBeNull();
  });

  it.each([
    'GET key',
    'DEL key',
    'ACL LOG 5',
    'EVAL script 0',
    'MULTI',
    'SUBSCRIBE news',
    'XGROUP DESTROY key group',
    'CLUSTER SLOTS',
    'CONFIG GET *',
    'CLIENT SETNAME me',
    'FUNCTION LIST',
  ])('%s needs no permission', (text) => {
    expect(commandRefusalOf(text.split(' '), catalog, nothing)).toBeNull();
  });
});

describe('a script for an attached cluster', () => {
  const evalOf = (script: string): string[] => ['EVAL', script, '0'];

  it.each<[string, AttachPermission]>([
    ["return redis.call('FLUSHALL')", 'flush'],
    ['redis.pcall ( "flushdb", "ASYNC" )', 'flush'],
    ['server.call[[FLUSHALL]]', 'flush'],
    ["pcall(redis.call, 'FLUSHALL')", 'flush'],
    ["local rcall = redis.call rcall('FLUSHALL')", 'flush'],
    ["local command = 'FLUSHALL' redis.call(command)", 'flush'],
    ["for _, name in ipairs({ 'PING', 'FLUSHDB' }) do redis.call(name) end", 'flush'],
    ["redis.call('SET', 'a', '--') redis.call('FLUSHALL')", 'flush'],
    ["redis.call('CLUSTER', 'DELSLOTS', ARGV[1])", 'move'],
    ["redis.call('MIGRATE', ARGV[1], 6379, KEYS[1], 0, 1000)", 'move'],
  ])('%s needs the permission %s', (script, permission) => {
    for (const argv of [evalOf(script), ['script', 'load', script]]) {
      expect(commandRefusalOf(argv, catalog, nothing)?.text).toMatch(
        new RegExp(`in a script.*allow: \\['${permission}'\\]`),
      );
      expect(commandRefusalOf(argv, catalog, new Set([permission]))).toBeNull();
    }
  });

  it('needs the permission for the commands of a function too', () => {
    const library = "#!lua name=a\nredis.register_function('b', function() redis.call('MIGRATE') end)";
    const refusal = commandRefusalOf(['FUNCTION', 'LOAD', 'REPLACE', library], catalog, new Set(['config']));
    expect(refusal?.text).toMatch("allow: ['move']");
  });

  it.each([
    "return redis.call('SET', KEYS[1], 'FLUSHALL')",
    "-- redis.call('FLUSHALL')\n--[=[\nredis.call('FLUSHDB') ]=] return 1",
    `return "redis.call('FLUSHALL')"`,
    "local state = 'migrate' redis.call('SET', KEYS[1], state)",
    "local rcall = redis.call if ARGV[1] == 'flushall' then rcall('SET', KEYS[1], 'migrate') end return 'save'",
    "redis.call('XGROUP', ARGV[1], KEYS[1]) redis.call('CLUSTER', 'KEYSLOT', KEYS[1])",
    "if false then redis.call('COMMAND-OF-A-LATER-RELEASE') end",
    "return 'unfinished",
  ])('%j needs no permission', (script) => {
    expect(commandRefusalOf(evalOf(script), catalog, nothing)).toBeNull();
  });

  it('needs no permission if it is one of BullMQ', () => {
    const scripts = Object.values<{ content: string }>(
      createRequire(import.meta.url)('bullmq/dist/cjs/scripts'),
    );
    expect(scripts.length).toBeGreaterThan(20);
    expect(
      scripts.flatMap(({ content }) => commandRefusalOf(evalOf(content), catalog, nothing) ?? []),
    ).toEqual([]);
  });
});
