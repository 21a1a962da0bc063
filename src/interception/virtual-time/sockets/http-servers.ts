/**
 * Makes an HTTP server of this thread handle a request in virtual time if its client runs in virtual time,
 * wherever the server began to listen.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { socketOfRequest } from '../../../runtime/internals/http.js';
import { socketIoStateOf } from '../../../runtime/internals/sockets.js';
import type { Patches } from '../../../runtime/patches.js';
import { type ApplicationApi, currentApplication, runInApplication } from '../context.js';

/** The events of HTTP/1 and HTTP/2 servers whose first argument is a request. */
const REQUESTS = new Set<unknown>([
  'request',
  'stream',
  'upgrade',
  'connect',
  'checkContinue',
  'checkExpectation',
]);

/** The sockets to which code in virtual time has written. */
const clients = new Map<Socket, ApplicationApi>();
/** True in the request handlers of servers that began to listen outside virtual time. */
const inOutsideHandler = new AsyncLocalStorage<boolean>();

export function trackHttpClient(socket: Socket, application: ApplicationApi): void {
  if (!clients.has(socket)) socket.once('close', () => clients.delete(socket));
  clients.set(socket, application);
}

/**
 * Whether the running code handles a request of a server that was started outside virtual time. Such a
 * handler may use Redis clients that connected there too.
 */
export function isHandlerOfOutsideServer(): boolean {
  return inOutsideHandler.getStore() === true;
}

export function patchHttpServers(patches: Patches): void {
  patches.intercept('net.Server.prototype.emit', (real, self, args) => {
    if (args[0] === 'connection' || args[0] === 'secureConnection')
      currentApplication()?.requestTimeouts.onAccepted(self as object);
    const socket = REQUESTS.has(args[0]) ? socketOfRequest(args[1]) : null;
    const application = socket === null ? undefined : (applicationBehind(socket) ?? currentApplication());
    if (socket === null || application === undefined || application.ownsThread) return real.apply(self, args);
    const isOutside = currentApplication() !== application || isHandlerOfOutsideServer();
    if (isOutside) application.sockets.add(socket, true);
    const enter = (run: () => unknown): unknown =>
      runInApplication(application, isOutside ? () => inOutsideHandler.run(true, run) : run);
    // The arguments are the request, the response, the stream or the upgraded socket. Their events come from
    // native code, in another context.
    for (const emitter of args.slice(1))
      if (isEmitter(emitter)) emitInVirtualTime(emitter, application, enter);
    return enter(() => real.apply(self, args));
  });
  // From Node.js 26 on, fetch() destroys a pooled socket that seems too old, and connects again when that has closed.
  patches.intercept('net.Socket.prototype.destroy', (real, self, args) => {
    const [socket, application] = [self as Socket, currentApplication()];
    const isReal = application?.ownsThread === false && socketIoStateOf(socket) !== null;
    if (isReal && !application.belongsToNodes(socket)) emitInVirtualTime(socket, application);
    return real.apply(socket, args);
  });
  patches.onUndo(() => {
    clients.clear();
    inOutsideHandler.disable();
  });
}

/** Makes the listeners of an emitter run in virtual time while the application is active. */
export function emitInVirtualTime(
  emitter: EventEmitter,
  application: ApplicationApi,
  enter = (run: () => unknown): unknown => runInApplication(application, run),
): void {
  const { emit } = emitter;
  Object.defineProperty(emitter, 'emit', {
    configurable: true,
    writable: true,
    value: (...args: unknown[]) => {
      const run = (): unknown => Reflect.apply(emit, emitter, args);
      return application.isActive ? enter(run) : run();
    },
  });
}

/** Not `instanceof`, because Jest gives each file its own classes. */
function isEmitter(value: unknown): value is EventEmitter {
  return typeof (value as Partial<EventEmitter> | null | undefined)?.emit === 'function';
}

/** Finds the application that opened a connection, given the server's end of it. */
function applicationBehind({
  localPort,
  remotePort,
  remoteAddress = '',
}: Socket): ApplicationApi | undefined {
  for (const [client, application] of clients) {
    const isOtherEnd = client.localPort === remotePort && client.remotePort === localPort;
    // A server that listens on IPv6 too shows an IPv4 client as ::ffff:127.0.0.1.
    if (isOtherEnd && application.isActive && remoteAddress.endsWith(client.localAddress ?? ''))
      return application;
  }
  return undefined;
}
