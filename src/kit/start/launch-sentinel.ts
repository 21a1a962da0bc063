/** From the options of startSentinel() to a group that is ready. */
import { checkFields } from '../../api/check-value.js';
import { unsupportedError } from '../../api/refusals.js';
import { integer, optional } from '../../api/schema.js';
import {
  DEFAULT_GROUP,
  MAX_REPLICAS,
  sentinelAddressOptions,
  sentinelOptions,
} from '../../api/start-options.js';
import { throwInvalidArgument } from '../../base/arguments.js';
import { type Duration, toMilliseconds } from '../../base/duration.js';
import { RedisTestClusterError } from '../../base/error.js';
import { ConfigError } from '../../server/config/config-error.js';
import { invalidConfigError } from '../backends/tls.js';
import { defaultSeed } from '../components/repeat/default-seed.js';
import type { GroupSettings } from '../topologies/sentinel/sentinel-config.js';
import { SentinelGroup } from '../topologies/sentinel/sentinel-group.js';
import {
  type ClusterOptions,
  checkStartOptions,
  resolveClusterOptions,
  SHARED_OPTIONS,
} from './cluster-options.js';
import { DEPLOYMENT_SERVICES, launch } from './launch.js';

/**
 * The default Sentinel timeouts, which for built-in nodes are those of Redis. Real servers cannot
 * fast-forward, so by default they fail over quickly.
 */
const DEFAULT_PERIODS = {
  builtIn: { downAfter: '30s', failoverTimeout: '3m' },
  engine: { downAfter: '2s', failoverTimeout: '10s' },
} as const;

/** The options of startSentinel(). Every field has a default. */
export interface SentinelOptions extends Pick<ClusterOptions, (typeof SHARED_OPTIONS)[number]> {
  /** The number of replicas, at most 100. Default 2. */
  readonly replicas?: number;
  /** The number of Sentinels, at most 50. Default 3. */
  readonly sentinels?: number;
  /** How many Sentinels must agree that the primary is down. Default: a majority. */
  readonly quorum?: number;
  /** The name under which the Sentinels monitor the primary. Default `'mymaster'`. */
  readonly name?: string;
  /**
   * Sentinel's down-after-milliseconds: milliseconds, or a string such as '5s'. Default '30s', as in Redis;
   * '2s' on real servers (the option `engine`).
   */
  readonly downAfter?: Duration;
  /** Sentinel's failover-timeout. Default '3m', as in Redis; '10s' on real servers (the option `engine`). */
  readonly failoverTimeout?: Duration;
  /** The port of the first primary. The replicas and then the Sentinels take the ports after it. Default: free ports. */
  readonly port?: number;
  /** The port of the first Sentinel, such as 26379. The others take the ports after it. Default: see `port`. */
  readonly sentinelPort?: number;
  /**
   * Gives the members the hostnames `redis-0.<domain>`, `sentinel-0.<domain>` and so on, as in a Kubernetes
   * StatefulSet. The members announce these names, and the Sentinels have `resolve-hostnames` and
   * `announce-hostnames`. Clients can resolve the names in virtual time; otherwise they need `group.natMap`.
   * Not available on real servers (the option `engine`).
   * @example
   * await startSentinel({ domain: 'redis.test' });
   */
  readonly domain?: string;
  /** Addresses that the Sentinels report to clients, as behind a NAT: see `group.mapAddresses()` and `group.natMap`. */
  readonly mapAddresses?: NonNullable<ClusterOptions['mapAddresses']>;
  /** redis.conf directives for the data nodes. The Sentinels log in with its `requirepass`, or else `masteruser` and `masterauth`. */
  readonly config?: NonNullable<ClusterOptions['config']>;
  /**
   * sentinel.conf directives for the Sentinels.
   * @example
   * await startSentinel({ sentinelConfig: { requirepass: 'secret', sentinel: ['parallel-syncs mymaster 2'] } });
   */
  readonly sentinelConfig?: NonNullable<ClusterOptions['config']>;
}

const ownOptions = () => ({
  replicas: optional(integer(0, MAX_REPLICAS)),
  ...sentinelOptions(),
  ...sentinelAddressOptions(),
});

/** Checks the options and starts a Sentinel group. `file` is the calling test file, for the default seed. */
export async function launchSentinel(
  call: string,
  options: SentinelOptions,
  file: string,
): Promise<SentinelGroup> {
  const entries = ownOptions();
  checkStartOptions(call, options, [
    ...Object.keys(entries),
    'port',
    'config',
    'mapAddresses',
    ...SHARED_OPTIONS,
  ]);
  const {
    replicas = DEFAULT_GROUP.replicas,
    sentinels = DEFAULT_GROUP.sentinels,
    quorum = Math.floor(Number(sentinels) / 2) + 1,
    name = DEFAULT_GROUP.name,
    downAfter,
    failoverTimeout,
    sentinelConfig = {},
    sentinelPort,
    domain,
    ...shared
  } = options;
  checkFields(call, entries, {
    replicas,
    sentinels,
    quorum,
    name,
    downAfter,
    failoverTimeout,
    sentinelConfig,
    sentinelPort,
    domain,
  });
  if (quorum > sentinels)
    throwInvalidArgument(
      call,
      `quorum must be at most the number of Sentinels (${sentinels}), got ${quorum}`,
    );
  const resolved = resolveClusterOptions({ ...shared, masters: 1, replicas }, () => defaultSeed(file), call);
  const { engine, port, config } = resolved;
  checkPorts(call, { port, sentinelPort, replicas, sentinels });
  if (domain !== undefined && engine !== null)
    throw unsupportedError(
      `${call} with domain`,
      "They would ask the real DNS. Start with engine: 'built-in'.",
    );
  if (Object.keys(config).some((directive) => /^(replica|slave)of$/i.test(directive)))
    throwInvalidArgument(call, 'config cannot set replicaof. Use the option replicas.');
  const periodMs = (option: string, given: Duration): number =>
    Math.round(toMilliseconds(given, option)) ||
    throwInvalidArgument(call, `${option} must be at least 1 ms`);
  const defaults = DEFAULT_PERIODS[engine === null ? 'builtIn' : 'engine'];
  const shape: GroupSettings = {
    name,
    replicas,
    sentinels,
    quorum,
    downAfterMs: periodMs('downAfter', downAfter ?? defaults.downAfter),
    failoverTimeoutMs: periodMs('failoverTimeout', failoverTimeout ?? defaults.failoverTimeout),
    sentinelPort: sentinelPort ?? null,
    domain: domain?.toLowerCase().replace(/\.$/, '') ?? null,
    config,
    sentinelConfig: checkedDirectives(call, sentinelConfig),
  };
  return await launch(
    { ...resolved, given: { ...options } },
    {
      topology: 'sentinel',
      hasSockets: true,
      otherNodes: sentinels,
      form: async (startContext) => {
        const group = new SentinelGroup(startContext, DEPLOYMENT_SERVICES, shape);
        await group.kit.topology.form().catch((error: unknown) => {
          // The data nodes start first, so if they all run, the error is in the Sentinels' configuration.
          const isOfSentinel =
            error instanceof ConfigError && group.nodes.every(({ isRunning }) => isRunning);
          throw isOfSentinel ? sentinelConfigProblem(error) : error;
        });
        if (resolved.mapAddresses !== null) group.kit.addresses.map(resolved.mapAddresses);
        return group;
      },
    },
  );
}

function sentinelConfigProblem(cause: ConfigError): RedisTestClusterError {
  const error = invalidConfigError(cause, 'sentinelConfig');
  if (cause.message.startsWith('Bad directive'))
    error.message += `\nDirectives that begin with "sentinel" go into a list: sentinelConfig: { sentinel: ['parallel-syncs mymaster 2'] }`;
  return error;
}

function checkPorts(
  call: string,
  given: { port: number | null; sentinelPort: number | undefined; replicas: number; sentinels: number },
): void {
  const { port, sentinelPort, replicas, sentinels } = given;
  const following = replicas + (sentinelPort === undefined ? sentinels : 0);
  if (port !== null && port + following > 65_535)
    throwInvalidArgument(
      call,
      `port must be at most ${65_535 - following}, because the other nodes follow it`,
    );
  if (sentinelPort === undefined) return;
  if (sentinelPort + sentinels > 65_536)
    throwInvalidArgument(
      call,
      `sentinelPort must be at most ${65_536 - sentinels}, because the other Sentinels follow it`,
    );
  if (port !== null && sentinelPort <= port + replicas && port < sentinelPort + sentinels)
    throwInvalidArgument(
      call,
      `the Sentinels (${sentinelPort} to ${sentinelPort + sentinels - 1}) and the data nodes (${port} to ${port + replicas}) need different ports`,
    );
}

/** The checks of `config` apply to the directives of the Sentinels too. */
function checkedDirectives(
  call: string,
  config: NonNullable<ClusterOptions['config']>,
): GroupSettings['config'] {
  if (Object.keys(config).length === 0) return {};
  try {
    return resolveClusterOptions({ masters: 1, replicas: 0, engine: 'built-in', config }, () => 0, call)
      .config;
  } catch (error) {
    if (error instanceof RedisTestClusterError)
      error.message = error.message.replace(/\bconfig\b/, 'sentinelConfig');
    throw error;
  }
}
