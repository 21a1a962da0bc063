/** The rules by which `redis-cli --cluster create` divides nodes into masters and replicas. */

export const MIN_MASTERS = 3;

/** @param replicas the value of --cluster-replicas. */
export function masterCountFor(nodes: number, replicas: number): number {
  return replicas === -1 ? 0 : Math.trunc(nodes / (1 + replicas));
}

interface OnHost {
  readonly host: string;
}

export interface ReplicaAssignment<N> {
  readonly replica: N;
  master: N;
}

export interface RoleAssignment<N> {
  /** In the order of their slots. */
  readonly masters: readonly N[];
  readonly pairs: readonly ReplicaAssignment<N>[];
  /** The nodes that remain when each master has its replicas. A master gets at most one of them. */
  readonly extraPairs: readonly ReplicaAssignment<N>[];
  readonly hasRemainder: boolean;
}

/** Takes the masters from as many hosts as possible, and prefers another host for each replica. */
export function assignRoles<N extends OnHost>(nodes: readonly N[], replicas: number): RoleAssignment<N> {
  const hosts = [...new Set(nodes.map(({ host }) => host))];
  const byHost = hosts.map((host) => nodes.filter((node) => node.host === host));
  const mixed = nodes.flatMap((_, round) => byHost.flatMap((group) => group[round] ?? []));
  const masters = mixed.splice(0, masterCountFor(nodes.length, replicas));
  // redis-cli offers the first of the other nodes last.
  const spare = [...mixed.slice(1), ...mixed.slice(0, 1)];
  const takeFor = (master: N): ReplicaAssignment<N>[] => {
    const elsewhere = spare.findIndex(({ host }) => host !== master.host);
    return spare.splice(Math.max(elsewhere, 0), 1).map((replica) => ({ replica, master }));
  };
  const pairs = masters.flatMap((master) => Array.from({ length: replicas }, () => takeFor(master)).flat());
  const hasRemainder = spare.length > 0;
  return { masters, pairs, hasRemainder, extraPairs: masters.flatMap(takeFor) };
}

/** Whether a replica is on the host of its master. */
export function sharesHostWithMaster({ replica, master }: ReplicaAssignment<OnHost>): boolean {
  return replica.host === master.host;
}

/** Rates how much the nodes of a shard share hosts. 0 means not at all. */
export function hostAffinityScore(pairs: readonly ReplicaAssignment<OnHost>[]): number {
  const hasSiblingBeside = (pair: ReplicaAssignment<OnHost>): boolean =>
    pairs.some((one) => one !== pair && one.master === pair.master && one.replica.host === pair.replica.host);
  // One replica beside its master is worse than any number of replicas beside each other.
  const costOf = (pair: ReplicaAssignment<OnHost>): number =>
    sharesHostWithMaster(pair) ? pairs.length + 1 : Number(hasSiblingBeside(pair));
  return pairs.reduce((sum, pair) => sum + costOf(pair), 0);
}

/**
 * Exchanges the masters of replicas while that lowers the affinity. redis-cli tries random exchanges instead,
 * so its result differs from run to run.
 */
export function spreadOverHosts(pairs: readonly ReplicaAssignment<OnHost>[]): void {
  let lowest = hostAffinityScore(pairs);
  const improves = (one: ReplicaAssignment<OnHost>, other: ReplicaAssignment<OnHost>): boolean => {
    if (one.replica.host === other.replica.host) return false;
    [one.master, other.master] = [other.master, one.master];
    const affinity = hostAffinityScore(pairs);
    if (affinity >= lowest) {
      [one.master, other.master] = [other.master, one.master];
      return false;
    }
    lowest = affinity;
    return true;
  };
  for (let hasImproved = true; hasImproved && lowest > 0; )
    hasImproved = pairs.some((one) => pairs.some((other) => improves(one, other)));
}
