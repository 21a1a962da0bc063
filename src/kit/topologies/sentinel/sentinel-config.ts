/** The sentinel.conf with which a Sentinel of a group starts, until it has rewritten it. */
import type { ConfigValue } from '../../../server/config/config.js';
import { configuredDirective } from '../../backends/backend.js';

type Directives = Readonly<Record<string, ConfigValue>>;

export interface GroupSettings {
  readonly name: string;
  /** The initial number of replicas. */
  readonly replicas: number;
  readonly sentinels: number;
  readonly quorum: number;
  readonly downAfterMs: number;
  readonly failoverTimeoutMs: number;
  /**
   * The port of the first Sentinel. If null, the ports follow those of the data nodes, or are any free ones.
   */
  readonly sentinelPort: number | null;
  /** The domain of the members' hostnames; null if they have none. */
  readonly domain: string | null;
  /** The directives of the data nodes. */
  readonly config: Directives;
  readonly sentinelConfig: Directives;
}

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
}

/** The values that differ between the sentinel.conf files of a group. */
interface Knowledge {
  readonly id: string;
  readonly hostname: string | null;
  readonly primary: HostAndPort;
  readonly replicas: readonly HostAndPort[];
  readonly sentinels: readonly (HostAndPort & { readonly id: string })[];
}

/**
 * The arguments of a Sentinel's `sentinel` directives. Those of the user come last, and so take precedence.
 */
export function sentinelConfigLines(shape: GroupSettings, known: Knowledge): string[] {
  const { name, quorum, downAfterMs, failoverTimeoutMs, config } = shape;
  const { id, hostname, primary, replicas, sentinels } = known;
  return [
    `myid ${id}`,
    ...(hostname === null
      ? []
      : ['resolve-hostnames yes', 'announce-hostnames yes', `announce-ip ${hostname}`]),
    `monitor ${name} ${primary.host} ${primary.port} ${quorum}`,
    `down-after-milliseconds ${name} ${downAfterMs}`,
    `failover-timeout ${name} ${failoverTimeoutMs}`,
    ...loginLines(name, config),
    ...replicas.map(({ host, port }) => `known-replica ${name} ${host} ${port}`),
    ...sentinels.map((other) => `known-sentinel ${name} ${other.host} ${other.port} ${other.id}`),
    ...linesOfUser(shape),
  ];
}

/** The value that the user gave a global `sentinel` directive; undefined if none. */
export function sentinelSetting(shape: GroupSettings, setting: string): string | undefined {
  const lines = linesOfUser(shape).map((line) => line.trim().split(/\s+/));
  return lines.findLast(([name]) => name?.toLowerCase() === setting)?.[1]?.replace(/^(["'])(.*)\1$/, '$2');
}

function linesOfUser({ sentinelConfig }: GroupSettings): string[] {
  return [sentinelConfig['sentinel'] ?? []].flat().map(String);
}

/** Sentinels log in as the default user if it has `requirepass`, and otherwise as the replicas do. */
function loginLines(name: string, config: Directives): string[] {
  const line = (option: string, from: string): string[] => {
    const value = configuredDirective(config, from);
    return value === '' ? [] : [`${option} ${name} ${quoted(value)}`];
  };
  return configuredDirective(config, 'requirepass') === ''
    ? [...line('auth-user', 'masteruser'), ...line('auth-pass', 'masterauth')]
    : line('auth-pass', 'requirepass');
}

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`;
}
