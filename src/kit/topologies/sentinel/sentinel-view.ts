/** What a Sentinel knows about its group, whether it is built in or a real one. */
import type { InstanceAddress } from '../../../server/sentinel/address.js';
import { nextFailoverAtMs, selectReplica } from '../../../server/sentinel/failover.js';
import { sentinelOf } from '../../../server/sentinel/index.js';
import { isLoopback } from '../../../server/virtual-network/own-host.js';
import type { BackendNode, SentinelView } from '../../backends/backend.js';
import type { Hostnames } from '../../components/names/hostnames.js';

/** A Sentinel's view of the named primary; undefined if the Sentinel is stopped or does not monitor it. */
export function sentinelViewOf(
  backendNode: BackendNode,
  name: string,
  hostnames: Hostnames,
): SentinelView | undefined {
  if (!backendNode.isRunning) return undefined;
  if (backendNode.builtIn === null) return backendNode.sentinelView;
  const sentinel = sentinelOf(backendNode.builtIn.node);
  const primary = sentinel.primaries.get(name);
  if (primary === undefined) return undefined;
  // An address identifies a member only if its IP address matches as well as its port.
  const realIp = backendNode.builtIn.options.ip;
  const { addresses } = hostnames;
  const portOf = ({ ip, port }: InstanceAddress): number => {
    if (ip === realIp) return addresses.areOwn && isLoopback(ip) ? -1 : port;
    // With `ownAddresses`, a Sentinel still lists a moved node's former IP address, as if it were another
    // node.
    if (addresses.areOwn && addresses.routeOf(ip) === 'swallowed') return -1;
    const owner = addresses.ownerOf(ip);
    return owner !== undefined && addresses.isClientPort(owner, port) ? owner.port : -1;
  };
  return {
    primaryPort: portOf(primary.currentAddress),
    configEpoch: primary.configEpoch,
    quorum: primary.quorum,
    downAfterMs: primary.downAfterMs,
    isFailingOver: primary.failover !== null,
    failoverState: primary.failover?.state ?? null,
    failoverTimeoutMs: primary.failoverTimeoutMs,
    postponesFailover: primary.isOdown && nextFailoverAtMs(primary) > sentinel.nowMs,
    isOdown: primary.isOdown,
    isTilted: sentinel.isTilted,
    preferredPort() {
      const replica = selectReplica(sentinel, primary);
      return replica === null ? undefined : portOf(replica.address);
    },
    hasReplicaNamed: (hostname) =>
      [...primary.replicas.values()].some(
        ({ address }) => address.hostname === hostname && address.ip !== hostname,
      ),
    peerAt(port) {
      const seen = [primary, ...primary.replicas.values(), ...primary.sentinels.values()].find(
        ({ address }) => portOf(address) === port,
      );
      return (
        seen && {
          isDown: seen.isSdown,
          isAtOldAddress: addresses.routeOf(seen.address.ip) === 'swallowed',
          isConnected: !seen.link.isDisconnected && (seen.kind === 'sentinel' || seen.infoAtMs > 0),
          silentMs: sentinel.nowMs - seen.link.availableAtMs,
          refusal: seen.link.refusal,
          priority: seen.kind === 'slave' ? seen.priority : 0,
        }
      );
    },
  };
}
