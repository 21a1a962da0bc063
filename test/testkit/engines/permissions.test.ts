/** What attachCluster() lets nobody send without permission. */
import { describe, expect, it } from 'vitest';
import { permissionsOf, refusalOf } from '../../../src/backends/attached/permissions.js';
import type { AttachPermission } from '../../../src/protocol/capabilities.js';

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
  ['SHUTDOWN NOSAVE', 'kill'],
  ['DEBUG SLEEP 10', 'kill'],
  ['CLIENT PAUSE 10000', 'kill'],
];
const nothing = permissionsOf([]);

describe('a command to a cluster that somebody else runs', () => {
  it.each(COMMANDS)('%s needs %s', (text, permission) => {
    const argv = text.split(' ');
    expect(refusalOf(argv, nothing)?.text).toMatch(`allow: ['${permission}']`);
    expect(refusalOf(argv, permissionsOf([permission]))).toBeNull();
  });

  it.each(['GET key', 'DEL key', 'CLUSTER SLOTS', 'CONFIG GET *', 'CLIENT SETNAME me', 'FUNCTION LIST'])(
    '%s needs nothing',
    (text) => {
      expect(refusalOf(text.split(' '), nothing)).toBeNull();
    },
  );
});
