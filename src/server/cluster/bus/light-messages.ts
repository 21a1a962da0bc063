/** When Valkey's light message header is used (cluster_legacy.c of Valkey, nodeSupportsLightMsgHdr*). */
import { allOf, perRelease, since, until } from '../../releases/since.js';
import type { ClusterState } from '../cluster-state.js';
import type { ClusterNode } from '../membership/cluster-node.js';
import { NodeFlag } from '../membership/node-flags.js';

export const supportsLightHeader = since({ valkey: '8.0.0' });
/** A light message does not identify its sender, so it is sent only after the peer has answered on the link. */
const waitsForAnswer = since({ valkey: '9.1.0' });

/** The capability flags in this node's headers. */
export const MY_CAPABILITIES = perRelease(
  0,
  [since({ valkey: '9.0.0' }), NodeFlag.EXTENSIONS | NodeFlag.LIGHT_PUBLISH | NodeFlag.LIGHT_MODULE],
  [since({ valkey: '8.1.0' }), NodeFlag.LIGHT_PUBLISH | NodeFlag.LIGHT_MODULE],
  [allOf(supportsLightHeader, until({ valkey: '8.1.0' })), NodeFlag.LIGHT_PUBLISH],
);

export function acceptsLightPublish(state: ClusterState, node: ClusterNode): boolean {
  if (!supportsLightHeader(state.version) || !node.hasFlag(NodeFlag.LIGHT_PUBLISH)) return false;
  return (
    !waitsForAnswer(state.version) || (node.link !== null && node.pongReceivedMs >= node.link.createdAtMs)
  );
}
