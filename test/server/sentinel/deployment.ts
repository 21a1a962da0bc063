/** A primary, two replicas and their Sentinels on virtual time, without sockets. */
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { sentinelMode } from '../../../src/server/sentinel/index.js';
import { NodeEnvironment, type NodeSettings, type NodeUnderTest } from '../node/world.js';

export interface DeploymentOptions {
  readonly version?: RedisVersion;
  readonly sentinels?: number;
  /** More `sentinel` directives. */
  readonly directives?: readonly string[];
  readonly dataConfig?: NodeSettings['config'];
  readonly sentinelConfig?: NodeSettings['config'];
}

/** The primary has port 7000. The replica on 7002 has the better priority. The Sentinels have discovered everything. */
export function deploy({
  version = '7.2',
  sentinels: count = 3,
  directives = [],
  dataConfig,
  sentinelConfig,
}: DeploymentOptions = {}) {
  const world = new NodeEnvironment();
  const config = { 'repl-diskless-sync-delay': 0, ...dataConfig };
  const primary = world.start({ version, config });
  const startReplica = (priority: number): NodeUnderTest =>
    world.start({
      version,
      config: { ...config, replicaof: ['127.0.0.1', primary.port], 'replica-priority': priority },
    });
  const [other, preferred] = [startReplica(100), startReplica(10)];
  world.pass(2000);
  const sentinel = [
    `monitor mymaster 127.0.0.1 7000 ${Math.floor(count / 2) + 1}`,
    'down-after-milliseconds mymaster 3000',
    ...directives,
  ];
  const sentinels = Array.from({ length: count }, () =>
    world.start({ version, sentinel: sentinelMode, config: { ...sentinelConfig, sentinel } }),
  );
  world.pass(5000);
  return { world, primary, other, preferred, sentinels, first: sentinels[0]! };
}

/** The events that a Sentinel has published, as `channel message`. */
export function eventsOf({ events }: NodeUnderTest): string[] {
  return events.flatMap((event) => (event.kind === 'sentinel' ? [`${event.event} ${event.text}`] : []));
}
