/** Undoes the effect of skipped time on the keys that have a TTL. */
import type { KnownCommand } from '../../../server/commands/known-command.js';
import type { StoredValue } from '../../../server/keyspace/values/stored-value.js';
import { ClientSession } from '../../../server/node/clients/client-session.js';
import type { Node } from '../../../server/node/node.js';
import { createDumpPayload } from '../../../server/rdb/dump-payload.js';
import { releaseOf } from '../../../server/releases/releases.js';
import { type ByteString, bytesToByteString } from '../../../server/resp/byte-string.js';
import type { Kit } from '../kit.js';

interface VolatileKey {
  readonly db: number;
  readonly name: ByteString;
  readonly value: StoredValue;
  readonly expiresAtMs: number;
}

/**
 * Saves the keys that have a TTL.
 * @returns a function that gives the keys the TTLs that they will have `inMs` from now, and brings back those
 * that have expired since.
 */
export function saveVolatileKeys({ builtIn, clockController }: Kit, inMs: number): () => void {
  const saved = builtIn
    .filter(({ isRunning }) => isRunning)
    .map((process) => {
      const atMs = process.clock.nowMs() + Math.ceil(inMs);
      return { process, node: process.node, atMs, keys: keysAliveAt(process.node, atMs) };
    });
  return () =>
    clockController.input(() => {
      for (const { process, node, atMs, keys } of saved)
        if (keys.length > 0 && process.isRunning && process.node === node && isMaster(node))
          process.deliver(() => restore(node, keys, atMs));
    });
}

function isMaster({ replication }: Node): boolean {
  return replication.masterAddress() === null;
}

function keysAliveAt({ keyspace }: Node, atMs: number): VolatileKey[] {
  const keys: VolatileKey[] = [];
  for (const database of keyspace.databases) {
    if (database.expiringCount === 0) continue;
    for (const name of database.keys()) {
      const expiresAtMs = database.expiresAtMs(name);
      if (expiresAtMs === null || expiresAtMs <= atMs) continue;
      const value = database.peekStored(name) as StoredValue;
      keys.push({ db: database.index, name, value, expiresAtMs });
    }
  }
  return keys;
}

/**
 * Restores keys and their TTLs with RESTORE and PEXPIRE, so that replicas and the AOF follow. A key that has
 * a new TTL or was deleted before its deadline stays as it is.
 */
function restore(node: Node, keys: readonly VolatileKey[], atMs: number): void {
  const session = new ClientSession(node.clients, 0, 'normal', null);
  const run = (...argv: ByteString[]): unknown =>
    node.executor.execute(session, node.commands.original.resolve(argv) as KnownCommand, argv);
  const { rdbVersion } = releaseOf(node.version);
  for (const { db, name, value, expiresAtMs } of keys) {
    const ttl = String(expiresAtMs - atMs);
    session.dbIndex = db;
    if (expiresAtMs <= node.nowMs())
      run('RESTORE', name, ttl, bytesToByteString(createDumpPayload(value, rdbVersion)));
    else if (node.keyspace.database(db).expiresAtMs(name) === expiresAtMs) run('PEXPIRE', name, ttl);
  }
}
