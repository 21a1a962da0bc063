/** The options of startCluster() and attachCluster(). The flags of `start` derive from them. Rules that involve several options are in start/. */

import * as v from 'valibot';
import { SLOT_COUNT } from '../../fixtures/key-slot.js';
import { MODULE_NAMES } from '../server/modules/index.js';
import { DEFAULT_VERSION } from '../server/releases/releases.js';
import { PERMISSIONS } from './capabilities.js';
import { addressSchema } from './methods/clients.js';
import { hostnameSchema } from './methods/hostnames.js';
import {
  callback,
  duration,
  flag,
  flagOrLatest,
  integer,
  list,
  nonEmpty,
  nullish,
  oneOf,
  optional,
  pair,
  text,
  timeOrIsoText,
  version,
  withMetadata,
} from './schema.js';

export const MAX_NODES = 2000;
/** Of a Sentinel group. Every Sentinel has two connections to each replica, and one to every other Sentinel. */
export const MAX_REPLICAS = 100;
export const MAX_SENTINELS = 50;

const name = (expects: string) => withMetadata(v.pipe(v.string(), v.minLength(1)), { expects });

const dictionary = (example: string) =>
  withMetadata(
    v.custom((value) => typeof value === 'object' && value !== null && !Array.isArray(value)),
    { expects: `an object such as ${example}`, isSecret: true },
  );

const engine = () =>
  withMetadata(
    v.union([
      text(),
      v.strictObject({ command: nonEmpty(text()), env: optional(dictionary("{ TZ: 'UTC' }")) }),
      v.pipe(
        v.strictObject({ image: text() }),
        v.check(({ image }) => image !== ''),
      ),
    ]),
    {
      expects:
        "the name or the path of a server, such as 'valkey-server', { command: ['nice', 'redis-server'] } or { image: 'valkey/valkey:9.1' }",
    },
  );

function layout() {
  const range = withMetadata(pair(integer(0, SLOT_COUNT - 1)), {
    expects: 'a range of slots, such as [0, 5460]',
  });
  const shard = v.strictObject({
    slots: nullish(
      withMetadata(list(range), { expects: 'an array of ranges, such as [[0, 99], [200, 200]]' }),
    ),
    replicas: nullish(integer(0, MAX_NODES)),
  });
  return withMetadata(v.union([nonEmpty(shard), text()]), {
    expects:
      'an array with an entry for each master, such as [{ replicas: 2 }, { replicas: 1 }], or the text of CLUSTER NODES as a string',
  });
}

export const startOptions = () => ({
  masters: nullish(integer(1, MAX_NODES), 'Number of masters. Default 3.'),
  replicas: nullish(integer(0, MAX_NODES), 'Replicas per master. Default 1.'),
  layout: nullish(layout(), 'Copy the shards in this file: CLUSTER NODES, a nodes.conf, or a JSON array.'),
  host: nullish(
    withMetadata(text(), { expects: "an IP address of this machine, such as '127.0.0.1'" }),
    'Address to listen on. Default 127.0.0.1.',
  ),
  port: optional(integer(1, 65_535), 'Port of the first node; the others follow. Default: free ports.'),
  nodeTimeout: optional(duration(), 'cluster-node-timeout, such as 5s. Default 15s.'),
  clock: nullish(
    oneOf('flowing', 'manual', 'follow', 'skipping'),
    'How virtual time moves. Default flowing.',
  ),
  startTime: optional(timeOrIsoText(), 'Virtual time at the start: Unix milliseconds or an ISO date.'),
  seed: nullish(integer(0), 'Seed of all randomness.'),
  strict: nullish(
    flagOrLatest(),
    'Vary the order of unordered replies, the pages of scans and the delay of expired events with the seed. Default true.',
  ),
  bus: nullish(oneOf('memory', 'tcp'), 'Transport of the cluster bus. Default memory.'),
  formed: nullish(flag(), 'Start the nodes without knowing each other. The default is --formed.'),
  password: nullish(
    withMetadata(text(), { isSecret: true }),
    'Require this password: sets requirepass and masterauth.',
  ),
  tls: nullish(flag(), 'Use TLS, with a generated certificate.'),
  version: nullish(version(), `The release to emulate. Default ${DEFAULT_VERSION}.`),
  modules: nullish(
    withMetadata(v.union([list(oneOf(...MODULE_NAMES)), flag()]), {
      expects: `true, false or a list of ${MODULE_NAMES.map((each) => `'${each}'`).join(' and ')}`,
    }),
    `Load modules of Redis 8: all, or some of ${MODULE_NAMES.join(', ')}, separated by commas.`,
  ),
  zones: optional(list(name("a name such as 'eu-1a'")), 'Availability zones (Valkey), separated by commas.'),
  engine: nullish(engine(), 'Run real servers: a program such as redis-server, or JSON.'),
  config: optional(
    dictionary("{ appendonly: 'yes' }"),
    'A redis.conf directive for all nodes, as name=value. Repeatable.',
  ),
  files: optional(
    dictionary("{ 'users.acl': '...' }"),
    "A file to copy to each node's disk, as path or name=path. Repeatable.",
  ),
  mapAddresses: nullish(
    v.union([list(addressSchema()), callback()]),
    'Addresses to report to clients, separated by commas.',
  ),
  hazards: nullish(flag(), 'Record what clients do that breaks on a cluster, and print it at the end.'),
  onLog: nullish(callback()),
  report: nullish(name("the name of a folder, such as 'reports'"), 'Folder for HTML failure reports.'),
});

/** These too are options of startCluster(). They need the test's own clients in virtual time, so no command, exploration or simulation takes them. */
export const virtualTimeStartOptions = () => ({ ownAddresses: nullish(flag()) });

/** The options that only startSentinel() has. */
export const sentinelOptions = () => ({
  sentinels: optional(integer(1, MAX_SENTINELS), 'With --sentinel: the number of Sentinels. Default 3.'),
  quorum: optional(
    integer(1, MAX_SENTINELS),
    'With --sentinel: how many must agree that the primary is down. Default: a majority.',
  ),
  name: optional(
    withMetadata(v.pipe(v.string(), v.regex(/^[\w.:-]+$/)), {
      expects: 'a name of letters, digits and . : _ -',
    }),
    'With --sentinel: the name of the primary. Default mymaster.',
  ),
  downAfter: optional(
    duration(),
    'With --sentinel: down-after-milliseconds, such as 5s. Default 30s, or 2s on an engine.',
  ),
  failoverTimeout: optional(
    duration(),
    'With --sentinel: failover-timeout. Default 3m, or 10s on an engine.',
  ),
  sentinelConfig: optional(
    dictionary("{ requirepass: 'secret' }"),
    'With --sentinel: a sentinel.conf directive for all Sentinels, as name=value. Repeatable.',
  ),
});

/** Those that explore() does not take, because it chooses the addresses itself. */
export const sentinelAddressOptions = () => ({
  sentinelPort: optional(
    integer(1, 65_535),
    'With --sentinel: port of the first Sentinel; the others follow. Default: after the data nodes.',
  ),
  domain: optional(
    hostnameSchema(200),
    'With --sentinel: the members announce the hostnames redis-N.<domain> and sentinel-N.<domain>.',
  ),
});

export function attachOptions() {
  const { host, onLog, hazards, strict } = startOptions();
  const secret = nullish(withMetadata(text(), { isSecret: true }));
  return {
    username: secret,
    password: secret,
    tls: optional(v.union([dictionary('{ ca }'), flag()])),
    natMap: optional(v.union([dictionary("{ '10.0.0.1:6379': { host, port } }"), callback()])),
    allow: optional(list(oneOf(...PERMISSIONS))),
    host,
    onLog,
    hazards,
    strict,
  };
}

/** The defaults of startSentinel() that decide its addresses. */
export const DEFAULT_GROUP = { name: 'mymaster', replicas: 2, sentinels: 3 } as const;
