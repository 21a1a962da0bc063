/** The clients of a cluster: faults on their connections, what they send and wait for, and how much of it. */

import type { Duplex } from 'node:stream';
import { invalid } from '../../base/arguments.js';
import { limitOf } from '../../base/limit.js';
import { noSuchNode } from '../../protocol/node-directory.js';
import { fromByteString } from '../../resp/byte-string.js';
import type { Core } from '../core.js';
import { WriteLedger } from '../data/write-ledger.js';
import { callPredicate } from '../faults/call-filter.js';
import { type CallWatcher, NodeDoor } from '../faults/client-door.js';
import { ClientFaults } from '../faults/client-faults.js';
import { shownArguments } from '../faults/command-call.js';
import type { FaultBook } from '../faults/fault-book.js';
import type { LatestCommand } from '../faults/latest-commands.js';
import { messageOf } from '../faults/message.js';
import { framePredicate, withDefaultScope } from '../faults/message-filter.js';
import type { HazardDetector } from '../hazards/hazard-detector.js';
import type { TestNode } from '../nodes/test-node.js';
import type { Time } from '../time/time.js';
import type {
  BlockedClient,
  CallFilter,
  CommandCall,
  LostWrite,
  MessageFilter,
  RecordOptions,
  WhenBlockedOptions,
  WhenCommandOptions,
} from '../types.js';
import { Counters } from './counters.js';
import { memoryConnector } from './ioredis-connector.js';

type Parts = Core & { readonly time: Time; readonly faults: FaultBook };

export class Clients {
  readonly #kit: Parts;
  /** Faults on clients, of some nodes or all. */
  readonly faults: ClientFaults;
  readonly #watchers = new Set<CallWatcher>();
  readonly #doors = new Map<TestNode, NodeDoor>();
  readonly #ledger: WriteLedger;
  #hazards: HazardDetector | null = null;
  readonly counters = new Counters(() => [...this.#doors.values()].map(({ counters }) => counters));

  constructor(kit: Parts) {
    this.#kit = kit;
    this.faults = new ClientFaults(kit.network, kit.faults);
    this.#ledger = new WriteLedger(() => kit.members);
    kit.log.onEvent((entry) => this.#ledger.onEvent(entry));
  }

  connect(node?: TestNode): Duplex {
    const { topology, nodes } = this.#kit;
    const to =
      node ?? topology.endpoint?.primary ?? nodes.masters[0] ?? noSuchNode('there is no running master');
    return to.createConnection();
  }

  get Connector(): never {
    const { topology, nodes } = this.#kit;
    return memoryConnector((port) =>
      port === topology.endpoint?.port ? topology.endpoint.primary : nodes.node(port),
    ) as never;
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
      await this.#kit.time.waitInRealTime(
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
    await this.#kit.time.waitInRealTime(
      () => found().length > 0,
      () => `a client to block on ${key ?? 'any key'}`,
      limitOf(call, options),
    );
    return found();
  }

  get blockedClients(): readonly BlockedClient[] {
    return this.#kit.members
      .filter(({ isRunning }) => isRunning)
      .flatMap((node) =>
        node.instance.node.blockedOnKeys.waiters.map(({ session, command, wait }) => ({
          node,
          client: { id: session.id, name: session.name, address: session.address },
          command: command.fullName.toUpperCase(),
          keys: wait.keys.map((key) => fromByteString(key)),
        })),
      );
  }

  record({ commands, messages }: RecordOptions): Disposable {
    if (commands === undefined && messages === undefined)
      invalid('record()', 'needs commands or messages, as in { commands: true }');
    // Both filters are checked before either recording starts.
    const watch = commands && this.#commandRecorder(commands === true ? {} : commands);
    const removeTap = messages && this.#recordMessages(messages === true ? {} : messages);
    if (watch !== undefined) this.#watchers.add(watch);
    return {
      [Symbol.dispose]: () => {
        if (watch !== undefined) this.#watchers.delete(watch);
        removeTap?.();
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
    return new Counters(() => [this.#doors.get(node)?.counters ?? []].flat());
  }

  /** Counts and gates the clients of a node that came to the cluster. */
  watch(node: TestNode): void {
    const nowMs = (): number => this.#kit.pump.clock.nowMs();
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
    const members = new Set(this.#kit.members);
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

  #commandRecorder(filter: CallFilter): CallWatcher {
    const isMeant = callPredicate('record()', filter);
    return (incoming) => {
      if (!isMeant(incoming)) return;
      const { node, command, client } = incoming.call;
      const args = shownArguments(incoming);
      this.#kit.record(node.name, { kind: 'command', command, args, client: client.name || client.address });
    };
  }

  #recordMessages(filter: MessageFilter): () => void {
    const { members, names, network } = this.#kit;
    const isMeant = framePredicate('record()', withDefaultScope(filter, members), names);
    return network.addTap((frame, fate) => {
      if (!isMeant(frame)) return false;
      const { type, summary } = messageOf(frame, names);
      this.#kit.record(frame.from, { kind: 'message', type, to: frame.to, fate, summary });
      return true;
    });
  }
}
