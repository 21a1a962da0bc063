/** The functions that a remote handle has passed to the cluster's process, which calls them back during a drill. */

import { AsyncResource } from 'node:async_hooks';
import { type CallResponse, messageOf, responseOf } from '../../api/drill-outcome.js';
import type { CallbackRequest, CallbackResponse } from '../../api/protocol.js';
import { fromJson, type ReferenceDecoder } from '../../api/value-codec.js';

/** How much of a response's body is sent, for the message of a failed call. */
const SENT_CHARACTERS = 4096;

type Callback = (...args: unknown[]) => Promise<unknown>;

export class RemoteCallbacks {
  readonly #byHandle = new Map<unknown, { readonly number: number; readonly run: Callback }>();
  #lastNumber = 0;

  /**
   * @param run resolves to plain JSON. It runs in the present async context, so that runners attribute it to the test.
   * @returns what stands for it in the parameters of a call.
   */
  add(run: Callback): object {
    const handle = {};
    this.#byHandle.set(handle, { number: ++this.#lastNumber, run: AsyncResource.bind(run) });
    return handle;
  }

  delete(handle: unknown): void {
    this.#byHandle.delete(handle);
  }

  /** Undefined for any object that add() has not returned. */
  encode(value: object): unknown {
    const known = this.#byHandle.get(value);
    return known && { $callback: known.number };
  }

  async invoke(
    { invoke, callback, args }: CallbackRequest,
    decode: ReferenceDecoder,
  ): Promise<CallbackResponse> {
    const known = [...this.#byHandle.values()].find(({ number }) => number === callback);
    if (known === undefined) return { returned: invoke, failure: 'The drill has been cancelled.' };
    try {
      return { returned: invoke, result: await known.run(...(fromJson(args, decode) as unknown[])) };
    } catch (error) {
      return { returned: invoke, failure: messageOf(error) };
    }
  }
}

/** Reduces the result of a drill's call to what the cluster's process needs to judge it. */
export async function sendableResponseOf(result: unknown): Promise<{ callResponse: CallResponse } | null> {
  const response = await responseOf(result);
  if (response === null) return null;
  const { status, text } = response;
  // The body of a success is not needed, and may never end.
  const body = typeof text === 'string' ? text : status < 300 ? '' : await text();
  return { callResponse: { ...response, text: body.slice(0, SENT_CHARACTERS) } };
}
