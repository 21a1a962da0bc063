/** Stubs for the modules of Node.js that the test kit names and nodes without sockets never use. */

export class Duplex {}
export class AsyncResource {}
export class StringDecoder {
  readonly #decoder = new TextDecoder();

  write(bytes: Uint8Array): string {
    return this.#decoder.decode(bytes, { stream: true });
  }
}

/** The playground cancels no call, so it need not know who is calling. */
export class AsyncLocalStorage {
  run<Result>(_store: unknown, run: () => Result): Result {
    return run();
  }

  getStore(): undefined {
    return undefined;
  }

  disable(): void {
    // There is nothing to turn off.
  }
}

export const threadId = 0;

/** A browser has no NODE_DEBUG. */
export function debuglog(): () => void {
  return () => undefined;
}

/** It is asked only for the globals. */
export function runInThisContext(): object {
  return globalThis;
}

/** The playground has only IPv4 addresses. */
export function isIP(text: string): number {
  return /^\d+\.\d+\.\d+\.\d+$/.test(text) ? 4 : 0;
}

/** The JSON module checks its input with it. */
export function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

export const types = {
  isProxy: (): boolean => false,
  isRegExp: (value: unknown): boolean => value instanceof RegExp,
  isDate: (value: unknown): boolean => value instanceof Date,
  isMap: (value: unknown): boolean => value instanceof Map,
  isSet: (value: unknown): boolean => value instanceof Set,
  isPromise: (value: unknown): boolean => value instanceof Promise,
  isUint8Array: (value: unknown): boolean => value instanceof Uint8Array,
  isNativeError: (value: unknown): boolean => value instanceof Error,
};

export const { setTimeout, clearTimeout, setInterval, clearInterval } = globalThis;
export const setImmediate = globalThis.setImmediate;

/** Packages are embedded in the page under their names. */
export function createRequire(): { (name: string): object; resolve(name: string): string } {
  const resolve = (name: string): string => {
    if (document.getElementById(name) === null) throw new Error(`${name} is not in this page`);
    return name;
  };
  return Object.assign(() => ({}), { resolve });
}

/** A file that the page has in an element, as base64: read when it is needed first. */
export function readFileSync(name: string): Uint8Array {
  const text = document.getElementById(name)?.textContent;
  if (text === null || text === undefined) throw new Error(`${name} is not in this page`);
  return Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
}

/** A stub that never accepts a connection. */
export function createServer(): object {
  const server = { on: () => server, unref: () => server, once: () => server };
  return server;
}

// biome-ignore lint/style/noDefaultExport: some of these modules have one.
export default {};
