/** The faults of a run that last beyond their command, and when each of them ends. */
import type { TracedCommand } from '../trace.js';
import type { CommandScheduler } from './command-scheduler.js';
import type { InterceptedConnection } from './intercepted-connection.js';

export interface LastingFault {
  /** Whether the fault changes the nodes, and so must end before another fault changes the topology. */
  readonly affectsNodes: boolean;
  /** Whether withFaults() waits for the fault to end on its own. */
  readonly isAwaited?: boolean;
  /** Whether this command has to wait until the fault has been ended. */
  delays?(tracedCommand: TracedCommand): boolean;
  /**
   * Lets the fault delay this command until the fault ends.
   * @returns whether it delays the command.
   */
  holds?(connection: InterceptedConnection, tracedCommand: TracedCommand): boolean;
  endsBefore?(tracedCommand: TracedCommand): boolean;
  endsAfter?(tracedCommand: TracedCommand): boolean;
  endsWhenIdle?(): boolean;
  end(): unknown;
}

export class LastingFaults {
  readonly #scheduler: CommandScheduler;
  readonly #faults = new Set<LastingFault>();

  constructor(scheduler: CommandScheduler) {
    this.#scheduler = scheduler;
  }

  get isAwaited(): boolean {
    return [...this.#faults].some(({ isAwaited }) => isAwaited === true);
  }

  add(fault: LastingFault): void {
    this.#faults.add(fault);
  }

  holds(connection: InterceptedConnection, tracedCommand: TracedCommand): boolean {
    return [...this.#faults].some((fault) => fault.holds?.(connection, tracedCommand));
  }

  /**
   * Removes a fault without calling end().
   * @returns whether it was active.
   */
  forget(fault: LastingFault): boolean {
    return this.#faults.delete(fault);
  }

  /**
   * Ends the matching faults before the next command runs.
   * @returns whether any fault matched.
   */
  endWhere(isOver: (fault: LastingFault) => boolean | undefined): boolean {
    const over = [...this.#faults].filter((fault) => isOver(fault) === true);
    for (const fault of over) void this.#scheduler.exclusively(() => this.#end(fault));
    return over.length > 0;
  }

  /** Ends all faults, or those that affect the nodes. Call it inside `CommandScheduler.exclusively()`. */
  async endNow(which: 'all' | 'on-nodes'): Promise<void> {
    for (const fault of this.#faults) if (which === 'all' || fault.affectsNodes) await this.#end(fault);
  }

  async #end(fault: LastingFault): Promise<void> {
    if (this.#faults.delete(fault)) await fault.end();
  }
}
