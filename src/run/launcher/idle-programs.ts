/**
 * Decides from a snapshot of the process table whether programs such as sh or make are idle, because they
 * only wait for the run's Node.js processes.
 */
import { type ClockHold, REDIS_PROCESS_NAME } from './hold.js';
import type { ConnectedThread } from './members.js';
import { type ProcessEntry, SHELL_PROCESS_NAME } from './process-table/process-table.js';

export class ProgramIdleDetector {
  readonly #entries: readonly ProcessEntry[];
  readonly #members: readonly Pick<ConnectedThread, 'pid' | 'parentPid'>[];

  constructor(
    entries: readonly ProcessEntry[],
    members: readonly Pick<ConnectedThread, 'pid' | 'parentPid'>[],
  ) {
    this.#entries = entries;
    this.#members = members;
  }

  /**
   * Returns the programs whose parent is not in the snapshot, or is a Node.js process of the run.
   * @param accounted the pids that need no check. If such a process only waits for Node.js, as a shell does,
   * its children are left out.
   */
  rootsBeside(accounted: ReadonlySet<number>): ProcessEntry[] {
    return this.#entries.filter(
      ({ parent }) =>
        this.#members.some(({ pid }) => pid === parent) ||
        !(accounted.has(parent) || this.#entries.some(({ pid }) => pid === parent)),
    );
  }

  /** Whether a program is waiting for input, which may be the output of a Node.js process. */
  get hasReader(): boolean {
    return this.#entries.some(({ pid, state }) => state === 'passive' && !this.leadsToMember(pid));
  }

  /**
   * Whether a process has a descendant that is connected to the launcher. The pids in `except` are ignored.
   */
  leadsToMember(ancestor: number, except: ReadonlySet<number> = new Set()): boolean {
    return (
      this.#members.some(({ pid, parentPid }) => parentPid === ancestor && !except.has(pid)) ||
      this.#entries.some(
        ({ pid, parent }) => parent === ancestor && !except.has(pid) && this.leadsToMember(pid),
      )
    );
  }

  /**
   * Returns why a program or one of its descendants prevents a clock jump, or null if all are idle.
   * @param isLeftBehind whether advance() has given up waiting for this program. Only a real Redis server or
   * a starting Node.js process then prevents the jump.
   */
  holdOf({ pid, name, state }: ProcessEntry, isLeftBehind: boolean): ClockHold | null {
    for (const entry of this.#entries) {
      const hold = entry.parent === pid ? this.holdOf(entry, isLeftBehind) : null;
      if (hold !== null) return hold;
    }
    const isWrapper = this.leadsToMember(pid);
    // `asleep` means that it is unknown what the program waits for. If it has a Node.js descendant, assume
    // that it waits for that. Otherwise it may be a server or a compiler with timers of its own.
    if (state === 'passive' || (state === 'asleep' && isWrapper)) return null;
    // A new Node.js process will probably connect to the launcher soon if this program is Node.js itself. The
    // same holds for a busy shell, and for a busy program that already has a Node.js descendant.
    const isStarting =
      name === 'node' || (state === 'running' && (isWrapper || SHELL_PROCESS_NAME.test(name)));
    return isStarting ? { kind: 'starting', what: name } : clockHoldOfProgram(name, isLeftBehind);
  }
}

export function clockHoldOfProgram(name: string, isLeftBehind: boolean): ClockHold | null {
  return isLeftBehind && !REDIS_PROCESS_NAME.test(name) ? null : { kind: 'child', what: name };
}
