import { types } from 'node:util';

/** Adds text to both the message and the stack of an error, because reporters print one or the other. */
export function addToError(error: unknown, text: string): void {
  if (text === '' || typeof error !== 'object' || error === null) return;
  const { message, stack } = error as Partial<Error>;
  if (typeof message !== 'string') return;
  // Reflect.set() does not throw for a frozen error, which stays as it is.
  Reflect.set(error, 'message', `${message}\n${text}`);
  if (typeof stack !== 'string') return;
  const end =
    message !== '' && stack.includes(message)
      ? stack.indexOf(message) + message.length
      : stack.search(/\n|$/);
  Reflect.set(error, 'stack', `${stack.slice(0, end)}\n${text}${stack.slice(end)}`);
}

/** Copies an error before a note is added, because a later test may throw the same object and compare its message. */
export function copyOfError(error: unknown): unknown {
  // In Jest's sandbox, the errors of Node.js itself are no instances of Error.
  if (!(error instanceof Error || types.isNativeError(error))) return error;
  const copy: Error = Object.setPrototypeOf(new Error('copy'), Object.getPrototypeOf(error));
  // What reporters read may come from getters that work only on the original, as in a DOMException.
  const inherited = ['name', 'message', 'code', 'cause', 'actual', 'expected'].filter((key) => key in error);
  try {
    for (const key of [...Reflect.ownKeys(error), ...inherited])
      Object.defineProperty(copy, key, {
        configurable: true,
        writable: true,
        enumerable: Object.prototype.propertyIsEnumerable.call(error, key),
        value: Reflect.get(error, key),
      });
    return copy;
  } catch {
    return error;
  }
}
