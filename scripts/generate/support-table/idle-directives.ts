/** Directives that are validated, returned by CONFIG GET and written by CONFIG REWRITE, and change nothing else. `*` stands for any letters. */
export const IDLE_DIRECTIVES: readonly (readonly [why: string, names: string])[] = [
  ['Strings are compared byte by byte', 'locale-collate'],
  [
    'Expiry, eviction and loading have no time budget',
    'active-expire-effort maxmemory-eviction-tenacity loading-process-events-interval-bytes',
  ],
  ['The cron has a fixed period', 'hz dynamic-hz'],
  [
    'Node.js manages the memory',
    'activerehashing activedefrag active-defrag-* jemalloc-bg-thread disable-thp replica-lazy-flush array-sparse-kmin',
  ],
  [
    'A node has one thread',
    'io-threads* events-per-io-thread min-*-avoid-copy-reply* prefetch-batch-max-size lookahead *cpulist vset-force-single-threaded-execution',
  ],
  [
    'Nodes run inside a Node.js process',
    'set-proc-title proc-title-template oom-score-adj* crash-* watchdog-period enable-debug-assert debug-context ignore-warnings supervised',
  ],
  [
    'Node.js manages sockets and files',
    '*mptcp rdma-* socket-mark-id unixsocketgroup repl-disable-tcp-nodelay max-new-*-per-cycle tls-session-* *-incremental-fsync',
  ],
  [
    'A full sync uses one connection',
    'dual-channel-replication-enabled repl-rdb-channel replica-full-sync-buffer-limit',
  ],
  [
    'Not implemented',
    'cluster-compatibility-sample-ratio key-memory-histograms propagation-error-behavior gopher-enabled lua-replicate-commands lazyexpire-nested-arbitrary-keys cluster-slot-migration-sync-buffer-drain-timeout',
  ],
];

/** Directives that `redis-test-cluster server` follows, and the nodes of startCluster() and startServer() do not. */
export const SERVER_COMMAND_DIRECTIVES: typeof IDLE_DIRECTIVES = [
  ['A node is not a process of its own', 'daemonize pidfile'],
  [
    'Log lines of every level go to `onLog`',
    'logfile loglevel log-format log-timestamp-format syslog-* always-show-logo',
  ],
  ['The test kit manages the listeners', 'protected-mode tcp-backlog'],
];
