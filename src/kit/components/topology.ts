/**
 * The interface of a cluster, a standalone server or a Sentinel group. Shared code uses it instead of reading
 * cluster state. Its fixed facts are in api/topologies.ts.
 */

import type { TopologyKind } from '../../api/capabilities.js';
import type { SlotClaims } from '../../api/node-directory.js';
import type { Node } from '../../server/node/node.js';
import type { ActivityInProgress } from '../backends/backend.js';
import type { NodeRoles, TestNode } from './nodes/test-node.js';

/** The time limit for new nodes to become ready. Those that take longer never will be. */
export const READY_TIMEOUT_MS = 60_000;

export type HealthCondition = 'ok' | 'converged' | 'in-sync';

/** The periodic messages of a topology's own protocol, for skipping idle time. Replication pings are not among them. */
export interface HeartbeatSkipper {
  /**
   * Returns the next time, on the node's clock, at which the node has more to do than heartbeats. Null if it
   * is busy now.
   */
  idleUntilMs(node: Node): number | null;
  /**
   * Reseeds the times at which the nodes send their heartbeats, so that they do not depend on whether idle
   * time was skipped.
   * @param round the number of the periodic checkpoint at which this happens.
   */
  restart(nodes: readonly Node[], round: number): void;
  /**
   * Skips idle time before `targetMs` in a way that is specific to this topology.
   * @returns the time skipped; null to fall back on the general method in time/idle-time.ts.
   */
  skip?(targetMs: number): number | null;
  /** Runs the nodes without their heartbeats while they are idle and the condition is false. @returns its last answer. */
  runUntil?(condition: () => boolean | Promise<boolean>, targetMs: number): boolean | Promise<boolean>;
}

export interface Topology extends NodeRoles, SlotClaims<TestNode> {
  readonly kind: TopologyKind;
  /** The members that have keys, which Sentinels do not. The array is changed in place. */
  readonly dataNodes: readonly TestNode[];
  /** Where clients reach the primary; null in a cluster. */
  readonly endpoint: { readonly port: number; readonly primary: TestNode } | null;
  /** The addresses to give a client. */
  readonly seeds: { host: string; port: number }[];
  /** Further environment variables for the command of `start --exec`. */
  readonly variables?: Readonly<Record<string, string>>;
  /** The topology's own periodic messages, for skipping idle time; null if it has none. */
  readonly heartbeats: HeartbeatSkipper | null;
  /** Why the condition does not hold; null when it does. */
  problem(
    condition: HealthCondition,
    /** Selects replicas that need not be in sync for 'ok'. */
    mayLag?: (replica: TestNode) => boolean,
  ): string | null;
  /** Advice for a wait that has timed out, if the nodes are waiting for a longer timeout of their own. */
  longerWait?(condition: HealthCondition, limitMs: number): string | undefined;
  /** Explains, for a timeout error, why the nodes cannot recover however long the wait is. */
  obstacle?(): string | undefined;
  /** The masters that are stopped, paused or cut off, and still own their slots. Only a cluster has it. */
  unreplacedMasters?(): readonly TestNode[];
  /** The start option that decides when the failure of this replica's master is noticed, with its value. */
  failureDetection?(replica: TestNode): { readonly option: string; readonly ms: number };
  /** Whether problem() is null, if that costs less than finding the reason. Waits ask after every timer. */
  holds?(condition: HealthCondition): boolean;
  /** See Goal. It applies to a wait for which the caller gave no limit. Only a cluster has it. */
  longerLimitMs?(condition: HealthCondition): number;
  /** What the nodes would do as time passes, such as a failover; null if nothing. advance() on real servers cannot skip it. */
  whatIsPending(): ActivityInProgress | null;
  /** Closes these migrating slots, and cancels the atomic migrations of these nodes. Only a cluster has it. */
  endMigrations?(slots: readonly number[], nodes: readonly TestNode[]): Promise<void>;
  /** Records the members and their roles for reset(). */
  remember(): void;
  /** Restores the set of nodes that remember() recorded. Nodes that come back may be stopped. */
  restore(): Promise<void>;
  /** Starts all nodes, which are stopped and have their original disks, and waits until they are ready. */
  start(): Promise<void>;
  /** Waits until the nodes are as healthy as they were at remember(). */
  untilReady(): Promise<void>;
}
