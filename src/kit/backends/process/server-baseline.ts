/** reset() on real servers: undoes a test's changes with commands, and restarts the servers where that is not enough. */

import { keepProcessAliveUntil } from '../../../runtime/natives.js';
import type { BaselineHost, BaselineNode, ResetBaseline } from '../backend.js';
import type { ManagedServer } from './managed-server.js';
import { infoField, mapOfReply, stringsOfReply } from './server-commands.js';
import { DATA_FILE } from './server-disk.js';
import { CONFIG_FILE } from './server-runner.js';

interface Settings {
  readonly directives: ReadonlyMap<string, string>;
  /** The lines of ACL LIST. */
  readonly users: readonly string[];
  /**
   * What a Sentinel keeps outside its configuration file: its SENTINEL DEBUG timings, and whether it is in
   * TILT.
   */
  readonly sentinelState: string;
}

interface InitialState extends Settings {
  readonly node: BaselineNode;
  readonly server: ManagedServer;
  readonly topology: string;
  /** The configuration file, nodes.conf and the ACL file. */
  readonly files: ReadonlyMap<string, Uint8Array>;
}

const DATA_FILES = /\.(?:rdb|aof)$|^appendonlydir$/;
/**
 * Commands that reset statistics and logs. Errors are ignored, because no release has all of these commands.
 */
const CLEAR_STATISTICS = [
  'DEBUG SET-ACTIVE-EXPIRE 1',
  'HOTKEYS STOP',
  'HOTKEYS RESET',
  'COMMANDLOG RESET large-request',
  'COMMANDLOG RESET large-reply',
  'ACL LOG RESET',
  'LATENCY RESET',
  'SLOWLOG RESET',
  'CONFIG RESETSTAT',
];

export async function captureServerBaseline(host: BaselineHost): Promise<ResetBaseline> {
  const states = await Promise.all(host.nodes.map(capture));
  return {
    restore: async () => {
      await host.settle();
      const isCleared = await clearAll(states);
      host.assertRunning();
      if (isCleared) return await host.untilReady();
      await Promise.all(states.map(wipe));
      await host.startNodes();
    },
  };
}

async function capture(node: BaselineNode): Promise<InitialState> {
  const server = node.backendNode as ManagedServer;
  const { disk } = server;
  const settings = await settingsOf(server);
  const names = disk.files.filter((name) =>
    [CONFIG_FILE, 'nodes.conf', settings.directives.get('aclfile')].includes(name),
  );
  return {
    node,
    server,
    ...settings,
    topology: topologyOf(server),
    files: new Map(
      names.map((name) => [name, name === 'nodes.conf' ? mastersFirst(disk.load(name)) : disk.load(name)]),
    ),
  };
}

/**
 * Undoes the random order in which a server saves nodes.conf. If a master without replicas follows a replica's line, the
 * server takes it for an orphan, and a spare replica migrates to it.
 */
function mastersFirst(nodesConf: Buffer): Buffer {
  const rank = (line: string): number => (/^\S+ \S+ (?:myself,)?master\b/.test(line) ? 0 : 1);
  const lines = nodesConf.toString('latin1').split('\n');
  return Buffer.from(lines.sort((one, other) => rank(one) - rank(other)).join('\n'), 'latin1');
}

/**
 * Resets all servers with commands.
 * @returns false if commands are not enough: the topology has changed, or a server refuses them, as while it
 * loads.
 */
async function clearAll(states: readonly InitialState[]): Promise<boolean> {
  if (
    !states.every(
      ({ server, topology }) => server.isRunning && !server.node.isFrozen && topologyOf(server) === topology,
    )
  )
    return false;
  const results = await Promise.allSettled(
    states.map((state) => (state.server.monitoring === undefined ? clear(state) : clearSentinel(state))),
  );
  return results.every(({ status }) => status === 'fulfilled');
}

async function wipe({ node, server, files }: InitialState): Promise<void> {
  server.discardData();
  await node.kill();
  const { disk } = server;
  for (const file of disk.files) if (DATA_FILES.test(file)) disk.erase(file);
  for (const [name, content] of files) disk.save(name, content);
}

/** Roles, slots, migrations, epochs and addresses, as the server sees them. */
function topologyOf({ node }: ManagedServer): string {
  const { state, keys, migrations } = node.view;
  const members = (state?.nodes.list ?? []).map(
    ({ id, port, isReplica, replicaOf, configEpoch, slots }) =>
      `${id} ${port} ${isReplica} ${replicaOf?.id} ${configEpoch} ${slots.ranges.join(' ')}`,
  );
  return JSON.stringify([members.sort(), keys.size, migrations.length, node.replication.masterAddress()]);
}

async function settingsOf({ control, monitoring }: ManagedServer): Promise<Settings> {
  if (monitoring !== undefined) {
    const [users, periods, info] = await keepProcessAliveUntil(
      Promise.all([
        control.run('ACL', 'LIST'),
        control.run('SENTINEL', 'DEBUG'),
        control.run('INFO', 'sentinel'),
      ]),
    );
    const flags = ['sentinel_tilt', 'sentinel_simulate_failure_flags'].map((name) => infoField(info, name));
    return { directives: new Map(), users: stringsOfReply(users), sentinelState: String([periods, flags]) };
  }
  const [directives, users] = await keepProcessAliveUntil(
    Promise.all([control.run('CONFIG', 'GET', '*'), control.run('ACL', 'LIST')]),
  );
  return { directives: mapOfReply(directives), users: stringsOfReply(users), sentinelState: '' };
}

async function clear(initial: InitialState): Promise<void> {
  const { server, files } = initial;
  const { control, node, disk } = server;
  // CLIENT UNPAUSE is sent alone. In the pipeline below, the paused commands would run only after the flush.
  await control.runAll([['CLIENT', 'UNPAUSE']]);
  const current = await settingsOf(server);
  const changed = [...initial.directives].filter(([name, value]) => current.directives.get(name) !== value);
  await control.runAll([
    ...changed.map((directive) => ['CONFIG', 'SET', ...directive]),
    ...commandsToRestoreUsers(initial.users, current.users),
    ...(node.isReplica
      ? []
      : [
          ['FLUSHALL', 'SYNC'],
          ['FUNCTION', 'FLUSH'],
        ]),
    ['SCRIPT', 'FLUSH'],
    // Shrink the replication backlog for a moment to free its memory, which counts towards maxmemory. The
    // server trims it before it reads the next command.
    ['CONFIG', 'SET', 'repl-backlog-size', '1'],
  ]);
  await control.runAll([
    ['CONFIG', 'SET', 'repl-backlog-size', initial.directives.get('repl-backlog-size') ?? '1mb'],
  ]);
  await control.runAll(CLEAR_STATISTICS.map((line) => line.split(' '))).catch(() => undefined);
  node.relay.observers.reset();
  disk.erase(DATA_FILE);
  for (const [name, content] of files) if (name !== 'nodes.conf') disk.save(name, content);
}

/**
 * Resets a real Sentinel by restoring its ACL users. Rejects if more than the users has changed. A Sentinel
 * saves every change of its state, and only a restart can undo such a change.
 */
async function clearSentinel({ server, files, users, sentinelState }: InitialState): Promise<void> {
  const current = await settingsOf(server);
  const isSame = server.disk.load(CONFIG_FILE).equals(files.get(CONFIG_FILE) as Uint8Array);
  const view = server.sentinelView;
  // A Sentinel that sees the primary as down needs a restart too, because it could still start a failover.
  const suspects = view?.peerAt(view.primaryPort)?.isDown === true;
  if (!isSame || suspects || current.sentinelState !== sentinelState)
    throw new Error('the Sentinel has changed');
  await server.control.runAll([...commandsToRestoreUsers(users, current.users), ['ACL', 'LOG', 'RESET']]);
}

function commandsToRestoreUsers(initial: readonly string[], current: readonly string[]): string[][] {
  const nameOf = (line: string): string => line.split(' ')[1] ?? '';
  const names = new Set(initial.map(nameOf));
  return [
    ...current
      .map(nameOf)
      .filter((name) => !names.has(name))
      .map((name) => ['ACL', 'DELUSER', name]),
    // Restore the changed ACL users with single rules such as `resetpass`, because the ACL rule `reset` would
    // add the flag sanitize-payload on Redis 7.0.
    ...initial
      .filter((line) => !current.includes(line))
      .map((line) => [
        'ACL',
        'SETUSER',
        nameOf(line),
        'resetpass',
        'resetkeys',
        'resetchannels',
        'clearselectors',
        '-@all',
        ...line.split(' ').slice(2),
      ]),
  ];
}
