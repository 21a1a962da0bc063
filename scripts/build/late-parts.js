/**
 * The parts of the package that are loaded at their first use, each with the modules by which the others reach it, and the folder
 * in which they know each other. See late.js.
 * @type {Readonly<Record<string, import('./late.js').Part>>}
 */
export const LATE_PARTS = {
  // Whoever imports keyForSlot() only, or the cluster of another process, needs no nodes.
  nodes: {
    folder: 'src',
    entries: [
      'start/start-cluster',
      'start/start-server',
      'topologies/standalone/server',
      'topologies/cluster/cluster',
      'testkit/faults/fault',
    ],
  },
  simulation: {
    folder: 'src/simulation',
    entries: ['check-determinism', 'simulate', 'simulation-failure'],
  },
  engines: { folder: 'src/start', entries: ['attach-cluster'] },
  control: { folder: 'src/control/rpc', entries: ['control-server'] },
  remote: { folder: 'src/remote', entries: ['remote-cluster', 'remote-server'] },
  moves: {
    folder: 'src/topologies/cluster/moves',
    entries: ['atomic-move', 'calm', 'failover', 'failover-plan', 'membership', 'resharding', 'slot-move'],
  },
  array: { folder: 'src/commands/array', entries: ['index'] },
  increx: { folder: 'src/commands/string/increx', entries: ['index'] },
  xnack: { folder: 'src/commands/stream/xnack', entries: ['index'] },
  'newer-codecs': { folder: 'src/rdb/codecs', entries: ['array-codec', 'vector-set-codec'] },
  bitmap: { folder: 'src/commands/bitmap', entries: ['index'] },
  cluster: { folder: 'src/commands/cluster', entries: ['index'] },
  connection: { folder: 'src/commands/connection', entries: ['index'] },
  generic: { folder: 'src/commands/generic', entries: ['index'] },
  geo: { folder: 'src/commands/geo', entries: ['index'] },
  hash: { folder: 'src/commands/hash', entries: ['index'] },
  hyperloglog: { folder: 'src/commands/hyperloglog', entries: ['index'] },
  inspection: { folder: 'src/commands/server', entries: ['inspection'] },
  list: { folder: 'src/commands/list', entries: ['index'] },
  pubsub: { folder: 'src/commands/pubsub', entries: ['index'] },
  scripting: { folder: 'src/commands/scripting', entries: ['index'] },
  set: { folder: 'src/commands/set', entries: ['index'] },
  'sorted-set': { folder: 'src/commands/sorted-set', entries: ['index'] },
  stream: { folder: 'src/commands/stream', entries: ['index'] },
  string: { folder: 'src/commands/string', entries: ['index'] },
  transactions: { folder: 'src/commands/transactions', entries: ['index'] },
  'vector-set': { folder: 'src/commands/vector-set', entries: ['index'] },
  'slot-migration': {
    folder: 'src/cluster/slot-migration',
    entries: ['redis-migrations', 'valkey-migrations'],
  },
  'bus-packets': {
    folder: 'src/cluster/wire',
    entries: ['decode-message', 'encode-message', 'packet-reader'],
  },
  rewriting: { folder: 'src/persistence', entries: ['rewrite-commands'] },
  lua: { folder: 'src/lua', entries: ['engine'] },
  scripts: {
    folder: 'src/scripting',
    entries: ['environment', 'function-environment', 'library-header', 'shebang'],
  },
};

/** Packages that only commands of the handle need. */
export const LATE_PACKAGES = ['redis-parser'];
