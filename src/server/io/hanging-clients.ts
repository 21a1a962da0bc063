/**
 * Warns once when a client hangs because the test faked setImmediate, which node-redis needs for sending
 * commands.
 */
import type { Socket } from 'node:net';
import {
  isSetImmediateFaked,
  pendingFakedImmediates,
  type RealTimer,
  startRealTimer,
} from '../../runtime/natives.js';
import { warn } from '../../runtime/warning.js';

interface Client {
  readonly socket: Socket;
  /** The library name from CLIENT SETINFO, or ''. */
  readonly libraryOf: () => string;
  /** The socket's bytesRead at the last check. */
  bytesRead: number;
}

/** Real time between checks. A client can count as hanging if it has sent nothing between two checks. */
const POLL_MS = 250;
const SENDS_BY_IMMEDIATE = 'node-redis';

const clients = new Set<Client>();
let timer: RealTimer | null = null;
let pendingBefore: ReadonlySet<unknown> = new Set();
let warned = false;

/** Watches a client until its connection closes. */
export function warnIfClientHangs(socket: Socket, libraryOf: () => string): void {
  if (warned) return;
  const client: Client = { socket, libraryOf, bytesRead: -1 };
  clients.add(client);
  socket.once('close', () => {
    clients.delete(client);
    if (clients.size === 0) stopLooking();
  });
  timer ??= startRealTimer(POLL_MS, checkClients);
}

function checkClients(): void {
  timer = null;
  if (isSetImmediateFaked() && isAnyHanging()) {
    warned = true;
    warnOfHanging();
    clients.clear();
  }
  for (const client of clients) client.bytesRead = client.socket.bytesRead;
  if (clients.size > 0) timer = startRealTimer(POLL_MS, checkClients);
}

function stopLooking(): void {
  timer?.cancel();
  timer = null;
}

function isAnyHanging(): boolean {
  const silent = [...clients].filter(({ socket, bytesRead }) => socket.bytesRead === bytesRead);
  const pending = pendingFakedImmediates();
  const stays = pending?.some((immediate) => pendingBefore.has(immediate));
  pendingBefore = new Set(pending);
  return silent.some(({ socket, libraryOf }) => {
    const library = libraryOf();
    if (socket.bytesRead === 0) return true;
    // `stays` tells whether a faked setImmediate callback has not run since the last check. It is undefined if
    // the fake timers hide their callbacks, and the client's library name then decides.
    return stays === undefined
      ? library.startsWith(SENDS_BY_IMMEDIATE)
      : stays && (library === '' || library.startsWith(SENDS_BY_IMMEDIATE));
  });
}

function warnOfHanging(): void {
  warn(
    "a client connected and has sent nothing while setImmediate is faked. node-redis needs it to send, so connect() and every command hang. Exclude it from the fake timers: vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date'] }), jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] }); or advance them: vi.useFakeTimers({ shouldAdvanceTime: true }), cluster.advance(duration, { timers: vi })",
  );
}
