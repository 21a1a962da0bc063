/**
 * The result of `snapshot()`. It is plain JSON, so it can be saved to a file. It fits any number of masters, a standalone server,
 * and every release that has its data types.
 */
export interface ClusterSnapshot {
  /** snapshot() writes format 3. restore() reads all of them. */
  readonly format:
    | 'redis-test-cluster snapshot 1'
    | 'redis-test-cluster snapshot 2'
    | 'redis-test-cluster snapshot 3';
  /** Name and DUMP payload (both in base64), and the remaining TTL in milliseconds or null. */
  readonly keys: readonly (readonly [
    key: string,
    value: string,
    ttlMs: number | null,
    details?: {
      /** The database. Default 0. */
      readonly db?: number;
      /** When the value was dumped, in Unix milliseconds, if it holds times: TTLs of hash fields, idle times of consumers. */
      readonly atMs?: number;
    },
  ])[];
  /** The function libraries that every master has, as a FUNCTION DUMP payload in base64. Null if there are none. */
  readonly functions: string | null;
  /** The commands that recreate the search indexes and aliases of built-in nodes, with each argument in base64. */
  readonly definitions?: readonly (readonly string[])[];
  /** The libraries that only some masters have. */
  readonly masterFunctions?: readonly {
    /** The slot ranges of the master. */
    readonly slots: readonly (readonly [first: number, last: number])[];
    /** A FUNCTION DUMP payload in base64. */
    readonly functions: string;
  }[];
}

/** Selects the keys that `readSnapshot()` takes. Function libraries and search indexes are always taken. */
export interface ReadSnapshotOptions {
  /** Takes only the keys that match this pattern, or one of these. The syntax is that of SCAN's MATCH. */
  readonly match?: string | readonly string[] | undefined;
  /** Takes only the keys of this database, and puts them into database 0. */
  readonly fromDb?: number | undefined;
}
