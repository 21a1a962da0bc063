/**
 * Remembers the sockets on which another program may send at any time, as after LISTEN. `Databases` knows that
 * only for connections that were opened in virtual time.
 */
import type { Socket } from 'node:net';
import { bytesOfWrite } from '../../../runtime/internals/sockets.js';
import { Patches } from '../../../runtime/patches.js';
import { findClockUse, type PushTrigger, pushTriggerIn } from '../../waiting/databases/statements.js';

/** Only the start of each write is searched. */
const SEARCHED_BYTES = 4096;
/** The text in PostgreSQL's Query or Parse message. */
const STATEMENT = /^(?:Q\0.{3}|P\0.{3}[^\0]*\0)([^\0]*)/s;
const REDIS_SUBSCRIPTION = /\*\d+\r\n\$\d+\r\n(?:[ps]?subscribe|monitor)\r\n/i;
/** The first request of AMQP, MQTT, NATS or HTTP. An HTTP client unref()s its socket unless a response or a WebSocket is open. */
const PUSH_PROTOCOL = /^(?:AMQP\0|.{2,5}\0.MQTT|CONNECT \{|[A-Z]+ \S+ HTTP\/1\.)/s;

const subscribed = new WeakSet<Socket>();

export function hasSubscribed(socket: Socket): boolean {
  return subscribed.has(socket);
}

/**
 * Marks the socket as subscribed if the written bytes contain a command such as SUBSCRIBE or LISTEN.
 * @returns whether they use a database's clock, or let the database send unrequested messages, as setting a
 *   session timeout does.
 */
export function detectSubscription(socket: Socket, write: readonly unknown[]): boolean {
  const texts = bytesOfWrite(write).map((bytes) => bytes.toString('latin1', 0, SEARCHED_BYTES));
  if (texts.some(subscribes)) subscribed.add(socket);
  return texts.some((text) => findClockUse(text) !== null || pushTriggerOf(text) !== null);
}

/** Also notes the writes outside virtual time, such as those of a `beforeAll`. @returns a function that ends this. */
export function watchForSubscriptions(): () => void {
  const patches = new Patches();
  patches.intercept('net.Socket.prototype._writeGeneric', (real, self, args) => {
    detectSubscription(self as Socket, args);
    return real.apply(self, args);
  });
  return () => patches.undo();
}

function subscribes(text: string): boolean {
  if (REDIS_SUBSCRIPTION.test(text) || PUSH_PROTOCOL.test(text)) return true;
  return pushTriggerOf(text)?.reach === 'own';
}

function pushTriggerOf(text: string): PushTrigger | null {
  return pushTriggerIn(STATEMENT.exec(text)?.[1] ?? '');
}
