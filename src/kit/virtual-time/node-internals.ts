/**
 * Every use of an undocumented part of Node.js, and a check that this runtime has them. Each names its file in the repository of
 * Node.js, and the major releases on which test/virtual-time has passed. "20 to 26" means 20, 22, 24 and 26.
 */
import { createHook } from 'node:async_hooks';
import type { Http2Stream } from 'node:http2';
import net, { type Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { runInNewContext } from 'node:vm';
import { RedisTestClusterError } from '../../base/error.js';
import { outsideVirtualTime, startClientTimer } from '../../server/io/natives.js';

/** The longest delay of a timer, about 25 days. */
const NEVER_MS = 2 ** 31 - 1;

/** `Timeout` in lib/internal/timers.js, 20 to 26. Its constructor calls the async hooks before the timer is put in a list. */
interface TimeoutFields extends NodeJS.Timeout {
  _idleTimeout: number;
  _idleStart: number | null;
  _timerArgs: unknown[] | undefined;
  readonly _repeat: number | null;
  readonly _destroyed: boolean;
}

/** A timer of Node.js that never fires by itself. It stays a real timer, so ref(), unref() and clearTimeout() work as usual. */
export class DetachedTimeout {
  readonly delayMs: number;
  readonly #timeout: TimeoutFields;

  /** @param onRefresh replaces refresh() until the timer has fired or is released. */
  constructor(resource: object, onRefresh: () => void) {
    const timeout = resource as TimeoutFields;
    this.#timeout = timeout;
    this.delayMs = Math.trunc(timeout._idleTimeout);
    timeout._idleTimeout = NEVER_MS;
    // A new timer is scheduled after this. One that is refreshed after it has fired is already scheduled.
    if (timeout._idleStart !== null) this.#schedule();
    timeout.refresh = () => {
      if (!timeout._destroyed) onRefresh();
      return timeout;
    };
  }

  /**
   * False for the one timer behind the timeouts of every fetch() in the process, which other tests depend on: `TICK_MS` and
   * `onTick()` in deps/undici/src/lib/util/timers.js, 20 to 26.
   */
  static canDetach(resource: object): boolean {
    const { _idleTimeout: delayMs, _onTimeout: callback } = resource as TimeoutFields;
    return !(delayMs === 499 && callback.name === 'onTick');
  }

  get isCleared(): boolean {
    return this.#timeout._destroyed;
  }

  get repeats(): boolean {
    return this.#timeout._repeat !== null;
  }

  get hasRef(): boolean {
    return this.#timeout.hasRef();
  }

  run(): void {
    this.#timeout._onTimeout(...(this.#timeout._timerArgs ?? []));
  }

  /** Leaves it as a timer that has fired, which refresh() can start again. */
  finish(): void {
    const timeout = this.#timeout;
    Reflect.deleteProperty(timeout, 'refresh');
    if (timeout._destroyed) return;
    const { _onTimeout, _timerArgs } = timeout;
    Object.assign(timeout.close(), { _onTimeout, _timerArgs, _idleTimeout: this.delayMs });
  }

  /** Hands it back to Node.js, which fires it after `remainingMs` of real time. */
  release(remainingMs: number): void {
    const timeout = this.#timeout;
    Reflect.deleteProperty(timeout, 'refresh');
    if (timeout._destroyed) return;
    timeout._idleTimeout = Math.max(1, remainingMs);
    this.#schedule();
    timeout._idleTimeout = this.delayMs;
  }

  #schedule(): void {
    (Object.getPrototypeOf(this.#timeout) as TimeoutFields).refresh.call(this.#timeout);
  }
}

/** A timer that stays with Node.js. */
export class RunningTimeout {
  readonly delayMs: number;
  readonly #timeout: TimeoutFields;

  constructor(resource: object) {
    this.#timeout = resource as TimeoutFields;
    this.delayMs = Math.trunc(this.#timeout._idleTimeout);
  }

  /** It has not fired or been cleared, and no application has taken it over. */
  get isPending(): boolean {
    return !this.#timeout._destroyed && !Object.hasOwn(this.#timeout, 'refresh');
  }

  beforeFiring(run: () => void): void {
    const { _onTimeout: callback } = this.#timeout;
    this.#timeout._onTimeout = (...args) => {
      run();
      callback.apply(this.#timeout, args);
    };
  }

  /** Fires it early. */
  fire(): void {
    const { _onTimeout: callback, _timerArgs: args = [] } = this.#timeout;
    if (!this.isPending) return;
    this.#timeout.close();
    callback.apply(this.#timeout, args);
  }
}

/** The handle of a socket: src/stream_base.cc and src/handle_wrap.cc, 20 to 26. */
interface StreamHandle {
  readonly bytesRead: number;
  readonly bytesWritten: number;
  readonly reading?: boolean;
  /** The TCP handle below TLS: lib/_tls_wrap.js in 20, lib/internal/tls/wrap.js in 22 to 26. */
  readonly _parent?: StreamHandle;
  hasRef?(): boolean;
}

/** lib/net.js, 20 to 26. `_isStdio` is from lib/internal/bootstrap/switches/is_main_thread.js, `_undestroy` from lib/internal/streams/readable.js. */
interface SocketFields extends Socket {
  _handle: StreamHandle | null;
  readonly _isStdio?: boolean;
  _unrefTimer(): void;
  _undestroy(): void;
}

/** The method of net.Socket that every write to the operating system passes: lib/net.js, 20 to 26. */
export const SOCKET_WRITE = '_writeGeneric';

/** The options and the listener in the arguments of socket.connect() or tls.connect(): lib/net.js, 20 to 26. */
export function connectArguments(args: unknown[]): [Record<string, unknown>, (() => void) | null] {
  const { _normalizeArgs } = net as unknown as { _normalizeArgs(args: unknown[]): unknown };
  return (Array.isArray(args[0]) ? args[0] : _normalizeArgs(args)) as ReturnType<typeof connectArguments>;
}

export interface WireState {
  /** Encrypted bytes, with TLS. */
  readonly bytesRead: number;
  readonly bytesWritten: number;
  readonly isReading: boolean;
  readonly hasRef: boolean;
}

/** @returns null for a closed socket, for stdio, and for TLS over a stream in memory. */
export function wireStateOf(socket: Socket): WireState | null {
  const { _handle: top, _isStdio } = socket as SocketFields;
  const handle = top?._parent ?? top;
  if (handle?.hasRef === undefined || _isStdio === true) return null;
  const { bytesRead, bytesWritten } = handle;
  return { bytesRead, bytesWritten, isReading: top?.reading === true, hasRef: handle.hasRef() };
}

export interface Endpoint {
  readonly address: string;
  readonly port: number;
  readonly family: string;
}

/** What a socket without a handle reads from and writes to. */
export interface SocketDriver {
  readonly bytesRead: number;
  readonly bytesWritten: number;
  holdProcess(holds: boolean): void;
  read(): void;
  write(bytes: Buffer, done: () => void): void;
  end(): void;
  close(isReset: boolean, done: () => void): void;
}

const DRIVEN =
  '_read _write _writev _final _destroy resetAndDestroy ref unref pending bytesRead bytesWritten _getsockname';

/** Makes a net.Socket that has no handle use a driver instead of the operating system, until it is destroyed: lib/net.js, 20 to 26. */
export function driveSocket(socket: Socket, driver: SocketDriver): void {
  const fields = socket as SocketFields;
  if (socket.destroyed) fields._undestroy();
  let isReset = false;
  const write = (bytes: Buffer, done: () => void): void => {
    fields._unrefTimer();
    driver.write(bytes, done);
  };
  const hold = (holds: boolean): Socket => {
    driver.holdProcess(holds);
    return socket;
  };
  const methods: Partial<Socket> = {
    _read: () => driver.read(),
    _write: (chunk, encoding, done) => write(Buffer.from(chunk, encoding), done),
    _writev: (list, done) =>
      write(Buffer.concat(list.map(({ chunk, encoding }) => Buffer.from(chunk, encoding))), done),
    _final: (done) => {
      driver.end();
      done();
    },
    _destroy: (error, done) => {
      releaseSocket(socket);
      // Node.js clears the timeout, keeps the counts and emits 'close' when it closes a handle.
      const { bytesRead, bytesWritten } = driver;
      const close = (closed: () => void): void => driver.close(isReset, closed);
      Object.assign(socket, { _handle: { bytesRead, bytesWritten, close } });
      socket._destroy(error, done);
    },
    resetAndDestroy: () => {
      isReset = true;
      return socket.destroy();
    },
    ref: () => hold(true),
    unref: () => hold(false),
  };
  Object.defineProperties(Object.assign(socket, methods), {
    pending: { configurable: true, get: () => socket.connecting },
    bytesRead: { configurable: true, get: () => driver.bytesRead },
    bytesWritten: { configurable: true, get: () => driver.bytesWritten },
  });
}

/** Undoes driveSocket(). */
function releaseSocket(socket: Socket): void {
  for (const name of DRIVEN.split(' ')) Reflect.deleteProperty(socket, name);
}

/** unref() on a socket without a handle waits for 'connect', and then calls the method of the prototype: lib/net.js, 20 to 26. */
export function wasUnreferenced(socket: Socket): boolean {
  return socket.listeners('connect').includes(net.Socket.prototype.unref);
}

export function markConnecting(socket: Socket): void {
  Object.assign(socket, { connecting: true });
}

/** `localPort` asks `_getsockname()`, and `remotePort` reads `_peername`: lib/net.js, 20 to 26. */
export function markConnected(socket: Socket, local: Endpoint, remote: Endpoint): void {
  Object.assign(socket, { connecting: false, _getsockname: () => local, _peername: remote });
  restartIdleTimeout(socket);
}

export function restartIdleTimeout(socket: Socket): void {
  (socket as SocketFields)._unrefTimer();
}

/**
 * Gives a TLS socket that `create` wraps around a driven socket the addresses and the ref() of that socket. TLS passes them on to
 * the handle of lib/internal/js_stream_socket.js, which has none: `proxiedMethods` beside `_parent` above, 20 to 26.
 */
export function withAddressesOf<Result>(socket: Socket, create: () => Result): Result {
  const copy = (name: string) => (out: object) => {
    Object.assign(out, Reflect.get(socket, name).call(socket));
    return 0;
  };
  const hook = createHook({
    init(_id, type, _trigger, handle) {
      if (type === 'JSSTREAM')
        Object.assign(handle, {
          getpeername: copy('_getpeername'),
          getsockname: copy('_getsockname'),
          ref: () => socket.ref(),
          unref: () => socket.unref(),
        });
    },
  }).enable();
  try {
    return create();
  } finally {
    hook.disable();
  }
}

/** A synchronous crypto job has no callback, and never ends as an async resource: lib/internal/crypto/random.js and others, 20 to 26. */
export function isAsyncCryptoJob(job: object): boolean {
  return 'ondone' in job;
}

/** Requests of lib/fs.js have a callback. The reads of src/node_file.cc for a Blob or a web stream have none, 20 to 26. */
export function isFileStreamRead(type: string, request: object): boolean {
  return type === 'FSREQCALLBACK' && !('oncomplete' in request);
}

/** A property whose key is a symbol that Node.js does not export. */
function hidden(owner: object | undefined, description: string): object | undefined {
  const key = Object.getOwnPropertySymbols(owner ?? {}).find((symbol) => symbol.description === description);
  return key && (Reflect.get(owner ?? {}, key) ?? undefined);
}

/**
 * The input stays in the handle after an error, and while the stream waits for its reader with a `_read` of its own:
 * `processChunk()` and `processCallback()` in lib/zlib.js, 20 to 26.
 */
export function isCompressing(zlibHandle: object): boolean {
  if (Reflect.get(zlibHandle, 'buffer') == null) return false;
  const stream = hidden(zlibHandle, 'owner_symbol') as Readable | undefined;
  return stream === undefined || (!stream.destroyed && stream._read === Object.getPrototypeOf(stream)._read);
}

/** `_close()` in lib/zlib.js takes the handle from its stream, 20 to 26. */
export function isZlibOpen(zlibHandle: object): boolean {
  return Reflect.get(hidden(zlibHandle, 'owner_symbol') ?? {}, '_handle') !== null;
}

/** A closed pipe has an error code in place of its descriptor: src/stream_base.cc, 20 to 26. On Windows an open one has -1. */
export function isPipeOpen(pipeHandle: object): boolean {
  return Number(Reflect.get(pipeHandle, 'fd')) >= -1;
}

/** `kSocket` in lib/internal/http2/core.js, 20 to 26. @returns null for a stream of a server. */
export function socketOfHttp2Request(streamHandle: object): Socket | null {
  const { session } = (hidden(streamHandle, 'owner_symbol') ?? {}) as Partial<Http2Stream>;
  return session === undefined || !('request' in session)
    ? null
    : ((hidden(session, 'socket') as Socket) ?? null);
}

/** The socket below a server's HTTP/1 request, HTTP/2 request or HTTP/2 stream. That of HTTP/2 is otherwise behind a proxy: `kSocket` as above. */
export function socketOfRequest(request: unknown): Socket | null {
  const { stream = request, socket } = Object(request) as { stream?: unknown; socket?: Socket };
  const { session } = Object(stream) as Partial<Http2Stream>;
  const found = session === undefined ? socket : (hidden(session, 'socket') as Socket | undefined);
  return found instanceof net.Socket ? found : null;
}

/**
 * The method of a response that turns its headers into the text `_header`, and adds the real date if `sendDate` is set:
 * lib/_http_outgoing.js in 20 to 24, lib/internal/http/outgoing.js in 26.
 */
export const STORE_HEADER = '_storeHeader';

/** @param store calls that method. */
export function addDateHeader(response: object, date: string, store: () => void): void {
  const fields = response as { sendDate: boolean; _header: string };
  const { sendDate } = fields;
  fields.sendDate = false;
  try {
    store();
  } finally {
    fields.sendDate = sendDate;
  }
  if (sendDate && !/\r\ndate:/i.test(fields._header))
    fields._header = fields._header.replace(/\r\n(connection:|\r\n$)/i, `\r\nDate: ${date}$&`);
}

/** The argument for keepsProcessAlive() of a Worker, a ChildProcess or a MessagePort: lib/internal/worker.js and lib/internal/child_process.js, 20 to 26. */
export function handleOf(owner: object): object {
  return hidden(owner, 'kHandle') ?? Reflect.get(owner, '_handle') ?? owner;
}

/** The thread of module.register(). Its replies are read without an event: lib/internal/worker.js, 20 to 26. */
export function isLoaderThread(worker: object): boolean {
  return worker.constructor.name === 'InternalWorker';
}

let gc: (() => void) | undefined;

export function collectGarbage(): void {
  gc ??= globalThis.gc;
  if (gc === undefined) {
    const { setFlagsFromString } = process.getBuiltinModule('node:v8');
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('gc') as () => void;
    setFlagsFromString('--no-expose-gc');
  }
  gc();
}

/** For the async resource of a child process, a pipe, a worker thread or a UDP socket: it is open, not unref()ed, and not stdio. See StreamHandle. */
export function keepsProcessAlive(handle: object): boolean {
  const fields = handle as { readonly fd?: number; hasRef?(): boolean };
  return fields.hasRef?.() === true && (fields.fd ?? 3) > 2;
}

/** `WorkerGlobalState` of vitest 3.2 to 5. */
interface VitestWorker {
  /** From vitest 4 on. */
  readonly resolvingModules?: ReadonlySet<string>;
  readonly moduleCache?: ReadonlyMap<string, { readonly resolving?: boolean }>;
  /** The methods of the main process. */
  readonly rpc?: object;
}

export function vitestWorker(): VitestWorker | undefined {
  return Reflect.get(globalThis, '__vitest_worker__') as VitestWorker | undefined;
}

/** vitest's import() waits for a message from another process, which no async resource shows. */
export function isVitestImporting(): boolean {
  const worker = vitestWorker();
  if (worker?.resolvingModules !== undefined) return worker.resolvingModules.size > 0;
  for (const module of worker?.moduleCache?.values() ?? []) if (module.resolving === true) return true;
  return false;
}

let isChecked = false;

/** @throws RedisTestClusterError UNSUPPORTED */
export function assertKnownRuntime(): void {
  isChecked ||= hasKnownSockets() && outsideVirtualTime(hasKnownTimers);
  if (isChecked) return;
  const { bun, deno, node } = process.versions;
  const runtime =
    bun === undefined ? (deno === undefined ? `Node.js ${node}` : `Deno ${deno}`) : `Bun ${bun}`;
  throw new RedisTestClusterError(
    'UNSUPPORTED',
    `inVirtualTime(): the timers or sockets of ${runtime} cannot be put on a virtual clock. Use Node.js 20, 22, 24 or 26, or use advance() with fake timers.`,
  );
}

function hasKnownSockets(): boolean {
  const socket = new net.Socket();
  const methods = [SOCKET_WRITE, '_unrefTimer', '_undestroy'].map((name) => Reflect.get(socket, name));
  const endpoint = { address: '127.0.0.1', port: 1, family: 'IPv4' };
  if (![...methods, Reflect.get(net, '_normalizeArgs')].every((one) => typeof one === 'function'))
    return false;
  markConnected(socket, endpoint, endpoint);
  return socket.remotePort === 1 && socket.localPort === 1 && Reflect.get(socket, '_handle') === null;
}

/** Detaches a timer, and checks that Node.js has scheduled it for never, and that it can be run and cleared. Its neighbour is a timer or a `TimersList`. */
function hasKnownTimers(): boolean {
  const seen: { detached: DetachedTimeout; timeout: object }[] = [];
  const hook = createHook({
    init(_id, type, _trigger, timeout) {
      if (type === 'Timeout') seen.push({ detached: new DetachedTimeout(timeout, () => undefined), timeout });
    },
  }).enable();
  let runs = 0;
  const timer = startClientTimer(7, () => runs++);
  hook.disable();
  const [{ detached, timeout } = {}] = seen;
  const neighbour = Reflect.get(timeout ?? {}, '_idlePrev') as
    | { msecs?: number; _idleTimeout?: number }
    | undefined;
  const isDetached = detached?.delayMs === 7 && (neighbour?.msecs ?? neighbour?._idleTimeout) === NEVER_MS;
  if (isDetached && !detached.isCleared && !detached.repeats) detached.run();
  timer.cancel();
  return runs === 1 && detached?.isCleared === true;
}

/** The first argument of the binding's getaddrinfo(). */
export interface LookupRequest {
  /** @param errno of libuv; 0 for success. */
  oncomplete(errno: number, addresses: readonly string[]): void;
}

/**
 * The object on which dns.lookup() calls `getaddrinfo(request, hostname, family, ...)`: lib/dns.js, 20 to 26. Null where the
 * permission model denies it.
 */
export function resolverBinding(): object | null {
  try {
    return (Reflect.get(process, 'binding') as (name: string) => object)('cares_wrap');
  } catch {
    return null;
  }
}
