/**
 * The fault `app-crash`. Running code cannot be killed, so the action is cut off instead: its timers are
 * dropped, and what it sends until it is idle is refused without reaching a node. The clients stay usable for
 * the assertions.
 */
import type { AsyncOwner } from './async-owner.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { FaultTools } from './timed-faults.js';

const REFUSAL = '-ERR explore(): the application has crashed\r\n';
/**
 * How many commands are refused after the crash before the run is aborted. Code that retries without ever
 * waiting cannot be stopped.
 */
const MAX_REFUSALS = 10_000;

export class AppCrashFault {
  /** Whether the clients' commands are currently refused without reaching a node. */
  isRefusing = false;
  hasHappened = false;
  readonly #tools: FaultTools;
  readonly #actions = new Map<AsyncOwner, () => void>();
  #refusals = 0;

  constructor(tools: FaultTools) {
    this.#tools = tools;
  }

  /**
   * Runs the action of withFaults() so that a crash can stop it.
   * @returns what the action returns, or undefined once the crash has stopped it.
   */
  async run<Result>(owner: AsyncOwner, action: () => Result): Promise<Awaited<Result>> {
    const crashed = new Promise<undefined>((resolve) => this.#actions.set(owner, () => resolve(undefined)));
    const result = await Promise.race([crashed, owner.run(async () => await action())]);
    // Wait for commands that the action did not await, because the crash can still happen at one of them.
    await this.#tools.scheduler.settle();
    for (let before = -1; this.isRefusing && before < this.#refusals; await this.#tools.scheduler.settle())
      before = this.#refusals;
    return result as Awaited<Result>;
  }

  start(connection: InterceptedConnection): Promise<void> {
    this.#stopActions(connection);
    return this.#endWaits();
  }

  /** Crashes the application when the node has just answered a command. The action never gets that reply. */
  startAtReply(connection: InterceptedConnection): void {
    connection.replaceReply([REFUSAL]);
    this.#stopActions(connection);
    void this.#tools.scheduler.exclusively(() => this.#endWaits());
  }

  #stopActions({ node }: InterceptedConnection): void {
    const { recorder, active } = this.#tools;
    this.hasHappened = true;
    this.isRefusing = true;
    recorder.note(node, 'the application crashes');
    for (const [owner, settle] of this.#actions) {
      owner.stop();
      settle();
    }
    active.add({
      affectsNodes: false,
      end: () => {
        this.isRefusing = false;
      },
    });
  }

  /**
   * Ends blocked commands and open transactions, as a node does when the connection of a dead process closes.
   */
  async #endWaits(): Promise<void> {
    for (const connection of this.#tools.scheduler.connections) {
      if (connection.blocked?.tracedCommand?.isPassive === false) await unblock(connection);
      connection.dropTransaction();
    }
  }

  refuse(connection: InterceptedConnection): void {
    if (++this.#refusals > MAX_REFUSALS) throw new Error('the action kept sending commands after its crash');
    connection.answer(REFUSAL);
  }
}

async function unblock({ node, address }: InterceptedConnection): Promise<void> {
  const session = [...node.process.node.sessions.values()].find((one) => one.address === address);
  if (session !== undefined) await node.command('CLIENT', 'UNBLOCK', session.id, 'ERROR');
}
