/** Callbacks that run inside a node, which cannot await them. */
import { types } from 'node:util';
import { throwInvalidArgument } from './arguments.js';

/**
 * Wraps a callback so that it throws if it returns a promise, which would always count as true.
 * @param option the name under which it was given.
 * @throws RedisTestClusterError INVALID_ARGUMENT: at once for an async function, otherwise when it returns a promise.
 */
export function requireSyncCallback<Subject, Answer>(
  call: string,
  option: string,
  given: (about: Subject) => Answer,
): (about: Subject) => Answer {
  if (types.isAsyncFunction(given)) refusePromise(call, option);
  return (about) => {
    const answer = given(about);
    if (!isPromise(answer)) return answer;
    // A later rejection must not crash the process.
    answer.then(undefined, () => undefined);
    return refusePromise(call, option);
  };
}

/** Of any realm: tests in vm contexts have promises of their own. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | null | undefined)?.then === 'function';
}

function refusePromise(call: string, option: string): never {
  return throwInvalidArgument(
    call,
    `${option} must return synchronously, so it cannot be async. Await what it needs before the call`,
  );
}
