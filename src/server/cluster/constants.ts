/** The constants of the Redis Cluster specification and of its implementations in Redis and Valkey. */

export const SLOT_COUNT = 16384;
export const SLOT_BITMAP_BYTES = SLOT_COUNT / 8;
export const NODE_ID_LENGTH = 40;
export const BUS_PORT_OFFSET = 10000;

export const CRON_PERIOD_MS = 100;
/** A failure report counts for this many node timeouts. */
export const FAIL_REPORT_VALIDITY_FACTOR = 2;
/** A master with slots that answers again loses its FAIL flag only after this many node timeouts. */
export const FAIL_UNDO_TIME_FACTOR = 2;
export const MANUAL_FAILOVER_TIMEOUT_MS = 5000;
/** The master's clients stay paused this many manual failover timeouts at most. */
export const MANUAL_FAILOVER_PAUSE_FACTOR = 2;
export const REPLICA_MIGRATION_DELAY_MS = 5000;
export const BLACKLIST_TTL_MS = 60_000;
export const HANDSHAKE_TIMEOUT_MIN_MS = 1000;
/** A master that has just started stays in state fail at least this long, unless it is preconfigured. */
export const WRITABLE_DELAY_MS = 2000;
export const REJOIN_DELAY_MIN_MS = 500;
export const REJOIN_DELAY_MAX_MS = 5000;
export const ELECTION_TIMEOUT_MIN_MS = 2000;
export const ELECTION_FIXED_DELAY_MS = 500;
export const ELECTION_RANDOM_DELAY_MS = 500;
export const ELECTION_RANK_DELAY_MS = 1000;
/** Valkey 9 divides the node timeout by this to get the election delay, up to ELECTION_FIXED_DELAY_MS. */
export const ELECTION_DELAY_DIVISOR = 30;
/** In Valkey 9, a replica with the offset 0 delays its election by this much more. */
export const ELECTION_ZERO_OFFSET_DELAY_MS = 500;

/**
 * Seconds that have to pass before the same reason for not failing over is logged again. Valkey 8 and later mostly wait
 * only one.
 */
export const CANT_FAILOVER_RELOG_PERIOD_S = 10;
/** Redis logs no stalled failover while the master has been FAIL for less than the node timeout plus this delay. */
export const CANT_FAILOVER_LOG_DELAY_MS = 5000;
