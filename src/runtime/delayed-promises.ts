/**
 * Delays the code that awaits one reply, while the client goes on delivering later ones. `await` skips then() for a plain
 * promise, so each promise that could be the command's is made to look like one of a subclass, with a then() of its own.
 */
import { promiseHooks } from 'node:v8';

type Handler = ((outcome: unknown) => unknown) | null | undefined;

const { then: plainThen } = Promise.prototype;
/** What the handlers of a promise have to wait for. */
const gates = new WeakMap<object, Promise<void>>();
/** These have settled without a gate. */
const passed = new WeakSet<object>();

class Watched<Value> extends Promise<Value> {
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }
}

/** The gate is a step of its own, because V8 cannot follow a wrapped handler to the `at async` frames of a stack. */
function then(this: Promise<unknown>, onValue: Handler, onError: Handler): Promise<unknown> {
  if (passed.has(this)) return plainThen.call(this, onValue, onError);
  const gated = (pass: (outcome: unknown) => unknown) => (outcome: unknown) =>
    gates.get(this)?.then(() => pass(outcome)) ?? pass(outcome);
  const behindGate = plainThen.call(
    this,
    gated((value) => value),
    gated((error) => {
      throw error;
    }),
  );
  return plainThen.call(behindGate, onValue, onError);
}

const OWN_PROPERTIES: PropertyDescriptorMap = {
  constructor: { value: Watched, writable: true, configurable: true },
  // biome-ignore lint/suspicious/noThenProperty: it replaces the then() of a promise.
  then: { value: then, writable: true, configurable: true },
};

export class DelayedPromises {
  readonly #numbers = new WeakMap<object, number>();
  readonly #stop: () => void;
  #count = 0;
  #onSettled: ((promise: object, number: number) => void) | null = null;

  /** It slows down every promise of the process until stop(). @param isOwn whether the running code belongs to the scenario. */
  constructor(isOwn: () => boolean) {
    const init = (promise: object, parent: object | undefined): void => {
      if (parent !== undefined || Object.getPrototypeOf(promise) !== Promise.prototype || !isOwn()) return;
      this.#numbers.set(promise, ++this.#count);
      Object.defineProperties(promise, OWN_PROPERTIES);
    };
    const settled = (promise: object): void => {
      const number = this.#numbers.get(promise);
      if (number === undefined) return;
      this.#onSettled?.(promise, number);
      if (!gates.has(promise)) passed.add(promise);
    };
    this.#stop = promiseHooks.createHook({ init, settled }) as () => void;
  }

  /**
   * The first older promise that the reply settles is that of its command.
   * @returns a function that lets its handlers run; null if the client uses no promise.
   */
  async hold(deliverReply: () => Promise<void>): Promise<(() => void) | null> {
    let open: (() => void) | null = null;
    const created = this.#count;
    this.#onSettled = (promise, number) => {
      if (number > created) return;
      this.#onSettled = null;
      gates.set(
        promise,
        new Promise((resolve) => {
          open = resolve;
        }),
      );
    };
    await deliverReply();
    this.#onSettled = null;
    return open;
  }

  stop(): void {
    this.#stop();
  }
}
