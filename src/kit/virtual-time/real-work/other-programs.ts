/** Decides when advance() stops waiting for child processes and idle sockets. waiting/advance-limit.ts has the reason. */
import { warnOnce } from '../../../runtime/warn-once.js';
import { AdvanceWaitLimit } from '../../waiting/advance-limit.js';
import { SKIPPED_PAST_CLIENT_WARNING } from '../../waiting/real-time-clients.js';
import type { Application } from '../application.js';
import type { DriverOptions } from '../driver/driver-options.js';
import type { NodeClocks } from '../driver/node-clocks.js';
import type { SocketWork } from '../sockets/real-sockets.js';

export class OtherProgramWait {
  readonly #advances = new AdvanceWaitLimit();
  readonly #nodes: NodeClocks;
  readonly #application: Application;

  constructor(nodes: NodeClocks, application: Application) {
    this.#nodes = nodes;
    this.#application = application;
  }

  /**
   * Lists the pending I/O and the external connections that keep the clock from jumping. It leaves out child
   * processes once advance() has waited `maxHold` for them, and by default idle connections too.
   */
  inspect({ maxHoldMs, outsidePeers, isExploration }: DriverOptions): SocketWork {
    const found = this.#application.sockets.inspect();
    found.work.push(...this.#application.work.pending);
    // The limit below, on how long advance() waits for other programs, does not apply in explore(), whose
    // advance() calls are not the user's.
    if (found.work.length + found.peers.length === 0 || isExploration) return found;
    // Wait up to `maxHold` for each child process, counted from when it was first seen, since a timer may
    // start one late in advance().
    const work = found.work.filter(
      (one) => !((one.kind === 'child' || one.kind === 'pipe') && this.#advances.hasLasted(one, maxHoldMs)),
    );
    const isOverdue = this.#advances.isOverdue(this.#nodes.kits, maxHoldMs);
    if (!isOverdue || !Number.isFinite(this.#nodes.msToNextWait)) return found;
    const peers = found.peers.filter(({ isIdle }) => outsidePeers !== 'real-time' || isIdle !== true);
    const isOnClock = (port: number): boolean => this.#application.connections.comesFrom(port);
    if (work.length + peers.length === 0 && this.#advances.leavesClientBehind(isOnClock))
      warnOnce(
        `${SKIPPED_PAST_CLIENT_WARNING} To put a Node.js process on the same clock, use redis-test-cluster run.`,
      );
    return { work, peers };
  }
}
