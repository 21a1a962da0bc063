/** These tests check which commands need a permission on a cluster from attachCluster(). */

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
