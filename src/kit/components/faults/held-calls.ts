/** The commands and replies that a fault holds, until a delay is over or the test releases them. */

import type { FaultPhase } from '../../../api/types/client-faults.js';
import { startClientTimer } from '../../../runtime/natives.js';
import type { CommandAction } from '../../../server/node/clients/command-interceptor.js';
import type { FrameInfo } from '../../../server/virtual-network/network.js';
import type { DeploymentState } from '../deployment-state.js';
import type { CommandCall, HeldCall } from '../types.js';

interface Waiting {
  readonly shown: HeldCall;
  /** Runs a held command; null for a reply. */
  resume: (() => void) | null;
}

export class HeldCalls {
  readonly #kit: DeploymentState;
  /** The held commands and replies, by the marker object that identifies a reply in the network. */
  readonly #waiting = new Map<object, Waiting>();
  readonly #removeCut: () => void;
  readonly #holds = ({ mark }: FrameInfo): boolean => mark !== undefined && this.#waiting.has(mark);

  constructor(kit: DeploymentState) {
    this.#kit = kit;
    this.#removeCut = kit.network.addCut((frame) => (this.#holds(frame) ? 'hold' : 'pass'));
    kit.network.backlogs.add(this.#holds);
  }

  get list(): readonly HeldCall[] {
    return [...this.#waiting.values()].map(({ shown }) => shown);
  }

  /**
   * Returns the action that holds a command or its reply.
   * @param delay how long to hold it. By default, it is held until the test releases it.
   */
  hold(call: CommandCall, at: FaultPhase, delay?: { clock: 'virtual' | 'real'; ms: number }): CommandAction {
    const { network, clockController } = this.#kit;
    const mark = {};
    const release = (): void => clockController.input(() => this.#release(mark));
    const waiting: Waiting = { shown: { call, release }, resume: null };
    this.#waiting.set(mark, waiting);
    if (delay?.clock === 'real') {
      network.heldInRealTime.add(mark);
      startClientTimer(delay.ms, release);
    } else if (delay !== undefined) {
      const dueAtMs = network.clock.nowMs() + delay.ms;
      network.heldUntil.set(mark, dueAtMs);
      network.clock.schedule(dueAtMs, () => this.#release(mark));
    }
    if (at === 'reply') return { kind: 'run', reply: { kind: 'mark', mark } };
    return {
      kind: 'wait',
      start: (resume) => {
        waiting.resume = () => call.node.backendNode.deliver(resume);
      },
    };
  }

  /** Releases all held commands and replies, and removes the rule from the network. */
  end(): void {
    for (const mark of [...this.#waiting.keys()]) this.#release(mark);
    this.#kit.network.backlogs.delete(this.#holds);
    this.#removeCut();
  }

  #release(mark: object): void {
    const waiting = this.#waiting.get(mark);
    if (waiting === undefined) return;
    this.#waiting.delete(mark);
    this.#kit.network.heldUntil.delete(mark);
    this.#kit.network.heldInRealTime.delete(mark);
    if (waiting.resume === null) this.#kit.network.releaseMarked(mark);
    else waiting.resume();
  }
}
