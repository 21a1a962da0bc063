/** The cluster bus of real servers: every link goes through here, so that faults between nodes strike its messages. */

import { createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { BusMessage } from '../../cluster/bus/message.js';
import { decodeMessage } from '../../cluster/wire/decode-message.js';
import { encodeMessage } from '../../cluster/wire/encode-message.js';
import { PacketReader } from '../../cluster/wire/packet-reader.js';
import { onListening } from '../../io/listening.js';
import type { BusPorts } from '../../io/node-ports.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { TlsSettings } from '../../io/tls-settings.js';
import type { FrameInfo } from '../../network/network.js';
import type { Instance } from '../backend.js';
import { dial, type Place } from '../process/place.js';
import { RuledPipe } from './ruled-pipe.js';

interface Listening {
  readonly server: Server;
  readonly sockets: Set<Socket>;
}

/** Takes the place of the connector that lets our own nodes speak on their bus ports. */
export class BusProxy implements BusPorts {
  readonly pump: RealTimePump;
  readonly #listening = new Map<string, Listening>();
  readonly #owners = new Map<string, Instance>();
  readonly #tls: TlsSettings | null;
  readonly #busOf: (process: Instance) => Place | null;

  /** @param busOf where the bus port of a server really is; null: it does not run. */
  constructor(pump: RealTimePump, tls: TlsSettings | null, busOf: (process: Instance) => Place | null) {
    this.pump = pump;
    this.#tls = tls;
    this.#busOf = busOf;
  }

  async listen(host: string, port: number): Promise<number> {
    const sockets = new Set<Socket>();
    const key = `${host}:${port}`;
    const accept = (socket: Socket): void => this.#accept(key, socket, sockets);
    const server =
      this.#tls === null
        ? createServer({ noDelay: true }, accept)
        : createTlsServer({ ...this.#tls.server, noDelay: true }, accept).on(
            'tlsClientError',
            () => undefined,
          );
    server.unref();
    await onListening(server, { host, port });
    this.#listening.set(key, { server, sockets });
    return port;
  }

  attach(host: string, busPort: number, process: Instance): void {
    this.#owners.set(`${host}:${busPort}`, process);
  }

  async closeBus(host: string, busPort: number): Promise<void> {
    const key = `${host}:${busPort}`;
    const listening = this.#listening.get(key);
    this.#listening.delete(key);
    if (listening === undefined) return;
    for (const socket of listening.sockets) socket.destroy();
    await new Promise<void>((resolve) => {
      listening.server.close(() => resolve());
    });
  }

  #accept(key: string, socket: Socket, sockets: Set<Socket>): void {
    const owner = this.#owners.get(key);
    const place = owner === undefined ? null : this.#busOf(owner);
    socket.on('error', () => undefined);
    if (owner === undefined || place === null) {
      socket.destroy();
      return;
    }
    socket.unref();
    const inner = dial(place);
    for (const each of [socket, inner]) sockets.add(each);
    new BusLinkProxy(socket, inner, owner, this);
    socket.on('close', () => {
      sockets.delete(socket);
      inner.destroy();
    });
    inner.on('close', () => {
      sockets.delete(inner);
      socket.destroy();
    });
  }

  processOf(name: string): Instance | undefined {
    for (const process of this.#owners.values()) if (process.name === name) return process;
    return undefined;
  }

  /** A server goes by its name; who is not known yet, by its id. */
  nameOf(id: string): string {
    for (const process of this.#owners.values()) {
      if (process.isRunning && process.node.cluster?.state.myself.id === id) return process.name;
    }
    return id;
  }
}

/** One link. Its first message shows who opened it, so the TCP handshake is put to the rules only then. */
class BusLinkProxy {
  readonly #receiver: Instance;
  readonly #proxy: BusProxy;
  readonly #inbound: RuledPipe;
  readonly #outbound: RuledPipe;
  #peer = '';
  /** Messages that wait for the handshake; null once it is complete. */
  #early: (() => void)[] | null = [];

  constructor(outer: Socket, inner: Socket, receiver: Instance, proxy: BusProxy) {
    this.#receiver = receiver;
    this.#proxy = proxy;
    this.#inbound = this.#pipe(outer, inner, true);
    this.#outbound = this.#pipe(inner, outer, false);
  }

  #pipe(from: Socket, to: Socket, isInbound: boolean): RuledPipe {
    const reader = new PacketReader();
    const pipe = new RuledPipe(this.#receiver.network);
    from.on('data', (chunk) =>
      this.#proxy.pump.input(() => {
        reader.push(chunk);
        // The reader reuses the memory of a packet.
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
      // No rule is about a kind of message that only the server knows.
      to.write(packet);
      return;
    }
    const isFirst = this.#peer === '';
    if (isInbound) this.#peer = this.#proxy.nameOf(message.sender);
    if (isFirst) this.#shakeHands();
    const filter = (isInbound ? this.#receiver : this.#proxy.processOf(this.#peer))?.busFilter ?? null;
    const heard = filter === null ? message : filter(message);
    if (heard === null) return;
    const bytes = heard === message ? packet : encodeMessage(heard, this.#receiver.version);
    const send = (): void =>
      this.#send(isInbound, 'data', () => to.destroyed || to.write(bytes), heard, bytes.length);
    if (this.#early === null) send();
    else this.#early.push(send);
  }

  /** It needs both directions, so a one-way partition prevents new links too. */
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
