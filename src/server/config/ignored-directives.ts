// Directives that came after the built-in releases. A node starts with them and ignores them, so that a file for a
// later release works. CONFIG GET and SET do not know them, because replies stay those of the imitated release.
import type { RedisVersion } from '../releases/releases.js';
import { type ReleasePredicate, since } from '../releases/since.js';

/** From the release notes and the documentation of Redis 8.10 and 8.12. */
const OF_REDIS = [
  // 8.10
  'backup-sealed-ttl',
  'backupdirname',
  'hash-max-template-entries',
  'hash-min-template-entries',
  'hash-rdb-load-max-template-entries',
  'hash-rdb-load-min-template-entries',
  'hash-rdb-load-template-disassembly-threshold',
  'preload-file',
  'search-_max-foreground-timeout-limit',
  'tls-expected-peer-name',
  // 8.12
  'bitmap-default-roaring',
  'json-auto-create-deep-paths',
  'json-legacy-rdb-depth-limit',
  'stream-stats',
  'tls-groups',
];

/** From the announcement and the documentation of Valkey 9.2. */
const OF_VALKEY = [
  'cluster-replica-priority',
  'forkless-infrastructure-enabled',
  'forkless-policy',
  'hotkeys-sampling-percentage',
  'hotkeys-top-k',
  'hotkeys-window-seconds',
  'maxclients-reserved',
  'maxmemory-scripts',
  'priority-preemptive-poll-interval-us',
  'priority-subnets',
  'repl-compression',
  'repl-throttling-enabled',
  'tls-alt-cert-file',
  'tls-alt-key-file',
  'tls-alt-key-file-pass',
];

/** Each directive, with the built-in releases that ignore it. All of them take one argument. */
export const IGNORED_NEWER_DIRECTIVES: ReadonlyMap<string, ReleasePredicate> = new Map([
  // Redis 8.12 needs this one for a cluster without TLS, and patches of 8.2 to 8.10 know it too.
  ['cluster-bus-port-protected-mode', since({ redis: '8.2' })],
  ...OF_REDIS.map((name) => [name, since({ redis: '8.8' })] as const),
  ...OF_VALKEY.map((name) => [name, since({ valkey: '9.1' })] as const),
]);

/** @param name in lower case. */
export function isIgnoredNewerDirective(name: string, version: RedisVersion): boolean {
  return IGNORED_NEWER_DIRECTIVES.get(name)?.(version) === true;
}
