/**
 * The state that the components of a cluster, server or Sentinel group share. kit.ts creates those
 * components: time, faults, clients and so on.
 */

import type { PendingCalls } from '../../api/calls/pending-calls.js';
import type { NodeDirectory } from '../../api/node-directory.js';
import { TOPOLOGIES } from '../../api/topologies.js';
import type { ClusterLogEntry } from '../../api/types/events.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { ClockController } from '../../server/io/clock-controller.js';
import type { Network } from '../../server/virtual-network/network.js';
import type { Backend } from '../backends/backend.js';
import type { EventLog } from './events/event-log.js';
import type { MessageNames } from './faults/message.js';
import type { TestNode } from './nodes/test-node.js';
import type { Topology } from './topology.js';

export interface StartContext {
  readonly seed: number;
  /** The option `strict`, or its default. */
  readonly strict?: boolean;
  /** Whether the option `seed` was set, so the user expects the same run each time. */
  readonly isSeedGiven?: boolean;
  /**
   * Returns the source code of a call that starts the same nodes again. It is absent for attached servers.
   */
  readonly repeatLine?: () => string;
  /** The option `startTime`; absent or null if the nodes start at the present time. */
  readonly startTimeMs?: number | null;
  /** The option `ownAddresses`. */
  readonly ownAddresses?: boolean;
  /**
   * The number of this deployment's block of simulated IP addresses. Deployments that one application uses
   * together have different blocks.
   */
  readonly addressBlock?: number;
  readonly backend: Backend;
  readonly log: EventLog;
  /** The folder for failure reports; null to take it from the environment. */
  readonly reportFolder: string | null;
}

export abstract class DeploymentState {
  static {
    // For the diff of a failed assertion on a handle, Jest would read every getter of its parts, and some throw.
    Object.defineProperty(DeploymentState.prototype, Symbol.for('@jest/serializableProperties'), {
      value: [],
    });
  }

  readonly startContext: StartContext;
  readonly backend: Backend;
  readonly clockController: ClockController;
  readonly network: Network;
  readonly log: EventLog;
  /** All nodes, running or not. The array is changed in place. */
  readonly members: TestNode[] = [];
  abstract readonly calls: PendingCalls;
  abstract readonly nodes: NodeDirectory<TestNode>;
  abstract readonly topology: Topology;
  readonly names: MessageNames = {
    nodeOfHost: (host) => this.members.find(({ name }) => name === host) ?? null,
    nameOfId: (id) => this.members.find((node) => node.id === id)?.name ?? id.slice(0, 8),
  };
  isStopped = false;

  constructor(startContext: StartContext) {
    this.startContext = startContext;
    this.backend = startContext.backend;
    this.clockController = this.backend.clockController;
    this.network = this.backend.network;
    this.network.strict = startContext.strict ?? false;
    this.log = startContext.log;
  }

  /** The word for this kind of deployment in messages, such as "cluster". */
  get noun(): string {
    return TOPOLOGIES[this.topology.kind].noun;
  }

  /** @throws RedisTestClusterError STOPPED */
  assertRunning(): void {
    if (this.isStopped) throw stoppedError(this);
  }

  /** Adds an event of the present time to the log. @param node the node's name, or `cluster`. */
  record(node: string, event: ClusterLogEntry['event']): void {
    this.log.record({ atMs: this.clockController.clock.nowMs(), node, event });
  }
}

export function stoppedError({ topology }: DeploymentState): RedisTestClusterError {
  const what = TOPOLOGIES[topology.kind].hasSentinels ? 'group' : 'cluster or server';
  return new RedisTestClusterError('STOPPED', `this ${what} was stopped; start another one`);
}
