/** Tells on whose behalf the running code works: a pending call, a test, a fixture, or none of them. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Caller, PendingCall } from './pending-call.js';

const storage = new AsyncLocalStorage<Caller>();
let users = 0;

/** Timers and sockets keep the context of the call that created them, so calls that are over are skipped. */
export function currentCaller(): Caller {
  let caller = storage.getStore();
  while (caller?.kind === 'call' && caller.isOver) caller = caller.outer;
  return caller;
}

export function currentCall(): PendingCall | undefined {
  const caller = currentCaller();
  return caller?.kind === 'call' ? caller : undefined;
}

/** Needs trackCallers(). */
export function runAs<Result>(caller: Caller, run: () => Result): Result {
  return storage.run(caller, run);
}

/** Before Node.js 24 the tracking slows down every promise of the process. @returns a function that ends it; call it once. */
export function trackCallers(): () => void {
  users++;
  return () => {
    if (--users === 0) storage.disable();
  };
}
