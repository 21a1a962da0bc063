/** Directives that are checked, told by CONFIG GET and written by CONFIG REWRITE, and change nothing else. `*` stands for any letters. */
export const IDLE_DIRECTIVES: readonly (readonly [why: string, names: string])[] = [
  ['Strings are compared byte by byte', 'locale-collate'],
  [
    'Expiry, eviction and loading have no budget of time',
    'active-expire-effort maxmemory-eviction-tenacity dynamic-hz loading-process-events-interval-bytes',
  ],
  [
    'Memory is that of Node.js',
    'activerehashing activedefrag active-defrag-* jemalloc-bg-thread disable-thp replica-lazy-flush hash-seed',
  ],
  [
    'A node has one thread',
    'io-threads* events-per-io-thread min-*-avoid-copy-reply* prefetch-batch-max-size lookahead *cpulist vset-force-single-threaded-execution',
  ],
  [
    'The process is that of Node.js',
    'set-proc-title proc-title-template oom-score-adj* crash-* watchdog-period enable-debug-assert debug-context ignore-warnings',
  ],
  [
    'Sockets and files are those of Node.js',
    '*mptcp rdma-* socket-mark-id unixsocketgroup repl-disable-tcp-nodelay max-new-*-per-cycle tls-session-* *-incremental-fsync',
  ],
  [
    'A full sync goes over one connection',
    'dual-channel-replication-enabled repl-rdb-channel replica-full-sync-buffer-limit',
  ],
  ['Not built', 'cluster-compatibility-sample-ratio key-memory-histograms propagation-error-behavior'],
];
