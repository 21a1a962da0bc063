/** What clusterHazards() reports. */

export const HAZARD_KINDS = [
  'cross-slot',
  'undeclared-key',
  'database',
  'single-node',
  'hot-slot',
  'pipeline',
  'standalone-only',
] as const;

/**
 * - `cross-slot`: a command, transaction or script uses keys of several hash slots. A cluster refuses it, or for
 *   `JSON.MGET` and `CMS.MERGE` looks for all keys on the master of the first.
 * - `undeclared-key`: a script or a SORT pattern uses a key outside the slot of its declared keys.
 * - `database`: SELECT, MOVE or COPY names a database that a cluster does not have, or the command is SWAPDB.
 * - `single-node`: it sees or affects only the master that receives it. Examples are KEYS, SCAN, FLUSHDB, SCRIPT LOAD, PUBSUB,
 *   TS.MRANGE, a subscription to keyspace notifications, and a WATCH in another slot than its transaction.
 * - `hot-slot`: one hash slot gets more than half of at least 1,000 commands.
 * - `pipeline`: commands on several slots arrived together. ioredis refuses such a pipeline on a cluster. They may be
 *   separate calls, so this kind fails no check.
 * - `standalone-only`: a cluster refuses the command, such as REPLICAOF or FAILOVER, or the script because of its flag `no-cluster`.
 */
export type HazardKind = (typeof HAZARD_KINDS)[number];

/** Something that clients did and that fails or silently misbehaves on a cluster. There is one entry per kind and command. */
export interface ClusterHazard {
  readonly kind: HazardKind;
  /** In capitals: `MSET`, `SCRIPT LOAD`. A transaction is `EXEC`; a script is the command that ran it. */
  readonly command: string;
  /** How often it happened. */
  readonly count: number;
  /** Up to 8 example keys or patterns, each cut to 128 bytes. */
  readonly keys: readonly string[];
  /** What to change. If two hazards suggest different hash tags for one key, choose one tag for the keys of both. */
  readonly remedy: string;
  /** It may be harmless, so it fails neither `toBeClusterSafe()` nor `--hazards`. */
  readonly advice?: true;
}

/** A known hazard: a whole kind, or the entries that match all given fields. */
export type AcceptedHazard =
  | HazardKind
  | {
      /** Default: any kind. */
      readonly kind?: HazardKind;
      /** In any case. Default: any command. */
      readonly command?: string;
    };
