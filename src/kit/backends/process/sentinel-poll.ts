/** Reads a real Sentinel's state with commands. */
import type { SentinelView } from '../backend.js';
import { type CommandConnection, infoField, mapOfReply, stringsOfReply } from './server-commands.js';

/**
 * @returns undefined if the Sentinel does not monitor a primary of that name. Rejects if the connection
 * fails.
 */
export async function pollSentinel(
  control: CommandConnection,
  name: string,
): Promise<SentinelView | undefined> {
  const [info, address, described, ...lists] = await Promise.all([
    control.run('INFO', 'sentinel'),
    ...['GET-MASTER-ADDR-BY-NAME', 'MASTER', 'REPLICAS', 'SENTINELS'].map((subcommand) =>
      control.run('SENTINEL', subcommand, name),
    ),
  ]);
  const primary = mapOfReply(described);
  if (primary.size === 0) return undefined;
  const peers = [primary, ...lists.flat().map(mapOfReply)];
  return {
    primaryPort: Number(stringsOfReply(address)[1]),
    configEpoch: Number(primary.get('config-epoch')),
    quorum: Number(primary.get('quorum')),
    downAfterMs: Number(primary.get('down-after-milliseconds')),
    isFailingOver: hasFlag(primary, 'failover_in_progress'),
    failoverState: primary.get('failover-state') ?? null,
    isOdown: hasFlag(primary, 'o_down'),
    isTilted: infoField(info, 'sentinel_tilt') === '1',
    peerAt(port) {
      const seen = peers.find((fields) => fields.get('port') === String(port));
      return (
        seen && {
          isDown: hasFlag(seen, 's_down'),
          isConnected: !hasFlag(seen, 'disconnected') && hasInfo(seen),
          silentMs: Number(seen.get('last-ok-ping-reply')),
          priority: Number(seen.get('slave-priority') ?? 0),
        }
      );
    },
  };
}

/**
 * Whether the Sentinel has received INFO from this node. Neither field tells that alone. A failover clears
 * the primary's `runid`. `info-refresh`, the age of the last INFO, is 0 both before the first INFO and just
 * after one.
 */
function hasInfo(fields: ReadonlyMap<string, string>): boolean {
  return fields.get('runid') !== '' || fields.get('info-refresh') !== '0';
}

function hasFlag(fields: ReadonlyMap<string, string>, flag: string): boolean {
  return fields.get('flags')?.split(',').includes(flag) === true;
}
