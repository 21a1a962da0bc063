/** What may be done to a cluster that somebody else runs: by the calls of the handle, and by the commands that they come down to. */
import { didYouMean, show } from '../../base/arguments.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { AttachPermission } from '../../protocol/capabilities.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply } from '../../resp/reply.js';
import { NOT_ALLOWED } from '../../testkit/nodes/command-client.js';

/** By the name of the command, with its subcommand where it has one. */
const COMMANDS: Readonly<Record<AttachPermission, readonly string[]>> = {
  flush: ['flushall', 'flushdb', 'function flush', 'function restore', 'script flush', 'cluster flushslots'],
  expire: [],
  failover: ['cluster failover', 'failover'],
  move: [
    'migrate',
    'cluster setslot',
    'cluster addslots',
    'cluster addslotsrange',
    'cluster delslots',
    'cluster delslotsrange',
    'cluster migrateslots',
    'cluster cancelslotmigrations',
    'cluster migration',
    'cluster bumpepoch',
    'cluster set-config-epoch',
  ],
  members: ['cluster forget', 'cluster meet', 'cluster replicate', 'cluster reset', 'replicaof', 'slaveof'],
  config: [
    'config set',
    'config rewrite',
    'config resetstat',
    'acl setuser',
    'acl deluser',
    'acl load',
    'acl save',
    'module load',
    'module loadex',
    'module unload',
  ],
  // What stops a server for all is much the same as its end.
  kill: ['shutdown', 'debug', 'client pause', 'save'],
};

/** `debug` has a subcommand, and all of them need the same. */
const BY_COMMAND = new Map<string, AttachPermission>(
  Object.entries(COMMANDS).flatMap(([permission, names]) =>
    names.map((name) => [name, permission as AttachPermission] as const),
  ),
);
const ALL = Object.keys(COMMANDS) as AttachPermission[];

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function permissionsOf(allow: unknown): ReadonlySet<AttachPermission> {
  if (!Array.isArray(allow))
    return fail(`allow must be a list such as ['flush', 'failover'], got ${show(allow)}`);
  for (const word of allow)
    if (!ALL.includes(word))
      fail(`allow has no ${show(word)}; it takes ${ALL.join(', ')}${didYouMean(String(word), ALL)}`);
  return new Set(allow as AttachPermission[]);
}

function fail(message: string): never {
  throw new RedisTestClusterError('INVALID_ARGUMENT', `attachCluster(): ${message}`);
}

/** What a client is answered that sends a command which nobody allowed; null: it may. */
export function refusalOf(
  argv: readonly ByteString[],
  allowed: ReadonlySet<AttachPermission>,
): ErrorReply | null {
  const [name = '', subcommand = ''] = argv.map((word) => word.toLowerCase());
  const needed = BY_COMMAND.get(name) ?? BY_COMMAND.get(`${name} ${subcommand}`);
  if (needed === undefined || allowed.has(needed)) return null;
  return new ErrorReply(`${NOT_ALLOWED} ${wordsOf([needed])}`);
}

function wordsOf(permissions: readonly AttachPermission[]): string {
  const list = permissions.map((permission) => `'${permission}'`).join(', ');
  return `attachCluster() leaves the cluster as it is; to let this happen to it, say attachCluster(seeds, { allow: [${list}] })`;
}
