/**
 * Modules that the package loads synchronously on first use (see lazy-imports.js), by the name of their file. List only the
 * modules that others import, and use their classes and constants only inside functions.
 * An async caller uses `await import()` instead.
 */

/** @param {string} folder below src/ @param {string} names */
const within = (folder, names) => names.split(' ').map((name) => `${folder}/${name}`);

const COMMAND_GROUPS =
  'array bitmap cluster connection generic geo hash hyperloglog list pubsub scripting set sorted-set stream string transactions vector-set';

export const LAZY_PARTS = {
  // What the exported classes and start functions use synchronously.
  kit: ['testkit/kit', 'backends/tls', 'start/cluster-options'],
  'cluster-topology': ['topologies/cluster/cluster-topology'],
  standalone: ['topologies/standalone/standalone-topology'],
  'server-failover': ['topologies/standalone/server-failover'],
  // A topology change starts within the call, before anything is awaited.
  moves: within('topologies/cluster', 'cluster-members cluster-views migrate-slot moves/failover'),
  remote: within('remote', 'remote-nodes remote-time'),
  'reply-parser': ['testkit/nodes/reply-parser'],
  'slot-keys': ['../fixtures/slot-keys'],

  ...Object.fromEntries(COMMAND_GROUPS.split(' ').map((group) => [group, [`commands/${group}/index`]])),
  everyday: ['commands/server/everyday'],
  'nodes-conf-reader': ['cluster/nodes-conf/nodes-conf-reader'],
  'blocking-connections': ['io/blocking-sockets', 'network/blocking-connection'],
  'long-double': ['resp/long-double'],
  digests: within('structures', 'sha1 sha256'),
  grisu: ['resp/grisu'],
  timeline: ['testkit/events/timeline'],
  increx: ['commands/string/increx/index'],
  xnack: ['commands/stream/xnack/index'],
  codecs: within('rdb/codecs', 'hash-codec list-codec set-codec sorted-set-codec stream-codec'),
  'newer-codecs': within('rdb/codecs', 'array-codec vector-set-codec'),
  inspection: ['commands/server/inspection'],
  'slot-migration': within('cluster/slot-migration', 'redis-migrations valkey-migrations'),
  'tcp-bus': ['io/bus-tcp-link', ...within('cluster/wire', 'decode-message encode-message packet-reader')],
  tls: within('io', 'certificate tls-server tls-settings'),
  aof: within('persistence', 'aof-loader rewrite-commands'),
  scripts: [
    'lua/engine',
    'node/scripts/script-calls',
    ...within('scripting', 'environment function-environment library-header shebang'),
  ],
};

/** Each takes milliseconds to load, and few clusters need them. */
export const LAZY_BUILTINS = ['node:child_process', 'node:crypto', 'node:tls'];

/** The modules that every start of built-in nodes loads, lazily or with `await import()`. */
export const START = [
  ...LAZY_PARTS.kit,
  ...LAZY_PARTS['cluster-topology'],
  'backends/built-in/built-in-backend',
  'topologies/cluster/form-cluster',
];
