/**
 * A client's connection to a node, without sockets, promises or error objects. Each reply is passed on while
 * the node writes it, so the node's state is still the one that caused the reply. It checks invariant S20:
 * one reply per request.
 */
import type { ClientSession } from '../../../server/node/clients/client-session.js';
import { type ByteString, bytesToByteString } from '../../../server/resp/byte-string.js';
import { encodeRequest } from '../../../server/resp/request-encoder.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { MonitoredCluster } from '../invariants/invariant.js';
import { readReplies, type WireReply } from './wire-reply.js';

/** Marks the simulation's sessions on a node. */
export const CLIENT_ADDRESS = 'simulation:0';

/** Receives a reply, or undefined if the connection ended without one. */
export type OnReply = (reply: WireReply | undefined) => void;

/** Messages that the node sends unasked. */
const PUSHES = new Set(['smessage', 'sunsubscribe']);

export class WireConnection {
  readonly node: TestNode;
  /** Called with each Pub/Sub message that the node pushes to this connection. */
  onPush: (push: readonly WireReply[]) => void = () => undefined;
  onClosed: () => void = () => undefined;
  /** The node's side of the connection. */
  readonly session: ClientSession;
  readonly #monitored: MonitoredCluster;
  readonly #waiting: OnReply[] = [];
  #closed = false;

  /** Connects to a node, which must be running. */
  constructor(node: TestNode, monitored: MonitoredCluster) {
    this.node = node;
    this.#monitored = monitored;
    this.session = node.process.acceptClient({
      remoteAddress: CLIENT_ADDRESS,
      localAddress: node.name,
      isOurs: true,
      write: (bytes) => this.#onBytes(typeof bytes === 'string' ? bytes : bytesToByteString(bytes)),
      end: () => this.#onClosed(),
      destroy: () => this.#onClosed(),
    });
  }

  get isOpen(): boolean {
    return !this.#closed;
  }

  get isIdle(): boolean {
    return !this.#closed && this.#waiting.length === 0;
  }

  /** Sends commands as one pipeline. */
  send(commands: readonly (readonly ByteString[])[], onReply: OnReply): void {
    let request = '';
    for (const argv of commands) {
      request += encodeRequest(argv);
      this.#waiting.push(onReply);
    }
    const bytes = Buffer.from(request, 'latin1');
    this.#monitored.cluster.kit.clockController.input(() =>
      this.node.process.deliver(() => this.session.receive(bytes), this.session, bytes.length),
    );
  }

  /** Disconnects. Pending callbacks are not called. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#waiting.length = 0;
    this.onClosed();
    this.#monitored.cluster.kit.clockController.input(() =>
      this.node.process.deliver(() => this.session.onConnectionClosed()),
    );
  }

  #onBytes(bytes: ByteString): void {
    if (!this.#closed) for (const reply of readReplies(bytes)) this.#onReply(reply);
    else if (this.session.closed)
      this.#monitored.report('S20', `${this.node.name} wrote to a connection that it had closed`);
  }

  #onReply(reply: WireReply): void {
    if (Array.isArray(reply) && PUSHES.has(String(reply[0]))) {
      this.onPush(reply);
      return;
    }
    const waiting = this.#waiting.shift();
    if (waiting === undefined)
      this.#monitored.report(
        'S20',
        `${this.node.name} sent a reply without a request: ${JSON.stringify(reply)}`,
      );
    else waiting(reply);
  }

  #onClosed(): void {
    if (this.#closed) return;
    this.#closed = true;
    const waiting = this.#waiting.splice(0);
    for (const onReply of waiting) onReply(undefined);
    this.onClosed();
  }
}
