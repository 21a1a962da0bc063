/** From the options of startSentinel() to a group that is ready. */
import { checkFields } from '../../api/check-value.js';
import { integer, optional } from '../../api/schema.js';
import { sentinelOptions } from '../../api/start-options.js';
import { invalid } from '../../base/arguments.js';
import { type Duration, toMilliseconds } from '../../base/duration.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { GroupShape } from '../topologies/sentinel/sentinel-config.js';
import { SentinelGroup } from '../topologies/sentinel/sentinel-group.js';
import { type ClusterOptions, checkStartOptions, resolveClusterOptions } from './cluster-options.js';
import { launch, randomSeed, SERVICES } from './launch.js';

const SHARED_OPTIONS = [
  'host',
  'clock',
  'startTime',
  'seed',
  'tls',
  'engine',
  'version',
  'modules',
  'files',
  'hazards',
  'onLog',
  'report',
] as const;
/** Every Sentinel has two connections to each of them. */
const MAX_REPLICAS = 100;
/** Those of Redis. Real servers cannot fast-forward, so by default they fail over quickly. */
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
  /** down-after-milliseconds: milliseconds, or a string such as '5s'. Default '30s', as in Redis; '2s' on an engine. */
  readonly downAfter?: Duration;
  /** failover-timeout. Default '3m', as in Redis; '10s' on an engine. */
  readonly failoverTimeout?: Duration;
  /** The port of the first primary. The replicas and then the Sentinels take the ports after it. Default: free ports. */
  readonly port?: number;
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
});

export async function launchSentinel(call: string, options: SentinelOptions): Promise<SentinelGroup> {
  const entries = ownOptions();
  checkStartOptions(call, options, [...Object.keys(entries), 'port', 'config', ...SHARED_OPTIONS]);
  const {
    replicas = 2,
    sentinels = 3,
    quorum = Math.floor(Number(sentinels) / 2) + 1,
    name = 'mymaster',
    downAfter,
    failoverTimeout,
    sentinelConfig = {},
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
  });
  if (quorum > sentinels)
    invalid(call, `quorum must be at most the number of Sentinels (${sentinels}), got ${quorum}`);
  const resolved = resolveClusterOptions({ ...shared, masters: 1, replicas }, randomSeed, call);
  const { engine, port, config } = resolved;
  if (port !== null && port + replicas + sentinels > 65_535)
    invalid(call, `port must be at most ${65_535 - replicas - sentinels}, because the other nodes follow it`);
  if (Object.keys(config).some((directive) => /^(replica|slave)of$/i.test(directive)))
    invalid(call, 'config cannot set replicaof. Use the option replicas.');
  const periodMs = (option: string, given: Duration): number =>
    Math.round(toMilliseconds(given, option)) || invalid(call, `${option} must be at least 1 ms`);
  const defaults = DEFAULT_PERIODS[engine === null ? 'builtIn' : 'engine'];
  const shape: GroupShape = {
    name,
    replicas,
    sentinels,
    quorum,
    downAfterMs: periodMs('downAfter', downAfter ?? defaults.downAfter),
    failoverTimeoutMs: periodMs('failoverTimeout', failoverTimeout ?? defaults.failoverTimeout),
    config,
    sentinelConfig: checkedDirectives(call, sentinelConfig),
  };
  return await launch(
    { ...resolved, given: { ...options } },
    {
      topology: 'sentinel',
      hasSockets: true,
      otherNodes: sentinels,
      form: async (foundation) => {
        const group = new SentinelGroup(foundation, SERVICES, shape);
        await group.parts.topology.form();
        return group;
      },
    },
  );
}

/** The checks of `config` apply to the directives of the Sentinels too. */
function checkedDirectives(
  call: string,
  config: NonNullable<ClusterOptions['config']>,
): GroupShape['config'] {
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
