/** The deployments, clients and faults under which restore.test.ts compares the two paths of restore(). */
import type { RestoreSetup } from './restore-story.js';

const NEWEST = { version: '8.8', modules: true };
const onMaster = (...lines: string[]) => ({ clients: [['master', lines] as const] });
const onReplica = (...lines: string[]) => ({ clients: [['replica', lines] as const] });

export const SETUPS: Record<string, RestoreSetup> = {
  'a cluster with default options': { kind: 'cluster' },
  'a strict cluster with modules': {
    kind: 'cluster',
    from: NEWEST,
    options: { ...NEWEST, strict: 'latest' },
  },
  'a Sentinel group': { kind: 'sentinel' },
  'a server without replicas': { options: { replicas: 0 } },
  'Redis 6.2, from 7.2': { from: { version: '7.2' }, options: { version: '6.2' } },
  'Redis 8.8, from 7.0': { options: { version: '8.8', replicas: 2 } },
  'Valkey with large values': { large: true, options: { version: 'valkey-9.0' } },
  'a server with an AOF': { options: { config: { appendonly: 'yes', appendfsync: 'always' } } },
  'a server with small limits': {
    options: {
      version: 'valkey-8.1',
      config: {
        'hash-max-listpack-entries': 2,
        'zset-max-listpack-entries': 1000,
        'repl-backlog-size': '16kb',
        'commandlog-request-larger-than': 55_000,
        'slowlog-log-slower-than': 0,
        maxmemory: '100mb',
        'maxmemory-policy': 'allkeys-lfu',
      },
    },
  },
  'a replica whose output buffer overflows': {
    options: { config: { 'client-output-buffer-limit': 'replica 58000 0 0' } },
  },
  'clients that watch': {
    clients: [
      ['master', ['WATCH {t}n150', 'MULTI', 'INCR {t}n150'], ['EXEC']],
      ['replica', ['WATCH {t}n150', 'MULTI', 'GET {t}n150'], ['EXEC']],
    ],
  },
  'a master that tracks keys': onMaster('HELLO 3', 'CLIENT TRACKING ON BCAST'),
  'a master with subscribers': onMaster('CONFIG SET notify-keyspace-events KEAn', 'PSUBSCRIBE *'),
  'a master with a monitor': onMaster('MONITOR'),
  'a master with a blocked client': { streams: true, ...onMaster('BLMOVE {t}l150 {t}l200 LEFT LEFT 0') },
  'a replica with a blocked client': { streams: true, ...onReplica('XREAD BLOCK 0 STREAMS {t}events 0') },
  'a replica that tracks keys': { streams: true, ...onReplica('HELLO 3', 'CLIENT TRACKING ON BCAST') },
  'a replica with subscribers': {
    streams: true,
    ...onReplica('CONFIG SET notify-keyspace-events En', 'PSUBSCRIBE *'),
  },
  'a replica that counts hot keys': {
    streams: true,
    options: { version: '8.8' },
    ...onReplica('HOTKEYS START METRICS 1 NET SAMPLE 3'),
  },
  'links with random delays': {
    streams: true,
    kind: 'cluster',
    disturb: (nodes) => nodes.delayMessages({ min: 1, max: 20 }, { scope: 'replication' }),
  },
};
