/** Directives that are validated, returned by CONFIG GET and written by CONFIG REWRITE, and change nothing else. `*` stands for any letters. */
export const IDLE_DIRECTIVES: readonly (readonly [why: string, names: string])[] = [
  ['Strings are compared byte by byte', 'locale-collate'],
  [
    'Expiry, eviction and loading have no time budget',
    'active-expire-effort maxmemory-eviction-tenacity dynamic-hz loading-process-events-interval-bytes',
  ],
  [
    'Node.js manages the memory',
    'activerehashing activedefrag active-defrag-* jemalloc-bg-thread disable-thp replica-lazy-flush hash-seed array-sparse-kmin',
  ],
  [
    'A node has one thread',
    'io-threads* events-per-io-thread min-*-avoid-copy-reply* prefetch-batch-max-size lookahead *cpulist vset-force-single-threaded-execution',
  ],
  [
    'Nodes run inside a Node.js process',
    'set-proc-title proc-title-template oom-score-adj* crash-* watchdog-period enable-debug-assert debug-context ignore-warnings',
  ],
  [
    'Node.js manages sockets and files',
    '*mptcp rdma-* socket-mark-id unixsocketgroup repl-disable-tcp-nodelay max-new-*-per-cycle tls-session-* *-incremental-fsync',
  ],
  [
    'A full sync uses one connection',
    'dual-channel-replication-enabled repl-rdb-channel replica-full-sync-buffer-limit',
  ],
  ['Not implemented', 'cluster-compatibility-sample-ratio key-memory-histograms propagation-error-behavior'],
];
