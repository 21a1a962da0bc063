/** Options of the test kit as another process can give them: with its own nodes, and without functions. */

import type { LimitOptions } from '../base/limit.js';
import type { RedirectSpec, WireFaultSpec } from '../protocol/types/client-faults.js';
import type { EventFilter } from '../protocol/types/events.js';
import type { OneOrMore } from '../protocol/types/nodes.js';
import type { StepOptions, WaitOptions } from '../protocol/types/time.js';
import type { CallFilter } from '../testkit/faults/call-filter.js';
import type { MessageFilter } from '../testkit/faults/message-filter.js';
import type { NamedMoment } from '../testkit/time/conditions.js';
import type {
  AddNodeOptions,
  RebalanceOptions,
  ReshardOptions,
} from '../topologies/cluster/cluster-members.js';
import type { MigrateSlotOptions } from '../topologies/cluster/cluster-moves.js';
import type { FailoverResult } from '../topologies/cluster/moves/failover.js';
import type { RemotePartition } from './remote-handles.js';
import type { RemoteNode } from './remote-node.js';

export type RemoteCallFilter = Omit<CallFilter, 'match'>;

export interface RemoteMessageFilter extends Omit<MessageFilter, 'from' | 'to' | 'between' | 'match'> {
  /** Who sends them. */
  readonly from?: OneOrMore<RemoteNode>;
  /** Who gets them. */
  readonly to?: OneOrMore<RemoteNode>;
  /** Both ends are among these. */
  readonly between?: readonly RemoteNode[];
}

/** As ClientFaultSpec, without handlers. */
export type RemoteClientFaultSpec = WireFaultSpec | RedirectSpec<RemoteNode>;

export interface RemoteEventFilter extends Omit<EventFilter, 'match'> {}

export interface RemoteWhenCommandOptions extends Omit<RemoteCallFilter, 'command'>, LimitOptions {
  /** Only commands that this node got. */
  readonly node?: RemoteNode;
  /** How many it waits for. Default 1. */
  readonly times?: number;
}

export interface RemoteWhenBlockedOptions extends LimitOptions {
  /** At this node alone. */
  readonly node?: RemoteNode;
}

export interface RemoteAddNodeOptions extends Omit<AddNodeOptions, 'replicaOf'> {
  /** The master it is to follow. Default: it is a master without slots. */
  readonly replicaOf?: RemoteNode;
}

export interface RemoteRecordOptions {
  /** Commands of clients: all, or those of a filter. */
  readonly commands?: true | RemoteCallFilter;
  /** Messages between nodes: all, or those of a filter. */
  readonly messages?: true | RemoteMessageFilter;
}

export interface RemoteMigrateSlotOptions extends Omit<MigrateSlotOptions, 'to'> {
  /** A running master. */
  readonly to: RemoteNode;
}

export interface RemoteReshardOptions extends Omit<ReshardOptions, 'from' | 'to'> {
  /** Who gives: in proportion to what each has. Default: all other masters. */
  readonly from?: OneOrMore<RemoteNode>;
  /** The master that gets them. */
  readonly to: RemoteNode;
}

export interface RemoteRebalanceOptions extends Omit<RebalanceOptions, 'weights'> {
  /** Weight of a master, default 1; 0 = it gives all its slots away. */
  readonly weights?: ReadonlyMap<RemoteNode, number>;
}

export interface RemoteFailoverResult extends Omit<FailoverResult, 'promoted' | 'demoted' | 'partition'> {
  readonly promoted: RemoteNode;
  readonly demoted: RemoteNode;
  readonly partition: RemotePartition | null;
}

/**
 * What waitFor() and runUntil() wait for: a word, a moment that has a name, or a function of what is here: roles, slots and
 * addresses are brought up to date before each try.
 */
export type RemoteCondition<C> =
  | 'ok'
  | 'converged'
  | 'in-sync'
  | NamedMoment<RemoteNode>
  | ((cluster: C) => boolean | Promise<boolean>);

export interface RemoteWaitOptions extends Omit<WaitOptions, keyof StepOptions> {}

export interface RemoteRunOptions extends RemoteWaitOptions {}
