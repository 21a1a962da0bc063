/** Commands and replies that a fault keeps waiting, and what lets them go: a time, or a hand. */
import { startRealTimer } from '../../io/natives.js';
import type { FrameInfo, Network } from '../../network/network.js';
import type { CommandFate } from '../../node/clients/client-gate.js';
import type { StrikesAt } from '../../protocol/types/client-faults.js';
import type { CommandCall, HeldCall } from '../types.js';
import type { FaultBook } from './fault-book.js';

/** When a held call goes on by itself. */
export type ReleaseTime = 'by-hand' | { readonly clock: 'virtual' | 'real'; readonly afterMs: number };

interface Waiting extends HeldCall {
  /** Of a command: what runs it. */
  resume: (() => void) | null;
}

export class HeldCalls {
  readonly #network: Network;
  readonly #book: FaultBook;
  /** By the mark of its reply; a command is its own mark. */
  readonly #waiting = new Map<object, Waiting>();
  readonly #removeCut: () => void;

  constructor(network: Network, book: FaultBook) {
    this.#network = network;
    this.#book = book;
    this.#removeCut = network.addCut((frame: FrameInfo) =>
      frame.mark !== undefined && this.#waiting.has(frame.mark) ? 'hold' : 'pass',
    );
  }

  get list(): readonly HeldCall[] {
    return [...this.#waiting.values()];
  }

  /** @returns the fate of a command that waits itself or whose reply does. */
  hold(call: CommandCall, at: StrikesAt, until: ReleaseTime): CommandFate {
    const mark = {};
    const waiting: Waiting = {
      call,
      resume: null,
      release: () => this.#book.input(() => this.#letGo(mark)),
    };
    this.#waiting.set(mark, waiting);
    if (until !== 'by-hand') this.#letGoLater(mark, until.clock, until.afterMs);
    if (at === 'reply') return { kind: 'run', reply: { kind: 'mark', mark } };
    return {
      kind: 'wait',
      start: (resume) => {
        waiting.resume = () => call.node.instance.deliver(resume);
      },
    };
  }

  /** All go on, and nothing is held any more. */
  end(): void {
    for (const mark of [...this.#waiting.keys()]) this.#letGo(mark);
    this.#removeCut();
  }

  #letGoLater(mark: object, clock: 'virtual' | 'real', afterMs: number): void {
    if (clock === 'real') startRealTimer(afterMs, () => this.#book.input(() => this.#letGo(mark)));
    else {
      const dueAtMs = this.#network.clock.nowMs() + afterMs;
      this.#network.heldUntil.set(mark, dueAtMs);
      this.#network.clock.schedule(dueAtMs, () => this.#letGo(mark));
    }
  }

  #letGo(mark: object): void {
    const waiting = this.#waiting.get(mark);
    if (waiting === undefined) return;
    this.#waiting.delete(mark);
    this.#network.heldUntil.delete(mark);
    if (waiting.resume === null) this.#network.rulesChanged();
    else waiting.resume();
  }
}
