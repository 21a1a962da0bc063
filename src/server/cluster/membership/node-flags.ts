/**
 * The node flags of bus headers, gossip, nodes.conf and CLUSTER NODES (cluster.h of Redis 7.2, cluster_legacy.h of
 * Valkey). The bus carries them as a 16-bit mask.
 */

export const NodeFlag = {
  MASTER: 1,
  REPLICA: 2,
  PFAIL: 4,
  FAIL: 8,
  MYSELF: 16,
  HANDSHAKE: 32,
  NOADDR: 64,
  MEET: 128,
  MIGRATE_TO: 256,
  NOFAILOVER: 512,
  /** The node supports ping extensions (Redis 7.4 and Valkey). */
  EXTENSIONS: 1024,
  /** The node accepts PUBLISH and SPUBLISH with the light header (Valkey). */
  LIGHT_PUBLISH: 2048,
  /** The node accepts MODULE with the light header, and tolerates a second MEET (Valkey 8.1). */
  LIGHT_MODULE: 4096,
  /** The node is a replica that has flagged its master FAIL (Valkey 9.1). */
  MY_MASTER_FAILS: 8192,
} as const;

/** The flags that Valkey 8 and later copy from each full header to the sender's entry. */
export const CAPABILITY_FLAGS = NodeFlag.LIGHT_PUBLISH | NodeFlag.LIGHT_MODULE | NodeFlag.MY_MASTER_FAILS;

/** The flags that we copy from gossip about a new node. Newer releases add EXTENSIONS. */
export const GOSSIPED_FLAGS =
  NodeFlag.MASTER |
  NodeFlag.REPLICA |
  NodeFlag.PFAIL |
  NodeFlag.FAIL |
  NodeFlag.MIGRATE_TO |
  NodeFlag.NOFAILOVER;
