/** What a scenario can do to a Sentinel group, whether it is built in or real. */

/** `redis-0` is the first primary. */
export const MEMBERS = ['redis-0', 'redis-1', 'redis-2', 'sentinel-0', 'sentinel-1', 'sentinel-2'] as const;
export type Member = (typeof MEMBERS)[number];

export const DOWN_AFTER_MS = 5000;
export const FAILOVER_TIMEOUT_MS = 10_000;

export interface Setup {
  /** As the option `domain`: each member announces its own name. */
  readonly hasNames?: boolean;
  /** For the data nodes. */
  readonly config?: Readonly<Record<string, string>>;
  /** More `sentinel` directives. */
  readonly sentinel?: readonly string[];
}

export interface Lab {
  readonly domain: string;
  /** An error reply resolves to its text. */
  command(member: Member, ...args: (string | number)[]): Promise<unknown>;
  pass(ms: number): Promise<void>;
  kill(member: Member): Promise<void>;
  reschedule(member: Member, options: { delay: number; data: 'kept' | 'lost' }): Promise<void>;
  pointHostname(name: string, member: Member): void;
  /** @returns what ends the failure. */
  failHostname(name: string, how: 'ENOTFOUND' | 'hang'): () => void;
  /** The names of the events that the Sentinels have logged. */
  events(): string[];
  stop(): Promise<void>;
}
