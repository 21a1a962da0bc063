/** The names of the drills. */

const EVERYWHERE = [
  'disconnect',
  'short-freeze',
  'restart-all',
  'failover',
  'crash',
  'freeze',
  'host-loss',
] as const;

/**
 * The outages that drill() knows, for each kind of deployment. `server` needs `replicas: 1`.
 * @example
 * test.each(drills.cluster)('the client recovers from %s', (name) => cluster.drill(name, () => redis.incr('visits')));
 */
export const drills = Object.freeze({
  cluster: Object.freeze([...EVERYWHERE, 'scale-out', 'scale-in', 'replace-all'] as const),
  server: Object.freeze(EVERYWHERE),
  sentinel: Object.freeze(EVERYWHERE),
});

/** The name of a drill. `scale-out`, `scale-in` and `replace-all` need a cluster. */
export type DrillName = (typeof drills.cluster)[number];
