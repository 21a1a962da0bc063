/** The public API of redis-test-cluster. Importing it opens nothing and registers nothing. */
export {
  type ErrorCode,
  hashTagForSlot,
  type KeyOptions,
  keyForNode,
  keyForSlot,
  keysForNode,
  keysForSlot,
  keysOnDistinctNodes,
  keysOnSameNode,
  RedisTestClusterError,
  type SlotOwner,
  slotForKey,
} from '../fixtures/index.js';
export type { Duration } from './base/duration.js';
export type { LimitOptions } from './base/limit.js';
export { type SharedCluster, type ShareOptions, shareCluster } from './control/rpc/control-server.js';
export { ExplorationFailure } from './explore/exploration-failure.js';
export { explore } from './explore/explore.js';
export type { ExploreFaultKind } from './explore/schedule.js';
export type {
  ExploreContext,
  ExploreCoverage,
  ExploreOptions,
  ExploreResult,
  ExploreServerContext,
  ExploreServerOptions,
  ExploreSettings,
  Finding,
  FindingCause,
  FindingFault,
  ScenarioTools,
} from './explore/types.js';
export type { NodeEvent } from './node/ports.js';
export { ADDRESS_VARIABLE } from './protocol/address.js';
export type { AttachPermission } from './protocol/capabilities.js';
export type { ClusterSummary, NodeSummary } from './protocol/shown.js';
export type { HandlerReply, RefuseOptions } from './protocol/types/client-faults.js';
export type { CallingClient, ClientFilter, ConnectionFilter, LossReason } from './protocol/types/clients.js';
export type { Control, ControlOptions } from './protocol/types/control.js';
export type { ClusterLogEntry, EventFilter, EventKind, KitEvent, LogLine } from './protocol/types/events.js';
export type { Delay, HitOptions, LinkScope, MessageType, PartitionOptions } from './protocol/types/faults.js';
export type { AcceptedHazard, ClusterHazard, HazardKind } from './protocol/types/hazards.js';
export type {
  AddressMap,
  BufferReply,
  CommandArgument,
  CommandReply,
  RestartOptions,
} from './protocol/types/nodes.js';
export type { MaintenanceNotice, NoticeSlots, PushItem } from './protocol/types/pushes.js';
export type { ClusterSnapshot } from './protocol/types/snapshot.js';
export type {
  AdvanceOptions,
  FakeTimers,
  StepOptions,
  WaitCondition,
  WaitOptions,
  WhenOptions,
} from './protocol/types/time.js';
export type {
  Announcement,
  AtomicMovePoint,
  DisputeOptions,
  FailoverMode,
  FailoverOptions,
  SlotMovePoint,
  SlotMoveState,
} from './protocol/types/topology.js';
export { REDIS_VERSIONS, type RedisVersion } from './releases/releases.js';
export {
  connectCluster,
  type RemoteAtomicMove,
  RemoteCluster,
  type RemoteSlotMove,
} from './remote/remote-cluster.js';
export type { RemoteCounters } from './remote/remote-counters.js';
export type {
  ClusterLease,
  RemoteCondition,
  RemoteDeployment,
  RemoteEventFilter,
  RemoteFailoverResult,
  RemoteMessageFilter,
} from './remote/remote-deployment.js';
export type {
  Remote,
  RemoteCallFilter,
  RemoteClientFault,
  RemoteClientFaultSpec,
  RemoteFault,
  RemoteHandle,
  RemoteHold,
  RemoteInFlightMessage,
  RemoteNode,
  RemotePartition,
} from './remote/remote-node.js';
export type { ConnectOptions } from './remote/remote-nodes.js';
export { connectServer, RemoteServer } from './remote/remote-server.js';
export { writeReport } from './report/reported.js';
export { checkDeterminism } from './simulation/check-determinism.js';
export type { Violation } from './simulation/invariants/violations.js';
export { simulate, type Workload } from './simulation/simulate.js';
export type { Simulation } from './simulation/simulation.js';
export type { SimulationClient, SimulationClientOptions } from './simulation/simulation-client.js';
export { SimulationFailure } from './simulation/simulation-failure.js';
export type {
  CountOrRange,
  FaultKind,
  SimulateOptions,
  SimulationRun,
} from './simulation/simulation-options.js';
export { attachCluster } from './start/attach-cluster.js';
export type { AttachOptions, ClusterSeed } from './start/attach-options.js';
export type { ClusterOptions } from './start/cluster-options.js';
export { startCluster } from './start/start-cluster.js';
export { type ServerOptions, startServer } from './start/start-server.js';
export type { Counters } from './testkit/clients/counters.js';
export type { LogListener } from './testkit/events/logging.js';
export type { ClientFault } from './testkit/faults/client-faults.js';
export { Fault } from './testkit/faults/fault.js';
export type { Hold, Partition } from './testkit/faults/link-faults.js';
export type { TestNode } from './testkit/nodes/test-node.js';
export type * from './testkit/types.js';
export type { Random } from './time/random.js';
export { Cluster, type Cluster as TestCluster } from './topologies/cluster/cluster.js';
export type { AtomicMove } from './topologies/cluster/moves/atomic-move.js';
export type { FailoverResult } from './topologies/cluster/moves/failover.js';
export type { SlotMove } from './topologies/cluster/moves/slot-move.js';
export type { Deployment } from './topologies/deployment.js';
export { Server } from './topologies/standalone/server.js';
