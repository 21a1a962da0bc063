/** Commands that leave state on a node other than keys, or that carry a secret. */
import { functionLibrary } from './data.js';

/** This text is used as every kind of secret, so that leaks can be searched for. */
export const PLANTED_SECRET = 'plum-4711';

export const COMMANDS_WITH_SECRETS = [
  `AUTH ${PLANTED_SECRET}`,
  `auth nobody ${PLANTED_SECRET}`,
  `AUTH too many ${PLANTED_SECRET}`,
  `HELLO 2 AUTH default ${PLANTED_SECRET}`,
  `ACL SETUSER guest on >${PLANTED_SECRET} ~* +@all`,
  `ACL SETUSER guest <${PLANTED_SECRET}-unknown`,
  `ACL DRYRUN default AUTH ${PLANTED_SECRET}`,
  `CONFIG SET masterauth ${PLANTED_SECRET}`,
  `CONFIG SET maxmemory-samples 7 primaryauth ${PLANTED_SECRET}`,
  `CONFIG SET tls-key-file-pass ${PLANTED_SECRET}`,
  `CONFIG SET tls-client-key-file-pass ${PLANTED_SECRET}`,
  `CONFIG SET requirpas ${PLANTED_SECRET}`,
  'CONFIG GET *auth requirepass',
  // The timeout is not a number, so MIGRATE fails before it connects.
  `MIGRATE 127.0.0.1 0 a 0 never AUTH2 user ${PLANTED_SECRET}`,
].map((line) => line.split(' '));

export const COMMANDS_WITH_STATE = [
  ['FUNCTION', 'LOAD', functionLibrary('one')],
  ['FUNCTION', 'LOAD', functionLibrary('two')],
  ['SCRIPT', 'LOAD', 'return 1'],
  ['EVAL', "redis.log(redis.LOG_WARNING, 'line\\nforged')", '0'],
  ...[
    'HOTKEYS START METRICS 1 NET',
    'CONFIG SET slowlog-log-slower-than 0',
    'CONFIG SET commandlog-request-larger-than 1',
    'CONFIG SET notify-keyspace-events KEA',
    'CONFIG SET maxmemory 1',
    'CONFIG SET min-replicas-to-write 3',
    'CONFIG SET appendonly yes',
    'CONFIG SET hash-max-listpack-entries 1',
    'CONFIG REWRITE',
    'CONFIG RESETSTAT',
    'CLIENT PAUSE 3000 WRITE',
    'CLIENT PAUSE 3000',
    'CLIENT KILL TYPE replica',
    'CLIENT TRACKING ON',
    'CLUSTER BUMPEPOCH',
    'CLUSTER RESET HARD',
    'DEBUG SET-ACTIVE-EXPIRE 0',
    'DEBUG SLEEP 2',
    'DEBUG CHANGE-REPL-ID',
    'BGSAVE',
    'SHUTDOWN NOSAVE NOW',
    'PUBLISH news hello',
    'SUBSCRIBE news',
    'BLPOP {a}queue 0',
    'WAIT 5 0',
    'MULTI',
    'WATCH {a}string',
    'GET {a}missing',
    'NONSENSE',
  ].map((line) => line.split(' ')),
];

/** Commands for the Sentinels. None of them names an address. */
export const SENTINEL_COMMANDS = [
  'FAILOVER mymaster',
  'FAILOVER mymaster COORDINATED',
  'RESET *',
  'REMOVE mymaster',
  'FLUSHCONFIG',
  'SET mymaster quorum 1',
  'SET mymaster down-after-milliseconds 500',
  `SET mymaster auth-pass ${PLANTED_SECRET}`,
  `SET mymaster parallel-syncs 2 auth-pass ${PLANTED_SECRET}`,
  `CONFIG SET sentinel-pass ${PLANTED_SECRET}`,
  'CONFIG SET announce-hostnames yes',
  'DEBUG info-period 500',
  'SIMULATE-FAILURE crash-after-promotion',
].map((line) => ['SENTINEL', ...line.split(' ')]);
