/** Tells listeners when the first write on a connection is a Redis command, and lets them refuse it. */
import type { Socket } from 'node:net';
import { bytesOfWrite, connectionOf } from '../../runtime/internals/sockets.js';
import { Patches } from '../../runtime/patches.js';
import type { PatchHandler } from '../../runtime/registry.js';
import { isIncompleteRespHeader, startsWithRedisCommand } from './clients.js';

type Refusal = Error | undefined;

/** @returns an error to close the socket with. A promise holds the write back, and must not reject. */
export type FirstCommandListener = (socket: Socket) => Refusal | Promise<Refusal>;

interface Watch {
  readonly listener: FirstCommandListener;
  /**
   * By connection, the bytes so far while they are too few to show the protocol, and null afterwards. No
   * listener marks a connection's end, because one on stderr would keep a finished Jest file in memory.
   */
  readonly firstBytes: WeakMap<object, Buffer | null>;
}

const watches = new Set<Watch>();
const patch = new Patches();

/**
 * Calls a listener until `patches` are undone. On a connection that is open already, the next write counts as the first.
 * @returns a function that makes a socket's next write count as its first again.
 */
export function onFirstCommand(patches: Patches, listener: FirstCommandListener): (socket: Socket) => void {
  const watch: Watch = { listener, firstBytes: new WeakMap() };
  if (watches.size === 0) patch.intercept('net.Socket.prototype._writeGeneric', onWrite);
  watches.add(watch);
  patches.onUndo(() => {
    watches.delete(watch);
    if (watches.size === 0) patch.undo();
  });
  return (socket) => void watch.firstBytes.delete(connectionOf(socket));
}

const onWrite: PatchHandler = (real, self, args) => {
  const socket = self as Socket;
  // Node.js repeats the write of a connecting socket after it has connected.
  if (socket.connecting) return real.apply(self, args);
  const answers: ReturnType<FirstCommandListener>[] = [];
  for (const watch of watches) if (isFirstCommand(watch, socket, args)) answers.push(watch.listener(socket));
  const proceed = (refusals: readonly Refusal[]): unknown => {
    const refusal = refusals.find((one) => one !== undefined);
    if (refusal === undefined) return real.apply(self, args);
    socket.destroy(refusal);
    return (args.at(-1) as (error: Error) => void)(refusal);
  };
  const isPending = answers.some((answer) => answer !== undefined && 'then' in answer);
  return isPending ? void Promise.all(answers).then(proceed) : proceed(answers as Refusal[]);
};

function isFirstCommand({ firstBytes }: Watch, socket: Socket, write: readonly unknown[]): boolean {
  const connection = connectionOf(socket);
  const earlier = firstBytes.get(connection);
  if (earlier === null) return false;
  const bytes = Buffer.concat([earlier ?? Buffer.alloc(0), ...bytesOfWrite(write)]);
  const isTooShort = bytes.length === 0 || isIncompleteRespHeader(bytes);
  firstBytes.set(connection, isTooShort ? bytes : null);
  return !isTooShort && startsWithRedisCommand(bytes);
}
