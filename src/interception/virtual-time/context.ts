/**
 * Tells whether the running code is in virtual time, by means of async hooks. The hooks are enabled only
 * during a period of virtual time, such as an inVirtualTime() call, and between two such periods.
 */
import { AsyncLocalStorage, AsyncResource, createHook, type HookCallbacks } from 'node:async_hooks';
import type { Socket } from 'node:net';
import type { RoutingRule } from '../../kit/routing-rules/rule.js';
import { socketOfHttp2Request } from '../../runtime/internals/http.js';
import { isOwnImmediate, setVirtualTimeExit } from '../../runtime/natives.js';
import type { Patches } from '../../runtime/patches.js';
import { SavedAsyncContext } from '../../runtime/saved-context.js';
import type { ChildReplies } from '../other-clocks/child-replies.js';
import type { DateTie } from '../other-clocks/date-tie.js';
import type { SharedDate } from '../other-clocks/shared-date.js';
import type { RealWork } from '../waiting/real-work.js';
import type { ApplicationClock } from './application-clock.js';
import type { WokenClients } from './driver/woken-clients.js';
import type { ScopePolicy } from './policy.js';
import type { SeededRandomness } from './seeded-randomness.js';
import type { Destination, InMemoryConnections } from './sockets/connections.js';
import type { RealSockets } from './sockets/real-sockets.js';
import type { HttpRequestTimeouts } from './timers/request-timeouts.js';
import type { VirtualTimers } from './timers/timers.js';

/** What the async hooks and the replaced functions need from an Application. */
export interface ApplicationApi {
  readonly isActive: boolean;
  readonly policy: ScopePolicy;
  readonly ownsThread: boolean;
  readonly isLingering: boolean;
  activity: number;
  messages: number;
  shortBlocksMs: number;
  readonly slowClock: { blockingSleepsMs: number };
  readonly clock: ApplicationClock;
  readonly tie: DateTie;
  readonly sharedDate: SharedDate;
  readonly childReplies: ChildReplies;
  readonly random: SeededRandomness;
  readonly timers: VirtualTimers;
  readonly work: RealWork;
  readonly sockets: RealSockets;
  readonly connections: InMemoryConnections;
  readonly requestTimeouts: HttpRequestTimeouts;
  readonly wokenClients: WokenClients;
  readonly rules: readonly RoutingRule[];
  destinationAt(port: number | undefined): Destination | null;
  beforeOutgoingMessage(): void;
  onRealWrite(socket: Socket): void;
  onRealRead(socket: Socket): void;
  belongsToNodes(socket: Socket): boolean;
  refuse(reason: string): void;
}

/**
 * The application that owns the running code. Null means real time, even if the whole file is in virtual
 * time.
 */
const storage = new AsyncLocalStorage<ApplicationApi | null>();
/**
 * The applications of test files that run wholly in virtual time. Code runs on the last one's clock, unless
 * it belongs to another application or has explicitly left virtual time.
 */
export const fileApplications: ApplicationApi[] = [];
/** The applications that are on a virtual clock now. */
export const applicationsInVirtualTime = new Set<ApplicationApi>();
/**
 * The applications that are on a virtual clock now, or are kept for a later period of virtual time, such as
 * the next inVirtualTime() call.
 */
export const knownApplications = new Set<ApplicationApi>();
/**
 * The MessagePorts that were created in virtual time. A listener ref()s its port, which says nothing about
 * another thread.
 */
export const virtualMessagePorts = new WeakSet<object>();
/** For each MessagePort that was created in virtual time, the other port of its channel. */
export const siblingMessagePorts = new WeakMap<object, object>();
/** The latest MessagePort without a sibling. A channel creates its two ports one after the other. */
let firstPort: { readonly id: number; readonly port: WeakRef<object> } | undefined;
/** The application that called AsyncResource.runInAsyncScope(), for the duration of that call. */
let caller: ApplicationApi | undefined;

export function currentApplication(): ApplicationApi | undefined {
  const application = storage.getStore();
  if (application === null) return undefined;
  return application?.isActive === true ? application : fileApplications.at(-1);
}

/**
 * Returns the application that started the running code, if that application is between two periods of
 * virtual time, such as two inVirtualTime() calls.
 */
export function lingeringApplication(): ApplicationApi | undefined {
  const application = storage.getStore();
  return application?.isLingering === true ? application : undefined;
}

/** Whether the running code was started neither by an application nor by this package, as a hook of the runner is. */
export function isOutsideAnyApplication(): boolean {
  return storage.getStore() === undefined && fileApplications.length === 0;
}

/** Puts the rest of the running callback in virtual time. */
export function enterApplication(application: ApplicationApi): void {
  storage.enterWith(application);
}

/**
 * Calls `run` outside the test file's virtual time, for code that brings its own clock. The file's clock runs
 * at real speed until `run` has finished.
 */
export function leaveFileScope<Result>(run: () => Promise<Result>): Promise<Result> {
  const file = currentApplication();
  return file?.ownsThread === true ? file.work.waitForOtherClock(outside(run), 'another clock') : run();
}

export function runInApplication<Result>(application: ApplicationApi, run: () => Result): Result {
  return storage.run(application, run);
}

function outside<Result>(run: () => Result): Result {
  const before = caller;
  caller = undefined;
  try {
    return storage.run(null, run);
  } finally {
    caller = before;
  }
}

function onInit(id: number, type: string, _trigger: number, resource: object): void {
  if (type === 'PROMISE' || type === 'TickObject') return;
  const application = type === 'Timeout' ? (caller ?? currentApplication()) : currentApplication();
  // A command from inVirtualTime() can wake a subscriber or blocked client that runs outside that call, in
  // real time or on the test file's virtual clock. Such a client may have started this timer or I/O, so tell
  // each running call about it.
  if (
    application === undefined
      ? isOutsideAnyApplication()
      : application.ownsThread && applicationsInVirtualTime.size > 1
  )
    for (const { wokenClients } of applicationsInVirtualTime) {
      if (type === 'Timeout') wokenClients.onOutsideTimer(resource, onInit, application?.timers);
      else wokenClients.onOutsideResource(id, type, resource);
    }
  if (application === undefined) {
    if (type === 'Timeout') lingeringApplication()?.timers.adoptLater(resource, onInit);
    return;
  }
  if (type === 'Timeout' || type === 'Immediate') application.activity++;
  if (type === 'Timeout') application.timers.adopt(resource, onInit);
  else if (type === 'Immediate') onImmediate(application);
  else if (type === 'MESSAGEPORT') onPort(id, resource);
  else if (type === 'HTTP2STREAM') process.nextTick(onHttp2Stream, application, resource);
  else if (!(resource instanceof AsyncResource)) application.work.add(id, type, resource);
}

function onImmediate({ timers, work }: ApplicationApi): void {
  if (isOwnImmediate()) return;
  timers.earlyPhases.onImmediate();
  work.checkForRace();
}

function onPort(id: number, port: object): void {
  virtualMessagePorts.add(port);
  const sibling = firstPort?.id === id - 1 ? firstPort.port.deref() : undefined;
  firstPort = sibling === undefined ? { id, port: new WeakRef(port) } : undefined;
  if (sibling !== undefined) siblingMessagePorts.set(port, sibling).set(sibling, port);
}

const callbacks: HookCallbacks & { trackPromises: boolean } = { trackPromises: false, init: onInit };

/** Reports an HTTP/2 request as a write to its socket, because HTTP/2 writes in native code. */
function onHttp2Stream(application: ApplicationApi, stream: object): void {
  const socket = socketOfHttp2Request(stream);
  if (socket !== null) application.onRealWrite(socket);
}

export function trackAsyncResources(patches: Patches): void {
  const hook = createHook(callbacks).enable();
  setVirtualTimeExit(outside);
  // node-redis starts its command timeouts in the async context of its import. They belong to whoever sent the command.
  patches.intercept('async_hooks.AsyncResource.prototype.runInAsyncScope', (real, self, args) => {
    const before = caller;
    caller = self instanceof SavedAsyncContext ? undefined : (currentApplication() ?? caller);
    try {
      return real.apply(self, args);
    } finally {
      caller = before;
    }
  });
  patches.onUndo(() => {
    hook.disable();
    setVirtualTimeExit(null);
    // Before Node.js 24, an enabled AsyncLocalStorage slows down every promise of the process.
    storage.disable();
  });
}
