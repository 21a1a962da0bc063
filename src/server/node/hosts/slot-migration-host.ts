/** Gives atomic slot migrations what they need from their node (cluster/slot-migration/migration-host.ts). */

import type { ImportCommandRunner, MigrationHost } from '../../cluster/slot-migration/migration-host.js';
import { type SlotRange, slotsInRanges } from '../../cluster/slot-migration/slot-ranges.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import { hasTooLongArgument } from '../../commands/long-arguments.js';
import type { CommandTable } from '../../commands/table.js';
import type { Config } from '../../config/config.js';
import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { StoredValue } from '../../keyspace/values/stored-value.js';
import { keyDelayMs } from '../../persistence/child.js';
import type { Persistence } from '../../persistence/persistence.js';
import { migrationCommands, rewriteCommands } from '../../persistence/rewrite-commands.js';
import type { WritableDatabase } from '../../rdb/write-rdb.js';
import type { RedisVersion } from '../../releases/releases.js';
import { inValkey } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ARGUMENT_TOO_LONG } from '../../resp/errors/index.js';
import { ErrorReply } from '../../resp/reply.js';
import { ClientSession, type SessionOwner } from '../clients/client-session.js';
import type { PauseState } from '../clients/pause.js';
import type { Executor } from '../execution/execution.js';
import type { Propagation } from '../execution/propagation.js';
import type { NodeModules } from '../modules/node-modules.js';
import type { LogLevel, NodeHost } from '../node-host.js';

interface MigratingNode {
  readonly clients: SessionOwner;
  readonly version: RedisVersion;
  readonly config: Config;
  readonly commands: CommandTable;
  readonly keyspace: Keyspace;
  readonly cluster: ClusterStateMachine | null;
  readonly persistence: Persistence;
  readonly propagation: Propagation;
  readonly executor: Executor;
  readonly pause: PauseState;
  readonly memory: { makeRoom(): boolean };
  readonly functions: { dump(): ByteString } | null;
  readonly modules: NodeModules;
  readonly isInScript: boolean;
  readonly loading: boolean;
  readonly replaying: boolean;
  log(level: LogLevel, text: string): void;
}

export function createSlotMigrationHost(node: MigratingNode, host: NodeHost): MigrationHost {
  const { config } = node;
  return {
    get state() {
      return (node.cluster as ClusterStateMachine).state;
    },
    config: config.values,
    nowMs: () => host.clock.nowMs(),
    connect: (ip, port, handlers) => host.connectStream(ip, port, { ...handlers, isBetweenShards: true }),
    authCommand() {
      const { masterauth, masteruser } = config.values;
      if (masterauth === '') return null;
      return masteruser === '' ? ['AUTH', masterauth] : ['AUTH', masteruser, masterauth];
    },
    isChildRunning: () => node.persistence.runningSnapshot !== null,
    saveTimeMs: (keys) => keys * keyDelayMs(config.values['rdb-key-save-delay']),
    *snapshot(ranges) {
      const databases = slotsAlone(node, ranges);
      if (inValkey(node.version)) return yield* rewriteCommands(databases, node.version);
      if (node.functions !== null) yield ['FUNCTION', 'RESTORE', node.functions.dump(), 'REPLACE'];
      yield* node.modules.restoreCommands();
      yield* migrationCommands(databases, node.version);
    },
    trim(ranges) {
      node.keyspace.trimSlots(slotsInRanges(ranges));
      node.propagation.add(-1, ['TRIMSLOTS', 'RANGES', String(ranges.length), ...ranges.flat().map(String)]);
    },
    countKeys(ranges) {
      let count = 0;
      for (const slot of slotsInRanges(ranges)) {
        for (const database of node.keyspace.databases) count += database.countInSlot(slot);
      }
      return count;
    },
    createImporter: (keepsMaxmemory) => createImporter(node, keepsMaxmemory),
    hide: (ranges) => node.keyspace.hide(new Set(slotsInRanges(ranges))),
    get isDatasetHeld() {
      return node.pause.active !== null || node.isInScript;
    },
    get isLoading() {
      return node.loading || node.replaying;
    },
    propagate: (argv) => node.propagation.add(-1, argv),
    pauseWrites: (untilMs) => node.pause.pause('slot-migration', 'write', untilMs),
    endPause: () => node.pause.unpause('slot-migration'),
    get isPaused() {
      return node.pause.active !== null;
    },
    log: (level, text) => host.log(level, text),
  };
}

/** Runs imported commands without checking routing or permissions, which the source has done. */
function createImporter(node: MigratingNode, keepsMaxmemory: boolean): ImportCommandRunner {
  const session = new ClientSession(node.clients, 0, 'import', null);
  return (argv) => {
    const command = node.commands.resolve(argv);
    if (command?.declaration.run === undefined || !command.acceptsArgumentCount(argv.length)) {
      node.log('warning', `A slot migration brought a command that does not exist here: ${argv[0]}`);
      return 'failed';
    }
    const isFull = keepsMaxmemory && node.config.values.maxmemory !== 0 && !node.memory.makeRoom();
    if (isFull && command.flags.has('denyoom')) return 'out-of-memory';
    const reply = hasTooLongArgument(command, argv)
      ? ARGUMENT_TOO_LONG
      : node.executor.execute(session, command, argv);
    if (!(reply instanceof ErrorReply)) return 'done';
    node.log(
      'warning',
      `A slot migration brought a command that fails here, ${command.fullName}: ${reply.text}`,
    );
    return 'failed';
  };
}

/** A view of the databases with only the keys of these slots. */
function* slotsAlone(node: MigratingNode, ranges: readonly SlotRange[]): Generator<WritableDatabase> {
  for (const database of node.keyspace.databases) {
    const keys = [...slotsInRanges(ranges)].flatMap((slot) =>
      database.keysInSlot(slot, Number.POSITIVE_INFINITY),
    );
    yield {
      index: database.index,
      size: keys.length,
      expiringCount: 0,
      entries: () => entriesOf(database, keys),
      exactExpiry: (key) => database.exactExpiry(key),
      idleSeconds: (key) => database.idleSeconds(key),
      frequency: (key) => database.frequency(key),
    };
  }
}

function* entriesOf(
  database: Database,
  keys: readonly ByteString[],
): Generator<readonly [ByteString, StoredValue]> {
  for (const key of keys) {
    const value = database.peekStored(key);
    if (value !== undefined) yield [key, value];
  }
}
