/** The commands and timers of a run, indexed to tell which of them could have come in another order. */
import type { ByteString } from '../server/resp/byte-string.js';
import { groupedBy } from './diagnosis/history.js';
import { canMissWrite, nodeNumberOf } from './lagging-reads.js';
import {
  commandSignatureOf,
  commandsConflict,
  isAwaitedBy,
  mayOvertake,
  type TracedCommand,
} from './trace.js';
import { hasUndeclaredKeys, sharesUndeclaredKey } from './undeclared-keys.js';

/** How many later commands of each other connection may overtake a delayed command. */
export const OVERTAKE_LOOKAHEAD = 64;

export class TracedCommandLookup {
  readonly #tasks: readonly TracedCommand[];
  /** The commands that clients sent, without timers, pushes and commands that were already blocked. */
  readonly #commands: readonly TracedCommand[];
  readonly #positions = new Map<TracedCommand, number>();
  /** For each key and connection, its commands in order. */
  readonly #users = new Map<ByteString, Map<number, TracedCommand[]>>();
  /** For each connection, its commands in order: all, and those that use a key without naming it. */
  readonly #sent = new Map<number, { readonly all: TracedCommand[]; readonly unnamed: TracedCommand[] }>();
  readonly #lastReplicaRead = new Map<ByteString, number>();
  readonly #usedConnections = new Set<number>();
  /**
   * The dependencies between commands: `get(connection).get(command)` is the position of the last command on
   * `connection` whose reply `command` has waited for.
   */
  readonly #awaited = new Map<number, Map<TracedCommand, number>>();
  /** For each node, the last command that it has answered. */
  readonly #lastAnswered = new Map<string, TracedCommand>();
  /** For the position of each command, the position of the first command of its pipeline. */
  readonly #pipelineStarts: number[] = [];
  #overlapping: Set<TracedCommand> | undefined;
  /** When the last command or timer began. */
  readonly endMs: number;

  constructor(tasks: readonly TracedCommand[]) {
    this.#tasks = tasks;
    this.#commands = tasks.filter(({ isPassive }) => !isPassive);
    this.endMs = tasks.reduce((latest, { arrivedAtMs }) => Math.max(latest, arrivedAtMs), 0);
    for (const [position, command] of this.#commands.entries()) {
      const { connection } = command;
      this.#positions.set(command, position);
      if (command.role !== 'housekeeping') this.#usedConnections.add(connection);
      if (command.role !== 'housekeeping' && command.isAnsweredDuringFaults)
        this.#lastAnswered.set(command.node, command);
      const sent = this.#sent.get(connection) ?? { all: [], unnamed: [] };
      this.#sent.set(connection, sent);
      const previous = sent.all.at(-1);
      const start = previous?.isPipelined ? this.#pipelineStarts[this.#positionOf(previous)] : undefined;
      this.#pipelineStarts.push(start ?? position);
      sent.all.push(command);
      if (hasUndeclaredKeys(command)) sent.unnamed.push(command);
      for (const key of command.keys) {
        const users = this.#users.get(key) ?? new Map<number, TracedCommand[]>();
        this.#users.set(key, users);
        if (!users.get(connection)?.push(command)) users.set(connection, [command]);
        if (command.isOnReplica && command.slot !== null) this.#lastReplicaRead.set(key, position);
      }
    }
  }

  /** Whether some key is used more than once, and written. */
  get hasConflicts(): boolean {
    return [...this.#users.values()].some((users) => {
      const all = [...users.values()].flat().filter(({ name }) => name !== 'MULTI');
      return all.length > 1 && all.some(({ mayWrite }) => mayWrite);
    });
  }

  isUsed(connection: number): boolean {
    return this.#usedConnections.has(connection);
  }

  isLastOnNode(command: TracedCommand): boolean {
    return this.#lastAnswered.get(command.node) === command;
  }

  /** Whether a connection that is not in `connections` sends a command after `target`. */
  hasOthersAfter(target: TracedCommand, connections: readonly number[]): boolean {
    return [...this.#sent].some(
      ([connection, { all }]) =>
        !connections.includes(connection) && this.#firstAfter(all, target) < all.length,
    );
  }

  /**
   * Groups conflicting commands by connection. Leaves out a command if its sender first awaited a reply from
   * an earlier group, because that command is never sent while the earlier group is delayed.
   */
  byConnection(rivals: readonly TracedCommand[]): TracedCommand[][] {
    const groups: TracedCommand[][] = [];
    for (const all of groupedBy(rivals, ({ connection }) => String(connection)).values()) {
      const free = all.filter(
        (one) => !groups.some(([first]) => this.#waitedFor(one, first as TracedCommand)),
      );
      if (free.length > 0) groups.push(free);
    }
    return groups;
  }

  isReadFromReplicaAfter(write: TracedCommand): boolean {
    return write.keys.some((key) => (this.#lastReplicaRead.get(key) ?? -1) > this.#positionOf(write));
  }

  isReadUnnamedFromReplicaAfter(write: TracedCommand): boolean {
    return [...this.#sent.values()].some(({ all, unnamed }) => {
      const reads = hasUndeclaredKeys(write) ? all : unnamed;
      return (
        reads[0]?.isOnReplica === true &&
        reads.slice(this.#firstAfter(reads, write)).some((read) => sharesUndeclaredKey(write, read))
      );
    });
  }

  /**
   * Returns the node numbers of the replicas from which the written data is read later. A `stale-read` fault
   * is tried on each of them alone. The result is empty if there is only one and no WAIT follows, because
   * delaying that replica then equals delaying all replicas.
   */
  replicasToLagAfter(write: TracedCommand): number[] {
    if (!this.isReadFromReplicaAfter(write) && !this.isReadUnnamedFromReplicaAfter(write)) return [];
    const later = this.#commands.slice(this.#positionOf(write)).filter(({ shard }) => shard === write.shard);
    const reads = later.filter((read) => canMissWrite(read, write, { replica: nodeNumberOf(read) }));
    const replicas = [...new Set(reads.map(nodeNumberOf))];
    return replicas.length > 1 || later.some(({ name }) => name.startsWith('WAIT')) ? replicas : [];
  }

  /**
   * Whether the master of the write gets another command before a client waits for the replicas or reads from
   * them.
   */
  isMasterUsedAfter(write: TracedCommand): boolean {
    for (let position = this.#positionOf(write) + 1; position < this.#commands.length; position++) {
      const { shard, role, isOnReplica, name, text } = this.#commands[position] as TracedCommand;
      if (shard !== write.shard || role === 'housekeeping' || text.startsWith('WAIT 0 ')) continue;
      return !isOnReplica && !name.startsWith('WAIT');
    }
    return false;
  }

  /** The EXEC that belongs to a MULTI; for any other command, itself. */
  endOf(target: TracedCommand): TracedCommand {
    if (target.name !== 'MULTI') return target;
    for (let position = this.#positionOf(target); position < this.#commands.length; position++) {
      const other = this.#commands[position];
      if (other?.name === 'EXEC' && other.connection === target.connection) return other;
    }
    return target;
  }

  /** The first later command of another connection that did not wait for the reply to `target`. */
  firstConcurrentWith(target: TracedCommand): TracedCommand | undefined {
    const start = this.#positionOf(target);
    return this.#commands
      .slice(start, start + OVERTAKE_LOOKAHEAD)
      .find((other) => other.connection !== target.connection && !this.#waitedFor(other, target));
  }

  /**
   * The later commands that conflict with `target` and did not wait for its reply, in order. `hasMore` is
   * true if OVERTAKE_LOOKAHEAD cut the list short.
   */
  rivalsOf(target: TracedCommand): { readonly rivals: TracedCommand[]; readonly hasMore: boolean } {
    const isRival = (other: TracedCommand): boolean =>
      commandsConflict(target, other) && this.#mayPass(other, target);
    const rivals = new Set<TracedCommand>();
    let hasMore = false;
    for (const key of target.keys)
      for (const [connection, commands] of this.#users.get(key) ?? []) {
        if (connection === target.connection) continue;
        const first = this.#firstAfter(commands, target);
        for (const other of commands.slice(first, first + OVERTAKE_LOOKAHEAD))
          if (isRival(other)) rivals.add(other);
        const next = commands[first + OVERTAKE_LOOKAHEAD];
        hasMore ||= next !== undefined && !this.#waitedFor(next, target);
      }
    return {
      rivals: [...rivals].sort((one, other) => this.#positionOf(one) - this.#positionOf(other)),
      hasMore,
    };
  }

  /** Like rivalsOf(), but for conflicts on a key that one of the two commands uses without naming it. */
  unnamedRivalsOf(target: TracedCommand): { readonly rivals: TracedCommand[]; readonly hasMore: boolean } {
    const whole = this.endOf(target);
    const rivals: TracedCommand[] = [];
    let hasMore = false;
    for (const [connection, { all, unnamed }] of this.#sent) {
      if (connection === target.connection) continue;
      const commands = hasUndeclaredKeys(whole) ? all : unnamed;
      let found = 0;
      for (let index = this.#firstAfter(commands, target); index < commands.length; index++) {
        const other = commands[index] as TracedCommand;
        if (!mayOvertake(target, other) || !(whole.mayWrite || other.mayWrite)) continue;
        if (
          !this.#mayPass(other, target) ||
          !sharesUndeclaredKey(whole, other) ||
          commandsConflict(target, other)
        )
          continue;
        if (++found > OVERTAKE_LOOKAHEAD) break;
        rivals.push(other);
      }
      hasMore ||= found > OVERTAKE_LOOKAHEAD;
    }
    return { rivals: rivals.sort((one, other) => this.#positionOf(one) - this.#positionOf(other)), hasMore };
  }

  /**
   * Counts the commands that have the same name and key as `rival` and could overtake `target`. Only those
   * after `target`, up to and including `rival`, are counted.
   */
  countAlikeUntil(target: TracedCommand, rival: TracedCommand): number {
    return this.#commands
      .slice(this.#positionOf(target) + 1, this.#positionOf(rival) + 1)
      .filter(
        (other) => isAwaitedBy(target, other, commandSignatureOf(rival)) && this.#mayPass(other, target),
      ).length;
  }

  /** Whether another command or timer was pending at the same time as `task`. */
  overlapsAnother(task: TracedCommand): boolean {
    this.#overlapping ??= overlapping(this.#tasks.filter(({ name }) => name !== 'MULTI'));
    return this.#overlapping.has(task);
  }

  #firstAfter(commands: readonly TracedCommand[], target: TracedCommand): number {
    let [low, high] = [0, commands.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#positionOf(commands[middle] as TracedCommand) > this.#positionOf(target)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /**
   * Whether `later` can run before `target`, because its sender did not need the reply to `target`. Code that
   * follows a pipeline is assumed to need only its first reply, since all of them arrive together.
   */
  #mayPass(later: TracedCommand, target: TracedCommand): boolean {
    if (target.role === 'pipelined-exec') return !this.#waitedFor(later, target);
    return (
      (this.#pipelineStarts[this.#lastAwaited(later, target.connection)] ?? -1) < this.#positionOf(target)
    );
  }

  #waitedFor(later: TracedCommand, target: TracedCommand): boolean {
    return this.#lastAwaited(later, target.connection) >= this.#positionOf(target);
  }

  #lastAwaited(later: TracedCommand, connection: number): number {
    let awaited = this.#awaited.get(connection);
    if (awaited === undefined) {
      awaited = new Map();
      this.#awaited.set(connection, awaited);
      for (const command of this.#commands) {
        let before = command.follows;
        while (before !== null && before.id === null) before = before.follows;
        if (before !== null)
          awaited.set(
            command,
            before.connection === connection ? this.#positionOf(before) : (awaited.get(before) ?? -1),
          );
      }
    }
    return awaited.get(later) ?? -1;
  }

  #positionOf(tracedCommand: TracedCommand): number {
    return this.#positions.get(tracedCommand) ?? -1;
  }
}

function overlapping(tasks: readonly TracedCommand[]): Set<TracedCommand> {
  const found = new Set<TracedCommand>();
  let longest: TracedCommand | undefined;
  for (const task of tasks.toSorted((one, other) => one.startStep - other.startStep)) {
    if (longest !== undefined && task.startStep < longest.endStep) found.add(task).add(longest);
    if (longest === undefined || task.endStep > longest.endStep) longest = task;
  }
  return found;
}
