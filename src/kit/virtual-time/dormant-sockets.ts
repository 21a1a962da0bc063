/**
 * Tracks the sockets to other programs that a fixture's set-up has finished with, such as a database
 * connection after a query in `beforeEach`. Such a socket lets the clock jump until it is used again.
 */
import type { Socket } from 'node:net';
import { bytesOfWrite, wireStateOf } from '../../runtime/internals/sockets.js';
import { invitationIn } from '../waiting/databases/statements.js';

/** Only the start of each write is searched for a subscription. */
const SEARCHED_BYTES = 4096;
/** The text in PostgreSQL's Query or Parse message. */
const STATEMENT = /^(?:Q\0.{3}|P\0.{3}[^\0]*\0)([^\0]*)/s;
const REDIS_SUBSCRIPTION = /\*\d+\r\n\$\d+\r\n(?:[ps]?subscribe|monitor)\r\n/i;
/** The first request of WebSocket, AMQP, MQTT and NATS, whose servers send messages unasked. */
const PUSH_PROTOCOL = /\r\nupgrade: *websocket\r\n|^AMQP\0|^.{2,5}\0.MQTT|^CONNECT \{/is;

interface Requests {
  /** bytesRead at the latest request. */
  readonly readBefore: number;
  /** Some request has asked the peer to send at any time. */
  readonly hasSubscribed: boolean;
}

export class DormantSockets {
  readonly #requests = new WeakMap<Socket, Requests>();
  /** The bytes that a socket had carried when it became dormant. */
  readonly #dormantAt = new WeakMap<Socket, number>();

  onWrite(socket: Socket, write: readonly unknown[]): void {
    const state = wireStateOf(socket);
    if (state === null) return;
    const hasSubscribed = this.#requests.get(socket)?.hasSubscribed || bytesOfWrite(write).some(subscribes);
    this.#requests.set(socket, { readBefore: state.bytesRead, hasSubscribed });
  }

  /** Makes a connection dormant if its last request was answered. @param layers a socket, and its TLS socket. */
  addIfAnswered(layers: readonly Socket[]): void {
    const used = layers.filter((socket) => this.#requests.has(socket));
    if (used.length === 0 || !used.every((socket) => this.#isAnswered(socket))) return;
    for (const socket of layers) this.#dormantAt.set(socket, trafficOf(socket));
  }

  has(socket: Socket): boolean {
    return this.#dormantAt.get(socket) === trafficOf(socket) && !socket.writableEnded;
  }

  wake(socket: Socket): void {
    this.#dormantAt.delete(socket);
  }

  #isAnswered(socket: Socket): boolean {
    const { readBefore, hasSubscribed } = this.#requests.get(socket) as Requests;
    return !hasSubscribed && readBefore !== wireStateOf(socket)?.bytesRead;
  }
}

function trafficOf(socket: Socket): number {
  const state = wireStateOf(socket);
  return state === null ? 0 : state.bytesRead + state.bytesWritten;
}

/** Recognises LISTEN and other subscriptions. `Databases` cannot, on a connection that was opened outside virtual time. */
function subscribes(bytes: Buffer): boolean {
  const text = bytes.toString('latin1', 0, SEARCHED_BYTES);
  if (REDIS_SUBSCRIPTION.test(text) || PUSH_PROTOCOL.test(text)) return true;
  return invitationIn(STATEMENT.exec(text)?.[1] ?? '') !== null;
}
