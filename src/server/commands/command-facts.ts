/** The vocabulary of command declarations: flags, categories, groups and key specs. */
import type { Since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';

/** Flags as COMMAND INFO prints them, plus `protected` (needs enable-debug-command or enable-module-command), which it does not print. */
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

/** A category that a module adds. It is no plain string, so that the compiler still finds misspelled categories. */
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

/** Where a command's keys are (https://redis.io/docs/reference/key-specs/). Positions count from the command name = 0. */
export interface KeySpec {
  readonly flags: readonly KeySpecFlag[];
  readonly beginSearch:
    | { readonly index: number }
    | { readonly keyword: string; readonly startFrom: number }
    | 'unknown';
  /** lastKey is relative to the first key; negative counts from the end of the arguments. limit: see the key specs page. */
  readonly findKeys:
    | { readonly lastKey: number; readonly step: number; readonly limit: number }
    | { readonly keyNumIndex: number; readonly firstKey: number; readonly step: number }
    | 'unknown';
  readonly notes?: string;
}

/** What is known of a command without running it. */
export interface CommandFacts {
  /** Lower case, but for commands of modules; of a subcommand only its own part (`meet`, not `cluster|meet`). */
  readonly name: string;
  /** One sentence in our own words. */
  readonly summary: string;
  /** First release that had it, e.g. `2.6.0`, or `{ redis: '8.4.0', valkey: '9.1.0' }`; a node without it does not know the command. */
  readonly since: Since;
  /** The release that COMMAND DOCS names, if an earlier one has the command too. */
  readonly documentedSince?: Since;
  /** First release that no longer has it. */
  readonly until?: Since;
  readonly group: CommandGroup;
  readonly complexity?: string;
  /** Exact number of arguments with the name, or minus the minimum. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  /** Categories that the flags do not imply (keyspace, hash, connection...). */
  readonly aclCategories?: readonly AclCategory[];
  readonly keySpecs?: readonly KeySpec[];
  /** Hints for clients (https://redis.io/topics/command-tips). */
  readonly tips?: readonly string[];
  /** Meant for the system and its developers (COMMAND DOCS: doc_flags syscmd). */
  readonly isSystemCommand?: true;
  /** COMMAND DOCS has only its group and its module. */
  readonly isUndocumented?: true;
  /** Undefined in a variant: not deprecated there. */
  readonly deprecated?: { readonly since: Since; readonly replacedBy: string } | undefined;
  /** [release, what changed], in our own words. */
  readonly history?: readonly (readonly [Since, string])[];
  /** Positions of the keys where key specs cannot tell them (SORT ... STORE, MIGRATE ... KEYS). */
  readonly keyPositions?: (argv: readonly ByteString[]) => readonly number[];
  /** The positions are channels, hashed like keys for routing (SSUBSCRIBE, SPUBLISH). */
  readonly channelPositions?: (argv: readonly ByteString[]) => readonly number[];
}
