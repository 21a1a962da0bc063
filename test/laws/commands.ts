/** Commands that leave state on a node other than keys, or that carry a secret. */
import { library } from './data.js';

/** This text is used as every kind of secret, so that leaks can be searched for. */
export const MARKER = 'plum-4711';

export const WITH_SECRETS = [
  `AUTH ${MARKER}`,
  `auth nobody ${MARKER}`,
  `AUTH too many ${MARKER}`,
  `HELLO 2 AUTH default ${MARKER}`,
  `ACL SETUSER guest on >${MARKER} ~* +@all`,
  `ACL SETUSER guest <${MARKER}-unknown`,
  `ACL DRYRUN default AUTH ${MARKER}`,
  `CONFIG SET masterauth ${MARKER}`,
  `CONFIG SET maxmemory-samples 7 primaryauth ${MARKER}`,
  `CONFIG SET tls-key-file-pass ${MARKER}`,
  `CONFIG SET tls-client-key-file-pass ${MARKER}`,
  `CONFIG SET requirpas ${MARKER}`,
  'CONFIG GET *auth requirepass',
  // The timeout is not a number, so MIGRATE fails before it connects.
  `MIGRATE 127.0.0.1 0 a 0 never AUTH2 user ${MARKER}`,
].map((line) => line.split(' '));

export const WITH_STATE = [
  ['FUNCTION', 'LOAD', library('one')],
  ['FUNCTION', 'LOAD', library('two')],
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
export const FOR_SENTINELS = [
  'FAILOVER mymaster',
  'FAILOVER mymaster COORDINATED',
  'RESET *',
  'REMOVE mymaster',
  'FLUSHCONFIG',
  'SET mymaster quorum 1',
  'SET mymaster down-after-milliseconds 500',
  `SET mymaster auth-pass ${MARKER}`,
  `SET mymaster parallel-syncs 2 auth-pass ${MARKER}`,
  `CONFIG SET sentinel-pass ${MARKER}`,
  'CONFIG SET announce-hostnames yes',
  'DEBUG info-period 500',
  'SIMULATE-FAILURE crash-after-promotion',
].map((line) => ['SENTINEL', ...line.split(' ')]);
