/**
 * Finds the line that sent a command, for any client that returns promises. Replies are delivered one at a time; the promises
 * that a reply settles were created by the call that sent its command, so the stack of their creation has the line.
 */
import { promiseHooks } from 'node:v8';
import { fileAndLineOf, userFramesIn } from '../stack-frames.js';
import type { TracedCommand } from '../trace.js';
import { stableHash } from './command-facts.js';

const STACK_FRAMES = 50;
/** A reply reaches a client in this process within this many turns of the event loop. */
const DELIVERY_TURNS = 3;

interface Site {
  readonly number: number;
  stack?: string;
}

export class SourceLineLocator {
  readonly #sites = new WeakMap<object, Site>();
  readonly #stop: () => void;
  #count = 0;
  #settled: Site[] | null = null;

  /**
   * Installs a promise hook, which slows down every promise of the process until stop().
   * @param isOwn whether the running code belongs to the scenario.
   */
  constructor(isOwn: () => boolean) {
    const init = (promise: object, parent: object | undefined): void => {
      if (parent !== undefined || !isOwn()) return;
      const site = { number: ++this.#count };
      const { stackTraceLimit } = Error;
      Error.stackTraceLimit = STACK_FRAMES;
      Error.captureStackTrace(site, init);
      Error.stackTraceLimit = stackTraceLimit;
      this.#sites.set(promise, site);
    };
    const settled = (promise: object): void => {
      const site = this.#sites.get(promise);
      if (site !== undefined) this.#settled?.push(site);
    };
    try {
      this.#stop = promiseHooks.createHook({ init, settled }) as () => void;
    } catch {
      // Other runtimes have no promise hooks. Their findings have no source line.
      this.#stop = () => undefined;
    }
  }

  /**
   * Delivers a reply and finds the call that sent its command. The `source` is the user's code that waits for
   * the reply, or else the library that called the client.
   */
  async locate(
    deliverReply: () => void,
    settle: (() => Promise<void>) | null,
    nextSocketTurn: () => Promise<void>,
  ): Promise<Pick<TracedCommand, 'source' | 'site'>> {
    const created = this.#count;
    const settled: Site[] = [];
    this.#settled = settled;
    deliverReply();
    if (settle !== null) await settle();
    else for (let turn = 0; turn < DELIVERY_TURNS; turn++) await nextSocketTurn();
    this.#settled = null;
    const stacks = settled
      .filter(({ number }) => number <= created)
      .map(({ stack }) => userFramesIn(stack))
      .filter(([innermost]) => innermost?.library != null);
    const frames = stacks.flat();
    const callers = frames.filter(({ library }) => library !== frames[0]?.library);
    const frame = callers.find(({ library }) => library === null) ?? callers[0];
    if (frame === undefined) return { source: null, site: null };
    // Hash only distinct frames, so that all rounds of a recursive loop get the same hash.
    return { source: fileAndLineOf(frame), site: stableHash([...new Set(callers.map(fileAndLineOf))]) };
  }

  stop(): void {
    this.#stop();
  }
}
