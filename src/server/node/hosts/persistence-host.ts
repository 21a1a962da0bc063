/** Gives persistence what it needs from its node (persistence/persistence-host.ts). */

import { hasTooLongArgument } from '../../commands/long-arguments.js';
import type { CommandTable, ResolvedCommand } from '../../commands/table.js';
import type { Config } from '../../config/config.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { commandTableOf } from '../../modules/command-table.js';
import type { LoadedRdb, PersistenceHost } from '../../persistence/persistence-host.js';
import type { ReplicationPoint } from '../../rdb/rdb-file.js';
import { logAsRelease } from '../../releases/log-terms.js';
import { newestLoadableRelease, type RedisVersion } from '../../releases/releases.js';
import type { Replication } from '../../replication/replication.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ARGUMENT_TOO_LONG } from '../../resp/errors/index.js';
import { ClientSession, type SessionOwner } from '../clients/client-session.js';
import type { Snapshots } from '../dataset/snapshots.js';
import type { Executor } from '../execution/execution.js';
import type { NodeModules } from '../modules/node-modules.js';
import type { NodeHost } from '../node-host.js';
import type { NodeFunctions } from '../scripts/functions.js';

interface PersistenceOwner {
  readonly clients: SessionOwner;
  readonly version: RedisVersion;
  readonly config: Config;
  readonly commands: CommandTable;
  readonly keyspace: Keyspace;
  readonly replication: Replication;
  readonly executor: Executor;
  readonly functions: NodeFunctions | null;
  readonly modules: NodeModules;
  readonly isReplica: boolean;
  replaying: boolean;
  adoptReplicationPoint(point: ReplicationPoint): void;
  exit(reason: string, code: number): void;
}

export function createPersistenceHost(
  node: PersistenceOwner,
  host: NodeHost,
  snapshots: Snapshots,
): PersistenceHost {
  let replaySession: ClientSession | null = null;
  return {
    version: node.version,
    clock: host.clock,
    config: node.config.values,
    storage: host.storage,
    keyspace: node.keyspace,
    processId: host.processId,
    get isReplica(): boolean {
      return node.isReplica;
    },
    get isInTransaction(): boolean {
      return node.executor.isInExec;
    },
    get streamOffset(): number {
      return node.replication.streamOffset;
    },
    writeRdb: (what) => snapshots.createFile(what),
    loadRdb: (file, options) => snapshots.loadFile(file, options),
    emptyDataset(): void {
      node.keyspace.flush(null);
      node.functions?.flush();
    },
    functions: () => node.functions?.codes ?? [],
    moduleCommands: () => node.modules.restoreCommands(),
    replay(argv: readonly ByteString[]): boolean {
      const command = replayedCommand(node.commands, argv);
      if (command?.declaration.run === undefined || !command.acceptsArgumentCount(argv.length)) return false;
      if (hasTooLongArgument(command, argv)) {
        host.log('warning', ARGUMENT_TOO_LONG.text);
        return false;
      }
      replaySession ??= new ClientSession(node.clients, 0, 'aof', null);
      node.replaying = true;
      node.executor.replay(replaySession, command, argv);
      node.replaying = false;
      return true;
    },
    adoptReplicationPoint(loaded: LoadedRdb): void {
      const { streamDbIndex, replicationId, replicationOffset, expired } = loaded;
      if (streamDbIndex === null || streamDbIndex < 0 || replicationId === null || replicationOffset === null)
        return;
      // A database that does not exist is not selected (selectDb of db.c).
      const selected = streamDbIndex < node.keyspace.databases.length ? streamDbIndex : 0;
      node.adoptReplicationPoint({ streamDbIndex: selected, replicationId, replicationOffset });
      // Replicas that resync partially still have the keys that this load dropped as expired, so their
      // deletion is propagated.
      const deletion = node.config.values['lazyfree-lazy-expire'] ? 'UNLINK' : 'DEL';
      for (const { dbIndex, key, field } of [...(loaded.expiredFields ?? []), ...expired])
        node.replication.propagate(dbIndex, field === undefined ? [deletion, key] : ['HDEL', key, field]);
    },
    spawnChild: (onKilled) => host.spawnChild?.(onKilled) ?? null,
    exit: (code) => node.exit('', code),
    log: (level, text) => logAsRelease(node.version, host, { level, text }),
  };
}

/**
 * Resolves a command from the AOF, which a later release may have written. A command removed by rename-command
 * stays unknown.
 */
function replayedCommand(commands: CommandTable, argv: readonly ByteString[]): ResolvedCommand | undefined {
  const own = commands.resolve(argv);
  if ((own ?? commands.original.resolve(argv))?.acceptsArgumentCount(argv.length)) return own;
  return commandTableOf(newestLoadableRelease(commands.version)).resolve(argv);
}
