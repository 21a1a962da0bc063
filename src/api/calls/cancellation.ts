/** How the steps of a call notice that it was cancelled. Outside of a call these functions do nothing. */
import { currentCall, runAs, trackCallers } from './caller.js';

export function isCancelled(): boolean {
  return Boolean(currentCall()?.cancellation);
}

/** @throws RedisTestClusterError CANCELLED */
export function assertNotCancelled(): void {
  const error = currentCall()?.cancellation;
  if (error) throw error;
}

/** Calls `listener` when the current call is cancelled, or at once if it has been. @returns a function that removes it. */
export function onCancel(listener: (error: Error) => void): () => void {
  return currentCall()?.onCancel(listener) ?? (() => undefined);
}

/** Rejects when the current call is cancelled, instead of waiting for `work`. @param abandon ends the work. */
export function unlessCancelled<Result>(work: Promise<Result>, abandon?: () => void): Promise<Result> {
  const call = currentCall();
  if (call === undefined) return work;
  return new Promise((resolve, reject) => {
    const forget = call.onCancel((error) => {
      reject(error);
      abandon?.();
    });
    void work.then(resolve, reject).then(forget);
  });
}

/** Runs steps that must not stop halfway, such as a cleanup, although the current call may be cancelled. */
export function uninterrupted<Result>(run: () => Result): Result {
  const call = currentCall();
  return call === undefined ? run() : runAs(call.shielded(), run);
}

/** Makes a callback part of the current call, wherever it is called from. */
export function boundToCall<Result>(callback: () => Result): () => Result {
  const call = currentCall();
  return call === undefined ? callback : () => (call.isOver ? callback() : runAs(call, callback));
}

/** The user's code that a call has started cannot be stopped. While it runs on after a cancellation, its calls are refused. */
export function refuseCallsAfterCancel(userCode: Promise<unknown>): void {
  const call = currentCall();
  if (call === undefined) return;
  const stopTracking = trackCallers();
  const onSettled = (): void => {
    call.isUserCodeRunning = false;
    stopTracking();
  };
  call.isUserCodeRunning = true;
  userCode.then(onSettled, onSettled);
}
