// One node whose view of the cluster is made by hand. Nobody answers it, so a test decides each flag, offset and millisecond.
import type { BusLink } from '../../../src/server/cluster/bus/bus-link.js';
import type { ClusterHost } from '../../../src/server/cluster/cluster-host.js';
import type { ClusterState } from '../../../src/server/cluster/cluster-state.js';
import { WRITABLE_DELAY_MS } from '../../../src/server/cluster/constants.js';
import type { ClusterEvent } from '../../../src/server/cluster/events.js';
import { setFailing } from '../../../src/server/cluster/failover/failure-detection.js';
import { updateClusterState } from '../../../src/server/cluster/health.js';
import type { ClusterNode } from '../../../src/server/cluster/membership/cluster-node.js';
import { runBeforeSleep } from '../../../src/server/cluster/periodic/before-sleep.js';
import { addSlotRange, deleteSlotRange } from '../../../src/server/cluster/slots/slot-assignment.js';
import type { RedisVersion } from '../../../src/server/releases/releases.js';
import { RecordingLink } from './crafted-messages.js';
import { addNode, becomeReplicaOf, type FakeConfig, FakeHost, fakeState } from './fake-host.js';

export class LoneNode extends FakeHost {
  readonly version: RedisVersion;
  readonly state: ClusterState;
  /** Three masters with slots. The shard id of `first` is the smallest, and that of `last` the greatest. */
  readonly first: ClusterNode;
  /** The master of this node's shard, which is this node unless it is a replica. */
  readonly master: ClusterNode;
  readonly last: ClusterNode;
  readonly events: ClusterEvent[] = [];
  /** The level of each logged text. */
  readonly levels = new Map<string, string>();
  /** The bus ports that this node has connected to. */
  readonly connects: number[] = [];
  /** When the replication link went down, or null while it is up and has just had data. */
  masterLostAtMs: number | null = null;
  masterAddress: { host: string; port: number } | null = null;

  override readonly replication: ClusterHost['replication'] = {
    offset: () => this.ownOffset,
    masterAddress: () => this.masterAddress,
    isMasterLinkUp: () => this.masterLostAtMs === null,
    lastMasterInteractionMs: () => this.now,
    masterLinkDownSinceMs: () => this.masterLostAtMs ?? 0,
    replicateFrom: (host, port) => {
      this.masterAddress = { host, port };
    },
    stopReplicating: () => {
      this.masterAddress = null;
    },
  };

  /** The cluster is ok. This node's id is the digit 5, repeated, and its offset is 1000. */
  constructor(version: RedisVersion, role: 'master' | 'replica', config: Partial<FakeConfig> = {}) {
    super(config);
    this.version = version;
    this.ownOffset = 1000;
    const state = fakeState(this, 5);
    this.state = state;
    this.first = this.add(1);
    this.master = role === 'master' ? state.myself : this.add(4);
    this.last = this.add(9);
    if (role === 'replica') becomeReplicaOf(state, this.master);
    addSlotRange(state, this.first, 0, 99);
    addSlotRange(state, this.master, 100, 199);
    addSlotRange(state, this.last, 200, 16383);
    state.firstStateUpdateMs = this.now - WRITABLE_DELAY_MS;
    updateClusterState(state);
    this.logs.length = 0;
    this.events.length = 0;
  }

  /** Adds a replica of `master`, or a master without slots. It is connected both ways and has just answered a ping. */
  add(digit: number, master: ClusterNode | null = null): ClusterNode {
    const node = addNode(this.state, digit, master);
    node.link = Object.assign(new RecordingLink({ inbound: false, createdAtMs: this.now }), { node });
    node.inboundLink = Object.assign(new RecordingLink({ createdAtMs: this.now }), { node });
    node.pongReceivedMs = this.now;
    node.dataReceivedMs = this.now;
    return node;
  }

  /** Marks the nodes as FAIL, as a FAIL message does. */
  fail(...nodes: ClusterNode[]): void {
    for (const node of nodes) setFailing(this.state, node);
  }

  dropSlots(node: ClusterNode): void {
    for (const [first, last] of node.slots.ranges) deleteSlotRange(this.state, node, first, last);
  }

  /** Does the work that the node has put off until the end of its input. */
  beforeSleep(): void {
    runBeforeSleep(this.state);
  }

  /** The messages on the current outbound link to that node. */
  sentTo(node: ClusterNode): RecordingLink['sent'] {
    if (!(node.link instanceof RecordingLink)) throw new Error(`there is no link to ${node.id}`);
    return node.link.sent;
  }

  typesSentTo(node: ClusterNode): string[] {
    return this.sentTo(node).map(({ type }) => type);
  }

  eventsOf<K extends ClusterEvent['kind']>(kind: K): Extract<ClusterEvent, { kind: K }>[] {
    return this.events.filter((event): event is Extract<ClusterEvent, { kind: K }> => event.kind === kind);
  }

  override connect(_ip: string, busPort: number): BusLink | null {
    this.connects.push(busPort);
    return new RecordingLink({ inbound: false, createdAtMs: this.now });
  }

  override log(level: string, text: string): void {
    super.log(level, text);
    this.levels.set(text, level);
  }

  override emit(event: ClusterEvent): void {
    this.events.push(event);
  }
}
