/** What a scenario can do to a deployment, whether it is built in or real. */

/** `redis-0` is the first primary. In a cluster the first three are masters, and `redis-3` replicates `redis-0`. */
export const MEMBERS = {
  sentinel: ['redis-0', 'redis-1', 'redis-2', 'sentinel-0', 'sentinel-1', 'sentinel-2'],
  cluster: ['redis-0', 'redis-1', 'redis-2', 'redis-3', 'redis-4', 'redis-5'],
  server: ['redis-0'],
} as const;
export type Member = (typeof MEMBERS)[keyof typeof MEMBERS][number];

export const DOWN_AFTER_MS = 5000;
export const FAILOVER_TIMEOUT_MS = 10_000;
export const NODE_TIMEOUT_MS = 10_000;

export interface Setup {
  /** Default: a Sentinel group. */
  readonly topology?: keyof typeof MEMBERS;
  /** Whether each member announces its own hostname, as with the option `domain`. */
  readonly hasNames?: boolean;
  readonly ownAddresses?: boolean;
  /** Directives for the data nodes. */
  readonly config?: Readonly<Record<string, string>>;
  /** More `sentinel` directives. */
  readonly sentinel?: readonly string[];
}

export interface Scenario extends Setup {
  readonly title: string;
  /** Whether the scenario takes a quarter of an hour. It then runs only if the filter is its whole title. */
  readonly isLong?: boolean;
  /** @returns what an operator or a client would see. Its waits leave margins, so that real timing does not change that. */
  run(lab: Lab): Promise<unknown>;
}

export function membersOf({ topology = 'sentinel' }: Setup): readonly Member[] {
  return MEMBERS[topology];
}

export interface Lab {
  readonly domain: string;
  /** Runs a scenario whose sockets and timers have to be on the clock of the members. */
  play(scenario: Scenario): Promise<unknown>;
  /** The member's present address, with `ownAddresses`. */
  addressOf(member: Member): { readonly host: string; readonly port: number; readonly busPort: number };
  /** An error reply resolves to its text. */
  command(member: Member, ...args: (string | number)[]): Promise<unknown>;
  pass(ms: number): Promise<void>;
  kill(member: Member): Promise<void>;
  pause(member: Member): void;
  /** @returns a function that lets the packets pass again. */
  blackhole(member: Member): () => void;
  reschedule(member: Member, options: { delay: number; data: 'kept' | 'lost' }): Promise<void>;
  pointHostname(name: string, member: Member): void;
  /** @returns a function that ends the failure. */
  failHostname(name: string, how: 'ENOTFOUND' | 'hang'): () => void;
  /** The names of the events that the Sentinels have logged. */
  events(): string[];
  stop(): Promise<void>;
}
