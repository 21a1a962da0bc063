/** The faults of a run that last beyond their command, and when each of them ends. */
import type { Exchange } from '../trace.js';
import type { Dispatcher } from './dispatcher.js';
import type { InterceptedConnection } from './intercepted-connection.js';

export interface ActiveFault {
  /** Whether the fault changes the nodes, and so must end before another fault changes the topology. */
  readonly affectsNodes: boolean;
  /** Whether withFaults() waits for the fault to end on its own. */
  readonly isAwaited?: boolean;
  /** Whether this command has to wait until the fault has been ended. */
  delays?(exchange: Exchange): boolean;
  /**
   * Lets the fault delay this command until the fault ends.
   * @returns whether it delays the command.
   */
  holds?(connection: InterceptedConnection, exchange: Exchange): boolean;
  endsBefore?(exchange: Exchange): boolean;
  endsAfter?(exchange: Exchange): boolean;
  endsWhenIdle?(): boolean;
  end(): unknown;
}

export class ActiveFaults {
  readonly #dispatcher: Dispatcher;
  readonly #faults = new Set<ActiveFault>();

  constructor(dispatcher: Dispatcher) {
    this.#dispatcher = dispatcher;
  }

  get isAwaited(): boolean {
    return [...this.#faults].some(({ isAwaited }) => isAwaited === true);
  }

  add(fault: ActiveFault): void {
    this.#faults.add(fault);
  }

  holds(connection: InterceptedConnection, exchange: Exchange): boolean {
    return [...this.#faults].some((fault) => fault.holds?.(connection, exchange));
  }

  /**
   * Removes a fault without calling end().
   * @returns whether it was active.
   */
  forget(fault: ActiveFault): boolean {
    return this.#faults.delete(fault);
  }

  /**
   * Ends the matching faults before the next command runs.
   * @returns whether any fault matched.
   */
  endWhere(isOver: (fault: ActiveFault) => boolean | undefined): boolean {
    const over = [...this.#faults].filter((fault) => isOver(fault) === true);
    for (const fault of over) void this.#dispatcher.exclusively(() => this.#end(fault));
    return over.length > 0;
  }

  /** Ends all faults, or those that affect the nodes. Call it inside `Dispatcher.exclusively()`. */
  async endNow(which: 'all' | 'on-nodes'): Promise<void> {
    for (const fault of this.#faults) if (which === 'all' || fault.affectsNodes) await this.#end(fault);
  }

  async #end(fault: ActiveFault): Promise<void> {
    if (this.#faults.delete(fault)) await fault.end();
  }
}
