/** Ping extensions: what this node attaches to its pings, and what it learns from those of others (cluster.c, writePingExt and clusterProcessPingExtensions). */
import { allOf, inValkey, since, until } from '../../releases/since.js';
import { normalizeIp } from '../../structures/ip-address.js';
import { BeforeSleepFlag, type ClusterState } from '../cluster-state.js';
import { setAnnounced, setHostname, setNodename } from '../membership/announced-address.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';
import { deleteNode } from '../membership/node-removal.js';
import { setShardId } from '../shards/shards.js';
import { topMasterOf } from '../shards/top-master.js';
import { valkeyExtensionTypes } from '../wire/extensions-codec.js';
import type { BusLink } from './bus-link.js';
import type { PingExtensions, PingMessage } from './message.js';

const knowsHostnameOnly = until('7.2');
/** Extensions are sent only to nodes that have shown support for them; the others get a flag that advertises it. */
export const negotiatesExtensions = since({ redis: '7.4.0', valkey: '7.2.6' });
/** Support for extensions is recorded on the link, even before the peer is identified. */
const tracksExtensionsPerLink = since({ valkey: '9.0.0' });
const sendsClientPorts = since({ valkey: '9.0.0' });
/** Redis 8 sends an undocumented extension type. */
export const hasUndocumentedExtension = since({ redis: '8.0.0' });

const NOTHING: PingExtensions = {};

/** In releases that negotiate extensions, true until the peer has shown support for them. */
export function withholdsExtensions({ version }: ClusterState, link: BusLink): boolean {
  if (!negotiatesExtensions(version) || link.node?.hasFlag(NodeFlag.EXTENSIONS) === true) return false;
  return !(tracksExtensionsPerLink(version) && link.takesExtensions === true);
}

export function pingExtensionsFor(state: ClusterState, link: BusLink): PingExtensions {
  return withholdsExtensions(state, link) ? NOTHING : myExtensions(state);
}

/** Records that the sender supports extensions, if the message shows it. */
export function noteExtensionSupport(message: PingMessage, link: BusLink, sender: ClusterNode | null): void {
  const { extensions } = message;
  const hasSome = extensions.shardId !== undefined || Object.keys(extensions).length > 0;
  if (!hasSome && message.takesExtensions !== true) return;
  link.takesExtensions = true;
  if (sender !== null) sender.flags |= NodeFlag.EXTENSIONS;
}

/** The extensions that describe this node. */
export function myExtensions(state: ClusterState): PingExtensions {
  if (state.nodes.hasBlacklisted) return buildExtensions(state);
  const { description } = state.myself;
  if (state.announced?.description !== description)
    state.announced = { description, extensions: buildExtensions(state) };
  return state.announced.extensions;
}

function buildExtensions(state: ClusterState): PingExtensions {
  const { myself } = state;
  if (knowsHostnameOnly(state.version))
    return myself.hostname === '' ? NOTHING : { hostname: myself.hostname };
  const forgottenNodes = forgotten(state);
  return {
    ...(myself.hostname !== '' && { hostname: myself.hostname }),
    ...(myself.nodename !== '' && { nodename: myself.nodename }),
    ...(inValkey(state.version) && extensionsOfValkey(state)),
    ...(forgottenNodes !== null && { forgottenNodes }),
    shardId: myself.shardId,
  };
}

function extensionsOfValkey({ myself, version }: ClusterState): PingExtensions {
  const { clientIpv4, clientIpv6, clientPort, clientTlsPort, availabilityZone } = myself;
  return {
    ...(clientIpv4 !== '' && { clientIpv4 }),
    ...(clientIpv6 !== '' && { clientIpv6 }),
    ...(sendsClientPorts(version) && {
      ...(clientPort !== 0 && { clientPort }),
      ...(clientTlsPort !== 0 && { clientTlsPort }),
      ...(availabilityZone !== '' && { availabilityZone }),
    }),
  };
}

function forgotten(state: ClusterState): { id: string; ttlS: number }[] | null {
  let entries: { id: string; ttlS: number }[] | null = null;
  const nowS = state.seconds(state.host.nowMs());
  for (const [id, untilMs] of state.nodes.blacklisted()) {
    entries ??= [];
    entries.push({ id, ttlS: state.seconds(untilMs) - nowS });
  }
  return entries;
}

/** Applies what a known node attached to its ping. */
export function processExtensions(
  state: ClusterState,
  sender: ClusterNode,
  extensions: PingExtensions,
): void {
  const { myself } = state;
  if (knowsHostnameOnly(state.version)) {
    setHostname(state, sender, extensions.hostname ?? '');
    setShardId(state, sender, topMasterOf(sender).shardId);
    return;
  }
  for (const { id, ttlS } of extensions.forgottenNodes ?? []) {
    const node = state.nodes.get(id);
    if (node === undefined || node === myself || (myself.isReplica && myself.replicaOf === node)) continue;
    state.nodes.blacklist(id, ttlS * 1000);
    deleteNode(state, node, 'forgotten by another node');
    state.doBeforeSleep(BeforeSleepFlag.UPDATE_STATE | BeforeSleepFlag.SAVE_CONFIG);
    // If the sender was just deleted, Redis continues with the freed node, which has no visible effect.
    if (node === sender) return;
  }
  for (const type of unknownTypes(state, extensions)) {
    state.host.log('warning', `Received unknown extension type ${type}`);
  }
  // An absent extension clears the hostname or the node name.
  setHostname(state, sender, extensions.hostname ?? '');
  setNodename(state, sender, extensions.nodename ?? '');
  if (inValkey(state.version)) takeExtensionsOfValkey(state, sender, extensions);
  // Senders before 7.2 have no shard id of their own: a replica then belongs to the shard of its master.
  setShardId(state, sender, extensions.shardId ?? topMasterOf(sender).shardId);
}

const knowsClientPorts = allOf(inValkey, sendsClientPorts);

function takeExtensionsOfValkey(state: ClusterState, sender: ClusterNode, extensions: PingExtensions): void {
  // Redis 8 uses the same extension type for something else, so the address is validated.
  const addressOf = (text: string | undefined, isV6: boolean): string =>
    text !== undefined && text.includes(':') === isV6 && normalizeIp(text) !== null ? text : '';
  setAnnounced(state, sender, 'clientIpv4', addressOf(extensions.clientIpv4, false));
  setAnnounced(state, sender, 'clientIpv6', addressOf(extensions.clientIpv6, true));
  if (!knowsClientPorts(state.version)) return;
  setAnnounced(state, sender, 'clientPort', extensions.clientPort ?? 0);
  setAnnounced(state, sender, 'clientTlsPort', extensions.clientTlsPort ?? 0);
  setAnnounced(state, sender, 'availabilityZone', extensions.availabilityZone ?? '');
}

function unknownTypes(state: ClusterState, extensions: PingExtensions): readonly number[] {
  const { unknownTypes: unknown = [] } = extensions;
  if (knowsClientPorts(state.version) || hasUndocumentedExtension(state.version)) return unknown;
  const ofValkey = valkeyExtensionTypes(extensions);
  if (ofValkey.length === 0) return unknown;
  return [...(inValkey(state.version) ? ofValkey.filter((type) => type > 5) : ofValkey), ...unknown];
}
