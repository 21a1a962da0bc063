/** What a Sentinel knows about its group, whether it is built in or a real one. */
import type { Address } from '../../../server/sentinel/address.js';
import { sentinelOf } from '../../../server/sentinel/index.js';
import type { Instance, SentinelView } from '../../backends/backend.js';
import type { Hostnames } from '../../testkit/names/hostnames.js';

/** @returns undefined if it is stopped or does not monitor a primary of that name. */
export function viewOf(instance: Instance, name: string, hostnames: Hostnames): SentinelView | undefined {
  if (!instance.isRunning) return undefined;
  if (instance.builtIn === null) return instance.sentinelView;
  const sentinel = sentinelOf(instance.builtIn.node);
  const primary = sentinel.primaries.get(name);
  if (primary === undefined) return undefined;
  // The right port at a wrong IP address is no member.
  const portOf = ({ ip, port }: Address): number =>
    ip === instance.addressForNodes.ip ? port : (hostnames.ownerOf(ip)?.port ?? -1);
  return {
    primaryPort: portOf(primary.currentAddress),
    configEpoch: primary.configEpoch,
    quorum: primary.quorum,
    downAfterMs: primary.downAfterMs,
    isFailingOver: primary.failover !== null,
    failoverState: primary.failover?.state ?? null,
    isOdown: primary.isOdown,
    isTilted: sentinel.isTilted,
    peerAt(port) {
      const seen = [primary, ...primary.replicas.values(), ...primary.sentinels.values()].find(
        ({ address }) => portOf(address) === port,
      );
      return (
        seen && {
          isDown: seen.isSdown,
          isConnected: !seen.link.isDisconnected && (seen.kind === 'sentinel' || seen.infoAtMs > 0),
          refusal: seen.link.refusal,
          priority: seen.kind === 'slave' ? seen.priority : 0,
        }
      );
    },
  };
}
