/** A Sentinel's state as `sentinel` directives; directives.ts reads them. */
import { quoteArgument } from '../config/quote-argument.js';
import type { RedisVersion } from '../releases/releases.js';
import { inValkey } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import type { MonitoredPrimary } from './instances.js';
import type { Periods, SentinelSettings } from './settings.js';

interface SavedState {
  readonly node: { readonly version: RedisVersion };
  readonly myId: string;
  readonly currentEpoch: number;
  readonly settings: SentinelSettings;
  readonly periods: Periods;
  readonly primaries: ReadonlyMap<ByteString, MonitoredPrimary>;
}

type Words = readonly (string | number)[];

export function stateAsDirectives(state: SavedState): ByteString[] {
  const { settings } = state;
  const lines: Words[] = [['myid', state.myId]];
  if (!settings.denyScriptsReconfig) lines.push(['deny-scripts-reconfig', 'no']);
  if (settings.resolveHostnames) lines.push(['resolve-hostnames', 'yes']);
  if (settings.announceHostnames) lines.push(['announce-hostnames', 'yes']);
  for (const primary of state.primaries.values()) lines.push(...primaryLines(state, primary));
  lines.push(['current-epoch', state.currentEpoch]);
  if (settings.announceIp) lines.push(['announce-ip', settings.announceIp]);
  if (settings.announcePort) lines.push(['announce-port', settings.announcePort]);
  if (settings.user) lines.push(['sentinel-user', settings.user]);
  if (settings.password) lines.push(['sentinel-pass', settings.password]);
  return lines.map((words) => `sentinel ${words.map((word) => quoteIfNeeded(String(word))).join(' ')}`);
}

function primaryLines({ periods, node }: SavedState, primary: MonitoredPrimary): Words[] {
  const { name, currentAddress: current } = primary;
  const lines: Words[] = [['monitor', name, current.host, current.port, primary.quorum]];
  const role = inValkey(node.version) ? 'primary' : 'master';
  const options = [
    ['down-after-milliseconds', primary.downAfterMs, periods['default-down-after']],
    ['failover-timeout', primary.failoverTimeoutMs, periods['default-failover-timeout']],
    ['parallel-syncs', primary.parallelSyncs, 1],
    ['auth-pass', primary.authPassword, ''],
    ['auth-user', primary.authUser, ''],
    [`${role}-reboot-down-after-period`, primary.rebootDownAfterMs, 0],
  ] as const;
  for (const [option, value, usual] of options) if (value !== usual) lines.push([option, name, value]);
  lines.push(['config-epoch', name, primary.configEpoch], ['leader-epoch', name, primary.leaderEpoch]);
  for (const replica of primary.replicas.values()) {
    // During a failover the old primary takes the place of the promoted replica.
    // A real Sentinel also treats two unresolved hostnames with one port as equal, and so can save a file that it cannot load.
    const { address } = replica;
    const isUnresolvedTwin = address.ip === '' && current.ip === '' && address.port === current.port;
    const { host, port } = isUnresolvedTwin || address.equals(current) ? primary.address : address;
    lines.push(['known-replica', name, host, port]);
  }
  for (const [id, { address }] of primary.sentinels)
    lines.push(['known-sentinel', name, address.host, address.port, id]);
  for (const rename of primary.renamedCommands.values()) lines.push(['rename-command', name, ...rename]);
  return lines;
}

function quoteIfNeeded(word: ByteString): ByteString {
  return /^[!#-&(-~]+$/.test(word) ? word : quoteArgument(word);
}
