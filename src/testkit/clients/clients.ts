/** The clients of a cluster: faults on their connections, what they send and wait for, and how much of it. */

import type { Duplex } from 'node:stream';
import { invalid } from '../../base/arguments.js';
import { limitOf } from '../../base/limit.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { Network } from '../../network/network.js';
import { noSuchNode } from '../../protocol/node-directory.js';
import type {
  BlockedClientOf,
  RecordOptionsOf,
  WhenBlockedOptionsOf,
  WhenCommandOptionsOf,
} from '../../protocol/types/clients.js';
import type { HitOptions } from '../../protocol/types/faults.js';
import { type LostWrite, WriteLedger } from '../data/write-ledger.js';
import type { EventLog } from '../events/event-log.js';
import { type CallFilter, callPredicate } from '../faults/call-filter.js';
import { type CallWatcher, NodeDoor } from '../faults/client-door.js';
import type { ClientFault, ClientFaultSpec } from '../faults/client-fault.js';
import { ClientFaults } from '../faults/client-faults.js';
import { type CommandCall, shownArguments } from '../faults/command-call.js';
import type { FaultBook } from '../faults/fault-book.js';
import type { LatestCommand } from '../faults/latest-commands.js';
import { type MessageNames, messageOf } from '../faults/message.js';
import { framePredicate, type MessageFilter, withDefaultScope } from '../faults/message-filter.js';
import type { HazardDetector } from '../hazards/hazard-detector.js';
import type { TestNode } from '../nodes/test-node.js';
import { type ClientCounters, Counters } from './counters.js';
import { memoryConnector } from './ioredis-connector.js';

/** Options of `whenCommand()`. */
export type WhenCommandOptions = WhenCommandOptionsOf<TestNode>;

/** Options of `whenBlocked()`. */
export type WhenBlockedOptions = WhenBlockedOptionsOf<TestNode>;

/** What `record()` adds to the event log. */
export type RecordOptions = RecordOptionsOf<TestNode>;

/** A client that is waiting in a blocking command. */
export type BlockedClient = BlockedClientOf<TestNode>;

/** What the clients' part needs of its cluster. */
export interface ClientsOwner {
  readonly pump: RealTimePump;
  readonly network: Network;
  readonly log: EventLog;
  readonly book: FaultBook;
  readonly names: MessageNames;
  readonly nodes: readonly TestNode[];
  /** By its id, `host:port` or port. */
  node(which: string | number): TestNode;
  waitInRealTime(condition: () => boolean, what: () => string, timeoutMs?: number): Promise<void>;
}

export class Clients {
  readonly #owner: ClientsOwner;
  /** Faults on clients, of some nodes or all. */
  readonly faults: ClientFaults;
  readonly #watchers = new Set<CallWatcher>();
  readonly #doors = new Map<TestNode, NodeDoor>();
  readonly #ledger: WriteLedger;
  #hazards: HazardDetector | null = null;
  readonly counters = new Counters(() => [...this.#doors.values()].map(({ counters }) => counters));

  constructor(owner: ClientsOwner) {
    this.#owner = owner;
    this.faults = new ClientFaults(owner.network, owner.book);
    this.#ledger = new WriteLedger(() => owner.nodes);
    owner.log.onEvent((entry) => this.#ledger.onEvent(entry));
  }

  inject(fault: ClientFaultSpec, filter: CallFilter & HitOptions = {}): ClientFault {
    return this.faults.inject(null, fault, filter);
  }

  connect(node?: TestNode): Duplex {
    const to =
      node ??
      this.#owner.nodes.find(({ isRunning, role }) => isRunning && role === 'master') ??
      noSuchNode('there is no running master');
    return to.createConnection();
  }

  get Connector(): never {
    return memoryConnector((port) => this.#owner.node(port)) as never;
  }

  async whenCommand(command: string, options: WhenCommandOptions = {}): Promise<readonly CommandCall[]> {
    const call = 'whenCommand()';
    const { node, times = 1, timeout: _, limit: _limit, timeoutMs: _timeoutMs, ...filter } = options;
    const isMeant = callPredicate(call, { ...filter, command });
    const calls: CommandCall[] = [];
    const watch: CallWatcher = (incoming) => {
      if (node !== undefined && incoming.call.node !== node) return;
      if (isMeant(incoming)) calls.push(incoming.call);
    };
    this.#watchers.add(watch);
    try {
      await this.#owner.waitInRealTime(
        () => calls.length >= times,
        () => `${times} ${command}, saw ${calls.length}`,
        limitOf(call, options),
      );
      return calls;
    } finally {
      this.#watchers.delete(watch);
    }
  }

  async whenBlocked(key?: string, options: WhenBlockedOptions = {}): Promise<readonly BlockedClient[]> {
    const call = 'whenBlocked()';
    const found = (): BlockedClient[] =>
      this.blockedClients.filter(
        ({ node, keys }) =>
          (options.node === undefined || node === options.node) && (key === undefined || keys.includes(key)),
      );
    await this.#owner.waitInRealTime(
      () => found().length > 0,
      () => `a client to block on ${key ?? 'any key'}`,
      limitOf(call, options),
    );
    return found();
  }

  get blockedClients(): readonly BlockedClient[] {
    return this.#owner.nodes
      .filter(({ isRunning }) => isRunning)
      .flatMap((node) =>
        node.instance.node.blockedOnKeys.waiters.map(({ session, command, wait }) => ({
          node,
          client: { id: session.id, name: session.name, address: session.address },
          command: command.fullName.toUpperCase(),
          keys: wait.keys.map((key) => Buffer.from(key, 'latin1').toString('utf8')),
        })),
      );
  }

  record(options: RecordOptions): Disposable {
    if (options.commands === undefined && options.messages === undefined)
      invalid('record()', 'needs commands or messages, as in { commands: true }');
    const ends: (() => void)[] = [];
    if (options.commands !== undefined)
      ends.push(this.#recordCommands(options.commands === true ? {} : options.commands));
    if (options.messages !== undefined)
      ends.push(this.#recordMessages(options.messages === true ? {} : options.messages));
    return {
      [Symbol.dispose]: () => {
        for (const end of ends) end();
      },
    };
  }

  lostWrites(): readonly LostWrite[] {
    return this.#ledger.lost;
  }

  get hazards(): HazardDetector {
    return (
      this.#hazards ??
      invalid(
        'clusterHazards()',
        'hazards are not recorded. Start with the option hazards: true, or with --hazards.',
      )
    );
  }

  recordHazards(detector: HazardDetector): void {
    this.#hazards = detector;
    for (const door of this.#doors.values()) door.hazards = detector;
  }

  countersOf(node: TestNode): Counters {
    return new Counters(() => this.#countersOf(node));
  }

  /** Counts and gates the clients of a node that came to the cluster. */
  watch(node: TestNode): void {
    const nowMs = (): number => this.#owner.pump.clock.nowMs();
    const door = new NodeDoor(node, this.faults, this.#watchers, nowMs, (session, command, argv) =>
      this.#ledger.onWrite(node, session, command, argv, nowMs()),
    );
    door.hazards = this.#hazards;
    this.#doors.set(node, door);
    node.instance.gate = door;
  }

  /** Forgets counters and lost writes. */
  reset(): void {
    this.#ledger.clear();
    const members = new Set(this.#owner.nodes);
    for (const node of this.#doors.keys()) if (!members.has(node)) this.#doors.delete(node);
    this.#hazards?.reset();
    for (const { counters, latest } of this.#doors.values()) {
      counters.reset();
      latest.clear();
    }
  }

  /** What clients sent to a node last, oldest first. */
  latestOf(node: TestNode): readonly LatestCommand[] {
    return this.#doors.get(node)?.latest.list ?? [];
  }

  #countersOf(node: TestNode): readonly ClientCounters[] {
    const door = this.#doors.get(node);
    return door === undefined ? [] : [door.counters];
  }

  #recordCommands(filter: CallFilter): () => void {
    const isMeant = callPredicate('record()', filter);
    const watch: CallWatcher = (incoming) => {
      if (!isMeant(incoming)) return;
      const { atMs, node, command, client } = incoming.call;
      const args = shownArguments(incoming);
      const who = client.name === '' ? client.address : client.name;
      this.#owner.log.record({
        atMs,
        node: node.name,
        event: { kind: 'command', command, args, client: who },
      });
    };
    this.#watchers.add(watch);
    return () => this.#watchers.delete(watch);
  }

  #recordMessages(filter: MessageFilter): () => void {
    const isMeant = framePredicate(
      'record()',
      withDefaultScope(filter, this.#owner.nodes),
      this.#owner.names,
    );
    return this.#owner.network.addTap((frame, fate) => {
      if (!isMeant(frame)) return false;
      const { type, to, summary } = messageOf(frame, this.#owner.names);
      this.#owner.log.record({
        atMs: this.#owner.pump.clock.nowMs(),
        node: this.#owner.names.nodeOfHost(frame.from)?.name ?? frame.from,
        event: { kind: 'message', type, to: to?.name ?? frame.to, fate, summary },
      });
      return true;
    });
  }
}
