/** The servers on which a fault story is played. */
import type { FailoverMode, Fault, Member } from './plan.js';

/** All keys have this hash tag, which belongs to the first master of a cluster. */
export const TAG = '{b}';
export const GROUP_NAME = 'mymaster';
export const SENTINELS = 3;
export const FAILOVER_TIMEOUT_MS = 10_000;
export const CONFIG = { save: '', 'repl-diskless-sync-delay': 0 } as const;

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A server, as an operator reaches it whatever the faults. */
export interface StageNode {
  readonly address: Address;
  command(...args: readonly string[]): Promise<unknown>;
}

export interface Stage {
  readonly members: ReadonlyMap<Member, StageNode>;
  /** Empty unless it is a Sentinel group. Only the first is ever behind a fault. */
  readonly sentinels: readonly StageNode[];
  /** All data nodes. */
  readonly seeds: readonly Address[];
  /** @returns a function that ends the fault. */
  begin(fault: Fault): () => Promise<void> | void;
  killPrimary(): Promise<void>;
  /** Restarts the primary without its data. */
  restartPrimary(): Promise<void>;
  /** Promotes that member, unless Sentinels choose. */
  failover(to: Member, mode: FailoverMode): Promise<void>;
  /** What the servers have logged. */
  log(): string;
  stop(): Promise<void>;
}
