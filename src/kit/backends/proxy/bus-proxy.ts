/** The cluster bus of real servers: every link goes through here, so that faults between nodes apply to its messages. */

import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { supportsLightHeader } from '../../../server/cluster/bus/light-messages.js';
import type { BusMessage } from '../../../server/cluster/bus/message.js';
import { decodeMessage } from '../../../server/cluster/wire/decode-message.js';
import { encodeMessage } from '../../../server/cluster/wire/encode-message.js';
import { PLACEHOLDER_HEADER } from '../../../server/cluster/wire/header-codec.js';
import { PacketReader } from '../../../server/cluster/wire/packet-reader.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { onListening } from '../../../server/io/listening.js';
import type { BusPorts } from '../../../server/io/node-ports.js';
import type { TlsSettings } from '../../../server/io/tls-settings.js';
import type { FrameInfo } from '../../../server/virtual-network/network.js';
import type { BackendNode } from '../backend.js';
import { connectToServer, type ServerEndpoint } from '../process/server-endpoint.js';
import { FaultInjectingPipe } from './fault-injecting-pipe.js';

interface Listening {
  readonly server: Server;
  readonly sockets: Set<Socket>;
}

interface ProxyOwner {
  readonly clockController: ClockController;
  readonly tls: TlsSettings | null;
  /** The real servers behind the proxy. `bus` is the address at which each listens for the cluster bus. */
  readonly servers: ReadonlySet<BackendNode & { readonly bus: ServerEndpoint }>;
}

export class BusProxy implements BusPorts {
  readonly #owner: ProxyOwner;
  readonly #listening = new Map<number, Listening>();

  constructor(owner: ProxyOwner) {
    this.#owner = owner;
  }

  async listen(host: string, port: number): Promise<number> {
    const sockets = new Set<Socket>();
    const { tls } = this.#owner;
    const accept = (socket: Socket): void => this.#accept(port, socket, sockets);
    const server =
      tls === null
        ? createServer({ noDelay: true }, accept)
        : createTlsServer({ ...tls.server, noDelay: true }, accept).on('tlsClientError', () => undefined);
    server.unref();
    await onListening(server, { host, port });
    this.#listening.set(port, { server, sockets });
    return port;
  }

  async closeBus(_host: string, port: number): Promise<void> {
    const listening = this.#listening.get(port);
    this.#listening.delete(port);
    if (listening === undefined) return;
    for (const socket of listening.sockets) socket.destroy();
    await new Promise<void>((resolve) => {
      listening.server.close(() => resolve());
    });
  }

  #accept(port: number, socket: Socket, sockets: Set<Socket>): void {
    const receiver = [...this.#owner.servers].find(({ ports }) => ports.busPort === port);
    socket.on('error', () => undefined);
    if (receiver?.isRunning !== true) {
      socket.destroy();
      return;
    }
    socket.unref();
    const inner = connectToServer(receiver.bus);
    for (const each of [socket, inner]) sockets.add(each);
    new BusLinkProxy(socket, inner, receiver, this.#owner);
    socket.on('close', () => {
      sockets.delete(socket);
      inner.destroy();
    });
    inner.on('close', () => {
      sockets.delete(inner);
      socket.destroy();
    });
  }
}

/**
 * Proxies one cluster bus connection. Only the first message shows which server opened the connection. So the
 * effect of faults on the TCP handshake is simulated when that message arrives.
 */
class BusLinkProxy {
  readonly #receiver: BackendNode;
  readonly #owner: ProxyOwner;
  readonly #inbound: FaultInjectingPipe;
  readonly #outbound: FaultInjectingPipe;
  /** The name of the server that opened the link, or its id while that server is unknown. */
  #peer = '';
  #opener: BackendNode | undefined;
  /** Messages that wait for the handshake; null once it is complete. */
  #early: (() => void)[] | null = [];

  constructor(outer: Socket, inner: Socket, receiver: BackendNode, owner: ProxyOwner) {
    this.#receiver = receiver;
    this.#owner = owner;
    this.#inbound = this.#pipe(outer, inner, true);
    this.#outbound = this.#pipe(inner, outer, false);
  }

  #pipe(from: Socket, to: Socket, isInbound: boolean): FaultInjectingPipe {
    const reader = new PacketReader(supportsLightHeader(this.#receiver.version));
    const pipe = new FaultInjectingPipe(this.#receiver.network);
    from.on('data', (chunk) =>
      this.#owner.clockController.input(() => {
        reader.push(chunk);
        // Each packet is copied, because the reader reuses its buffer.
        for (let packet = reader.next(); packet !== null; packet = reader.next())
          this.#forward(Buffer.from(packet), to, isInbound);
        if (reader.broken) from.destroy();
      }),
    );
    from.on('close', () => pipe.clear());
    return pipe;
  }

  #forward(packet: Buffer, to: Socket, isInbound: boolean): void {
    const message = decodeMessage(packet);
    if ('dropped' in message) {
      // Forward a bus message that cannot be decoded as it is, because no fault can match an unknown message
      // type.
      to.write(packet);
      return;
    }
    const isFirst = this.#peer === '';
    // A message with Valkey's light header does not name its sender.
    if (isInbound && message.sender !== PLACEHOLDER_HEADER.sender) {
      this.#opener = [...this.#owner.servers].find(
        (server) => server.isRunning && server.node.cluster?.state.myself.id === message.sender,
      );
      this.#peer = this.#opener?.name ?? message.sender;
    }
    if (isFirst) this.#shakeHands();
    const filter = (isInbound ? this.#receiver : this.#opener)?.busFilter ?? null;
    const heard = filter === null ? message : filter(message);
    if (heard === null) return;
    const bytes = heard === message ? packet : encodeMessage(heard, this.#receiver.version);
    const send = (): void =>
      this.#send(isInbound, 'data', () => to.destroyed || to.write(bytes), heard, bytes.length);
    if (this.#early === null) send();
    else this.#early.push(send);
  }

  /** Simulates the TCP handshake. It needs both directions, so a one-way partition prevents new links too. */
  #shakeHands(): void {
    this.#send(true, 'connect', () =>
      this.#send(false, 'accept', () => {
        for (const send of this.#early ?? []) send();
        this.#early = null;
      }),
    );
  }

  #send(
    isInbound: boolean,
    step: FrameInfo['step'],
    deliver: () => void,
    payload?: BusMessage,
    bytes = 0,
  ): void {
    const { name } = this.#receiver;
    const [from, to] = isInbound ? [this.#peer, name] : [name, this.#peer];
    (isInbound ? this.#inbound : this.#outbound).push(
      { from, to, traffic: 'bus', step, payload, bytes },
      deliver,
    );
  }
}
