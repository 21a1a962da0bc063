/**
 * Decides from a snapshot of the process table whether other programs only wait for the run's Node.js
 * processes.
 */
import { type Hold, REDIS_PROGRAM } from './hold.js';
import type { Member } from './members.js';
import { type ProcessEntry, SHELL } from './process-table/process-table.js';

export class IdlePrograms {
  readonly #entries: readonly ProcessEntry[];
  readonly #members: readonly Pick<Member, 'pid' | 'parentPid'>[];

  constructor(entries: readonly ProcessEntry[], members: readonly Pick<Member, 'pid' | 'parentPid'>[]) {
    this.#entries = entries;
    this.#members = members;
  }

  /**
   * Returns the topmost programs in a snapshot of the process table, except those below a child that only
   * waits for Node.js.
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
   * @param isLeftBehind whether to ignore everything but a real Redis and a starting Node.js process.
   */
  holdOf({ pid, name, state }: ProcessEntry, isLeftBehind: boolean): Hold | null {
    for (const entry of this.#entries) {
      const hold = entry.parent === pid ? this.holdOf(entry, isLeftBehind) : null;
      if (hold !== null) return hold;
    }
    const isWrapper = this.leadsToMember(pid);
    // A sleeping program is idle only if it has a Node.js descendant. Otherwise it may be a server or a
    // compiler with timers of its own.
    if (state === 'passive' || (state === 'asleep' && isWrapper)) return null;
    // Node.js, a running shell or a running wrapper is probably about to produce the next connected process.
    const isStarting = name === 'node' || (state === 'running' && (isWrapper || SHELL.test(name)));
    return isStarting ? { kind: 'starting', what: name } : holdOfProgram(name, isLeftBehind);
  }
}

export function holdOfProgram(name: string, isLeftBehind: boolean): Hold | null {
  return isLeftBehind && !REDIS_PROGRAM.test(name) ? null : { kind: 'child', what: name };
}
