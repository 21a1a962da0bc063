/** Callbacks that run inside a node, which cannot await them. */
import { types } from 'node:util';
import { invalid, show } from './arguments.js';

/**
 * The same function, refused where it answers by a promise: that would count as true whatever comes of it.
 * @param option the name under which it was given.
 * @param subject what it is asked about: `a call`.
 * @throws RedisTestClusterError INVALID_ARGUMENT, and so does the function that it gives, for one that is not declared async.
 */
export function answersAtOnce<Subject, Answer>(
  call: string,
  option: string,
  given: (about: Subject) => Answer,
  subject: string,
): (about: Subject) => Answer {
  if (typeof given !== 'function')
    invalid(call, `${option} must be a function of ${subject}, got ${show(given)}`);
  if (types.isAsyncFunction(given)) refusePromise(call, option);
  return (about) => {
    const answer = given(about);
    if (!isPromise(answer)) return answer;
    // What it fails with later is nobody's any more, and must not end the process.
    answer.then(undefined, () => undefined);
    return refusePromise(call, option);
  };
}

/** Of any realm: tests in vm contexts have promises of their own. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | null | undefined)?.then === 'function';
}

function refusePromise(call: string, option: string): never {
  return invalid(
    call,
    `${option} must return synchronously, so it cannot be async. Await what it needs before the call`,
  );
}
