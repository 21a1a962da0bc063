/** Stands between one node and its clients: it counts and records their commands, and applies faults. */

import { localNodeUsage } from '../../../runtime/natives.js';
import type { KnownCommand } from '../../../server/commands/known-command.js';
import type { QueuedCommand, Session } from '../../../server/commands/session.js';
import type {
  CommandAction,
  DatasetChange,
  ScriptCommand,
  WriteOutcome,
} from '../../../server/node/clients/command-interceptor.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { ErrorReply, Reply } from '../../../server/resp/reply.js';
import type { Clock } from '../../../server/time/clock.js';
import type { AcceptDecision, ClientInterceptor } from '../../../server/virtual-network/client-link.js';
import type { LostWriteTracker } from '../data/lost-writes/lost-write-tracker.js';
import type { IncomingCall } from '../faults/call-filter.js';
import type { ClientFaults } from '../faults/client-faults.js';
import { toCommandCall } from '../faults/command-call.js';
import { LatestCommands } from '../faults/latest-commands.js';
import type { HazardDetector } from '../hazards/hazard-detector.js';
import type { ReconnectingClients } from '../lifecycle/reconnecting-clients.js';
import type { MonotonicStreamIds } from '../lifecycle/stream-ids.js';
import type { TestNode } from '../nodes/test-node.js';
import type { AbsoluteDeadlines } from '../time/absolute-deadlines.js';
import type { ClockSkewWarnings } from '../time/clock-skew-warnings.js';
import { reportIfDateIsRead } from '../time/date-readings.js';
import type { CommandCall } from '../types.js';
import { ClientCounters } from './counters.js';
import type { GlideRecovery } from './glide-recovery.js';
import type { RedirectedBatches } from './redirected-batches.js';

export interface ExecutedCommand extends QueuedCommand {
  readonly reply: Reply;
  /** Whether the command has changed any data. */
  readonly hasChanged: boolean;
}

/** Sees every command of a client before any fault triggers. */
export type CommandWatcher = (incoming: IncomingCall) => void;

/** Sees the reply to a client's command. `argv` is the same array that a CommandWatcher saw. */
export type ReplyWatcher = (argv: readonly ByteString[], reply: Reply) => void;

/** The state that the interceptors of all nodes share. */
export interface InterceptorContext {
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly faults: ClientFaults;
  readonly watchers: Set<CommandWatcher>;
  readonly replyWatchers: Set<ReplyWatcher>;
  readonly lostWriteTracker: LostWriteTracker;
  readonly glide: GlideRecovery;
  readonly batches: RedirectedBatches;
  readonly reconnecting: ReconnectingClients;
  readonly streamIds: MonotonicStreamIds;
  readonly clockSkewWarnings: ClockSkewWarnings;
  readonly deadlines: AbsoluteDeadlines;
  hazards: HazardDetector | null;
  onExecuted: ((node: TestNode, session: Session, call: ExecutedCommand) => void) | null;
  commandCount: number;
}

export class NodeInterceptor implements ClientInterceptor {
  readonly counters = new ClientCounters();
  readonly latest = new LatestCommands();
  /** The library names of the clients that the node has disconnected since it last accepted a connection. */
  readonly droppedLibraries = new Set<string>();
  readonly #node: TestNode;
  readonly #shared: InterceptorContext;

  constructor(node: TestNode, shared: InterceptorContext) {
    this.#node = node;
    this.#shared = shared;
  }

  get streamIds(): MonotonicStreamIds {
    return this.#shared.streamIds;
  }

  onConnect(address: string): AcceptDecision {
    const outcome = this.#shared.faults.onConnect(this.#node, address);
    if (outcome !== 'accept') this.counters.refused++;
    return outcome;
  }

  onPortClosed(): void {
    this.#shared.faults.onPortClosed(this.#node);
  }

  onAccepted(): void {
    this.counters.opened++;
    this.droppedLibraries.clear();
    this.#shared.reconnecting.onAccepted();
    this.#shared.clockSkewWarnings.onClient();
  }

  onCommand(session: Session, argv: readonly ByteString[]): CommandAction | null {
    const { clock, faults, watchers, hazards, deadlines } = this.#shared;
    const node = this.#node;
    const { commands } = node.backendNode.node;
    const command = commands.resolve(argv);
    this.#shared.commandCount++;
    localNodeUsage.commandCount++;
    this.counters.countCommand(command, argv);
    this.latest.add(session, argv, commands.get(argv[0] ?? '')?.fullName);
    this.#shared.batches.onCommand(session);
    hazards?.onCommand(node, session, argv);
    if (command !== undefined) deadlines.onCommand(command, argv);
    reportIfDateIsRead(argv);
    if (watchers.size === 0 && faults.isEmpty) return null;
    let call: CommandCall | undefined;
    const incoming: IncomingCall = {
      session,
      argv,
      command,
      get call() {
        call ??= toCommandCall(node, session, command, argv, clock.nowMs());
        return call;
      },
    };
    for (const watch of watchers) watch(incoming);
    return faults.actionOf(incoming);
  }

  onScriptCall(call: ScriptCommand): void {
    this.#shared.deadlines.onCommand(call.command, call.argv);
    reportIfDateIsRead(call.argv);
    this.#shared.hazards?.onScriptCall(this.#node, call);
  }

  onExecuted(
    session: Session,
    command: KnownCommand,
    argv: readonly ByteString[],
    reply: Reply,
    hasChanged: boolean,
  ): void {
    this.#shared.onExecuted?.(this.#node, session, { command, argv, reply, hasChanged });
  }

  onReply(argv: readonly ByteString[], reply: Reply): void {
    this.latest.addReply(argv, reply);
    for (const watch of this.#shared.replyWatchers) watch(argv, reply);
  }

  onErrorReply(session: Session, error: ErrorReply): void {
    const { code } = error;
    this.#shared.clockSkewWarnings.onErrorReply(error);
    if (code === 'MOVED') {
      this.counters.moved++;
      this.#shared.reconnecting.onMoved();
      this.#shared.batches.onMoved(this.#node, session, error.text);
    } else if (code === 'ASK') this.counters.ask++;
  }

  onClosed(session: Session): void {
    this.#shared.glide.onClosed(this.#node, session);
    this.#shared.reconnecting.onClosed(session);
    this.#shared.streamIds.readers.onClosed(session);
    this.counters.closed++;
    if (!session.isClosedByClient) this.droppedLibraries.add(session.libName);
  }

  onStopping(sessions: readonly Session[]): void {
    this.#shared.clockSkewWarnings.onStopping(this.#node, sessions);
  }

  onWrite(session: Session, command: KnownCommand, argv: readonly ByteString[], outcome: WriteOutcome): void {
    this.#shared.lostWriteTracker.onWrite(
      this.#node,
      session,
      command,
      argv,
      outcome,
      this.#shared.clock.nowMs(),
    );
  }

  onDataset(change: DatasetChange): void {
    this.#shared.lostWriteTracker.onDataset(this.#node, change, this.#shared.clock.nowMs());
  }
}
