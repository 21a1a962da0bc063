/** The vocabulary of command declarations: flags, categories, groups and key specs. */
import type { Since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';

/** Command flags. COMMAND INFO omits some, such as `protected`, which needs enable-debug-command or enable-module-command. */
export type CommandFlag =
  | 'write'
  | 'readonly'
  | 'denyoom'
  | 'admin'
  | 'pubsub'
  | 'noscript'
  | 'blocking'
  | 'loading'
  | 'stale'
  | 'skip_monitor'
  | 'skip_slowlog'
  | 'asking'
  | 'fast'
  | 'no_auth'
  | 'may_replicate'
  | 'sentinel'
  | 'only_sentinel'
  | 'no_mandatory_keys'
  | 'no_async_loading'
  | 'no_multi'
  | 'movablekeys'
  | 'allow_busy'
  | 'module'
  | 'protected';

export type AclCategory =
  | 'keyspace'
  | 'read'
  | 'write'
  | 'set'
  | 'sortedset'
  | 'list'
  | 'hash'
  | 'string'
  | 'array'
  | 'bitmap'
  | 'hyperloglog'
  | 'geo'
  | 'stream'
  | 'pubsub'
  | 'admin'
  | 'fast'
  | 'slow'
  | 'blocking'
  | 'dangerous'
  | 'connection'
  | 'transaction'
  | 'scripting'
  | ModuleCategory;

/** An ACL category that a module adds. The type is branded, so that the compiler still finds misspelled categories. */
export type ModuleCategory = string & { readonly isOfModule: true };

/** Groups as COMMAND DOCS names them. */
export type CommandGroup =
  | 'generic'
  | 'string'
  | 'list'
  | 'set'
  | 'sorted-set'
  | 'hash'
  | 'pubsub'
  | 'transactions'
  | 'connection'
  | 'server'
  | 'scripting'
  | 'hyperloglog'
  | 'cluster'
  | 'sentinel'
  | 'geo'
  | 'stream'
  | 'array'
  | 'bitmap'
  | 'module';

export type KeySpecFlag =
  | 'RO'
  | 'RW'
  | 'OW'
  | 'RM'
  | 'access'
  | 'update'
  | 'insert'
  | 'delete'
  | 'not_key'
  | 'incomplete'
  | 'variable_flags';

/** Where a command's keys are (https://redis.io/docs/reference/key-specs/). The command name is at position 0. */
export interface KeySpec {
  readonly flags: readonly KeySpecFlag[];
  readonly beginSearch:
    | { readonly index: number }
    | { readonly keyword: string; readonly startFrom: number }
    | 'unknown';
  /**
   * `lastKey` is relative to the first key, or to the end if negative. A non-zero `limit` of n searches only 1/n of the
   * remaining arguments.
   */
  readonly findKeys:
    | { readonly lastKey: number; readonly step: number; readonly limit: number }
    | { readonly keyNumIndex: number; readonly firstKey: number; readonly step: number }
    | 'unknown';
  readonly notes?: string;
}

/** What is known of a command without running it. */
export interface CommandMetadata {
  /** In lower case, except for module commands. A subcommand has only its own name (`meet`, not `cluster|meet`). */
  readonly name: string;
  /** The summary for COMMAND DOCS: one sentence in our own words. */
  readonly summary: string;
  /**
   * The first release with the command, e.g. `2.6.0` or `{ redis: '8.4.0', valkey: '9.1.0' }`. A node of an earlier release, or
   * of a family that is not named, does not know it.
   */
  readonly since: Since;
  /** The `since` that COMMAND DOCS reports, if it is later than the real first release. */
  readonly documentedSince?: Since;
  /** The release that removed the command. */
  readonly until?: Since;
  readonly group: CommandGroup;
  readonly complexity?: string;
  /** The number of arguments, including the name; -n means at least n. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  /** Categories that the flags do not imply (keyspace, hash, connection...). */
  readonly aclCategories?: readonly AclCategory[];
  readonly keySpecs?: readonly KeySpec[];
  /** Hints for clients (https://redis.io/topics/command-tips). */
  readonly tips?: readonly string[];
  /** An internal command, which COMMAND DOCS flags as `syscmd`. */
  readonly isSystemCommand?: true;
  /** COMMAND DOCS shows only the command's group and module. */
  readonly isUndocumented?: true;
  /** A variant sets this to undefined for releases that do not deprecate the command. */
  readonly deprecated?: { readonly since: Since; readonly replacedBy: string } | undefined;
  /** The history for COMMAND DOCS: pairs of release and change, in our own words. */
  readonly history?: readonly (readonly [Since, string])[];
  /**
   * Finds the keys for routing instead of the key specs, as when those cannot describe them (SORT ... STORE, MIGRATE ...
   * KEYS).
   */
  readonly keyPositions?: (argv: readonly ByteString[]) => readonly number[];
  /** Positions of shard channels, which are routed like keys (SSUBSCRIBE, SPUBLISH). */
  readonly channelPositions?: (argv: readonly ByteString[]) => readonly number[];
}
