// Directives of listeners, client connections and TLS.
import { inRedis, inValkey, type Since, since } from '../../releases/since.js';
import { directiveTable, withReleaseVariants } from '../directive.js';
import { bindAddresses, outputBufferLimits } from '../list-directives.js';
import {
  INT_MAX,
  integerDirective,
  LONG_MAX,
  memoryDirective,
  memoryOrPercent,
  octalDirective,
  UINT_MAX,
} from '../number-directives.js';
import { enumDirective, stringDirective, yesNo } from '../scalar-directives.js';

const passphrase = withReleaseVariants(stringDirective(''), [
  since({ redis: '7.4', valkey: '8.0' }),
  stringDirective('', { sensitive: true }),
]);

const KB = 1024;
const MB = 1024 * KB;
const PORT_MAX = 65535;

/** The first feature releases of Redis and Valkey after the fork. */
const PARTED: Since = { redis: '7.4', valkey: '8.0' };

export const NETWORK_DIRECTIVES = directiveTable({
  bind: bindAddresses(['*', '-::*']),
  'bind-source-addr': stringDirective('', { since: '7.0' }),
  port: integerDirective(6379, 0, PORT_MAX),
  'tcp-backlog': integerDirective(511, 0, INT_MAX, { immutable: true }),
  'tcp-keepalive': integerDirective(300, 0, INT_MAX),
  'socket-mark-id': integerDirective(0, 0, UINT_MAX, { immutable: true, unsigned: true, since: '7.0' }),
  unixsocket: stringDirective('', { immutable: true }),
  unixsocketgroup: stringDirective('', { immutable: true, since: { valkey: '8.0' } }),
  unixsocketperm: octalDirective(0, 0, 0o777, { immutable: true }),
  'protected-mode': yesNo(true),
  maxclients: integerDirective(10000, 1, UINT_MAX, { unsigned: true }),
  timeout: integerDirective(0, 0, INT_MAX),
  'proto-max-bulk-len': memoryDirective(512 * MB, MB, LONG_MAX),
  'client-query-buffer-limit': memoryDirective(1024 * MB, MB, LONG_MAX, { unsigned: true }),
  'client-output-buffer-limit': outputBufferLimits({
    normal: { hard: 0, soft: 0, softSeconds: 0 },
    replica: { hard: 256 * MB, soft: 64 * MB, softSeconds: 60 },
    pubsub: { hard: 32 * MB, soft: 8 * MB, softSeconds: 60 },
  }),
  'maxmemory-clients': memoryOrPercent(0, 100, LONG_MAX, { since: '7.0' }),
  'tracking-table-max-keys': integerDirective(1000000, 0, LONG_MAX, { unsigned: true }),
  'max-new-connections-per-cycle': integerDirective(10, 1, 1000, { unsigned: true, since: PARTED }),
  'max-new-tls-connections-per-cycle': integerDirective(1, 1, 1000, { unsigned: true, since: PARTED }),
  'io-threads': withReleaseVariants(
    integerDirective(1, 1, 128, { immutable: true }),
    [since({ valkey: '9.0' }), integerDirective(1, 1, 256)],
    [inValkey, integerDirective(1, 1, 256, { immutable: true })],
  ),
  'io-threads-do-reads': withReleaseVariants(yesNo(false, { immutable: true, until: { redis: '8.0' } }), [
    inValkey,
    yesNo(true, { immutable: true, until: { valkey: '8.1' } }),
  ]),
  'prefetch-batch-max-size': withReleaseVariants(integerDirective(16, 0, 128, { since: { valkey: '8.0' } }), [
    inRedis,
    integerDirective(16, 0, 128, { hidden: true, since: { redis: '8.2' } }),
  ]),
  'events-per-io-thread': integerDirective(2, 0, INT_MAX, {
    hidden: since({ valkey: '8.1' }),
    since: { valkey: '8.0' },
    until: { valkey: '9.1' },
  }),
  'io-threads-always-active': yesNo(false, { hidden: true, since: { valkey: '9.1' } }),
  'min-io-threads-avoid-copy-reply': integerDirective(7, 0, INT_MAX, {
    hidden: true,
    since: { valkey: '9.0' },
  }),
  'min-string-size-avoid-copy-reply': integerDirective(16_384, 0, INT_MAX, {
    hidden: true,
    since: { valkey: '9.0' },
  }),
  'min-string-size-avoid-copy-reply-threaded': integerDirective(65_536, 0, INT_MAX, {
    hidden: true,
    since: { valkey: '9.0' },
  }),
  lookahead: integerDirective(16, 1, INT_MAX, { since: { redis: '8.4' } }),
  'gopher-enabled': yesNo(false, { until: '7.0' }),
  mptcp: yesNo(false, { immutable: true, since: { valkey: '9.0' } }),
  'rdma-bind': stringDirective('', { since: { valkey: '8.1' }, validate: () => 'No RDMA building support.' }),
  'rdma-port': integerDirective(0, 0, PORT_MAX, { since: { valkey: '8.1' } }),
  'rdma-rx-size': integerDirective(MB, 64 * KB, 16 * MB, { immutable: true, since: { valkey: '8.1' } }),
  'rdma-completion-vector': integerDirective(-1, -1, 1024, { immutable: true, since: { valkey: '8.1' } }),

  'tls-port': integerDirective(0, 0, PORT_MAX),
  'tls-cluster': yesNo(false),
  'tls-replication': yesNo(false),
  'tls-auth-clients': enumDirective(['no', 'yes', 'optional'], 'yes'),
  'tls-auth-clients-user': enumDirective(['CN', 'URI', 'off'], 'off', {
    since: { redis: '8.6', valkey: '9.0' },
    wordsSince: { URI: { valkey: '9.1' } },
  }),
  'tls-auto-reload-interval': integerDirective(0, 0, INT_MAX, { since: { valkey: '9.1' } }),
  'tls-prefer-server-ciphers': yesNo(false),
  'tls-session-caching': yesNo(true),
  'tls-session-cache-size': integerDirective(20 * KB, 0, INT_MAX),
  'tls-session-cache-timeout': integerDirective(300, 0, INT_MAX),
  'tls-cert-file': stringDirective('', { volatile: true }),
  'tls-key-file': stringDirective('', { volatile: true }),
  'tls-key-file-pass': passphrase,
  'tls-client-cert-file': stringDirective('', { volatile: true }),
  'tls-client-key-file': stringDirective('', { volatile: true }),
  'tls-client-key-file-pass': passphrase,
  'tls-dh-params-file': stringDirective('', { volatile: true }),
  'tls-ca-cert-file': stringDirective('', { volatile: true }),
  'tls-ca-cert-dir': stringDirective('', { volatile: true }),
  'tls-protocols': stringDirective(''),
  'tls-ciphers': stringDirective(''),
  'tls-ciphersuites': stringDirective(''),
});
