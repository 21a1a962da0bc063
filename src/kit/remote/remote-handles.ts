/** Faults and migrations in another process. remote-node.ts has their public types. */
import { supportDiffCopies } from '../../api/diff-copies.js';
import type { HandleType } from '../../api/protocol.js';
import { defineRemoteMethods, type RemoteCall } from './forward.js';

class Handle implements AsyncDisposable {
  readonly #call: RemoteCall;
  readonly #id: number;

  constructor(call: RemoteCall, id: number) {
    this.#call = call;
    this.#id = id;
    supportDiffCopies(this);
  }

  send<T>(name: string, params: object = {}): Promise<T> {
    return this.#call(name, { handle: this.#id, ...params });
  }

  async dispose(): Promise<void> {
    await this.send('dispose');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.dispose().catch((error: { code?: string }) => {
      // Ignore a closed connection, which has already disposed of the handle.
      if (error.code !== 'STOPPED' && error.code !== 'CONNECTION_LOST') throw error;
    });
  }
}

class FaultHandle extends Handle {
  static {
    defineRemoteMethods(FaultHandle, 'fault.', (fault, name, params) => fault.send(name, params));
  }

  heal(): Promise<void> {
    return this.dispose();
  }

  release(): Promise<void> {
    return this.dispose();
  }
}

class MoveHandle extends Handle {
  static {
    defineRemoteMethods(MoveHandle, 'move.', async (move, name, params) => {
      const { state } = Object.assign(move, await move.send<{ state: string }>(name, params));
      return name === 'move.step' ? state : undefined;
    });
  }
}

export interface HandleFields {
  readonly id: number;
  readonly type: HandleType;
}

export function remoteHandleOf(call: RemoteCall, { id, type, ...fields }: HandleFields): object {
  const Type = type === 'move' ? MoveHandle : type === 'disposable' ? Handle : FaultHandle;
  return Object.assign(new Type(call, id), fields);
}

/**
 * Turns a received held message or command into an object with methods that deliver or drop it by its number.
 */
export function remoteHeldItemOf(
  call: RemoteCall,
  { number, ...fields }: { readonly number: number },
): object {
  const deliver = (): Promise<void> => call('message.deliver', { number });
  return 'call' in fields
    ? { ...fields, release: deliver }
    : { ...fields, deliver, drop: () => call('message.drop', { number }) };
}
