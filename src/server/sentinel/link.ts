/** A Sentinel's connections to one instance, on which it is an ordinary client. */
import type { NodeHost } from '../node/node-host.js';
import type { ByteStream } from '../replication/replication-host.js';
import { type ByteString, bytesToByteString } from '../resp/byte-string.js';
import { type ReplyBuilder, ReplyDecoder, type ReplyItem } from '../resp/reply-decoder.js';
import { encodeRequest } from '../resp/request-encoder.js';
import type { InstanceAddress } from './address.js';

export type ReplyHandler = (reply: ReplyItem) => void;

const LOGIN_ERROR = /^(?:WRONGPASS|NOAUTH|NOPERM) /;

const ITEMS: ReplyBuilder<ReplyItem> = {
  scalar: (type, text) => ({ type, text, items: null }),
  aggregate: (type, items) => ({ type, text: null, items }),
};

export class InstanceConnection {
  isOpen = true;
  openedAtMs: number;
  /** The first reply that refused the Sentinel's password or permissions. */
  refusal: string | null = null;
  /** One entry for each command that waits for its reply. */
  readonly #handlers: (ReplyHandler | null)[] = [];
  readonly #stream: ByteStream | null;
  /** Commands sent before the connection was established; null afterwards. */
  #unsent: ByteString | null = '';

  /** @param onMessage gets the replies that no command waits for: Pub/Sub messages. */
  constructor(host: NodeHost, address: InstanceAddress, onMessage?: ReplyHandler) {
    this.openedAtMs = host.clock.nowMs();
    const decoder = new ReplyDecoder((_frame, reply: ReplyItem) => {
      if (reply.type === '-' && LOGIN_ERROR.test(reply.text ?? '')) this.refusal ??= reply.text;
      if (this.isOpen) (this.#handlers.length > 0 ? this.#handlers.shift() : onMessage)?.(reply);
    }, ITEMS);
    this.#stream = host.connectStream(address.target, address.port, {
      onConnected: () => {
        const ip = this.#stream?.remoteIp;
        if (ip !== undefined) address.onResolved(ip);
        if (this.isOpen && this.#unsent) this.#stream?.write(this.#unsent);
        this.#unsent = null;
      },
      onData: (chunk) => {
        decoder.push(bytesToByteString(chunk));
        if (decoder.error !== null) this.close();
      },
      onClose: () => this.close(),
    });
    this.isOpen = this.#stream !== null;
  }

  get pendingCommands(): number {
    return this.#handlers.length;
  }

  get localIp(): string | undefined {
    return this.#stream?.localIp;
  }

  /** Sends the commands in one write. @param onReply gets the reply to the last one. */
  send(commands: readonly (readonly ByteString[])[], onReply: ReplyHandler | null = null): void {
    let bytes = '';
    for (const argv of commands) {
      bytes += encodeRequest(argv);
      this.#handlers.push(argv === commands.at(-1) ? onReply : null);
    }
    if (this.#unsent === null) this.#stream?.write(bytes);
    else this.#unsent += bytes;
  }

  close(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#handlers.length = 0;
    this.#stream?.close();
  }
}

/** The connections to one instance, and the times of its pings. A timestamp of 0 is unset. */
export class InstanceLink {
  commands: InstanceConnection | null = null;
  /** The connection that is subscribed to the hello channel. Only a link to a data node has one. */
  hellos: InstanceConnection | null = null;
  /** The login error (`refusal`) of the last hello connection that got a reply. It outlasts that connection. */
  refusal: string | null = null;
  /** How many instances share this link. The link to another Sentinel serves all primaries that both monitor. */
  users = 1;
  reconnectedAtMs = 0;
  helloActivityAtMs = 0;
  /** When the oldest PING without a valid reply was sent, or the link was reset; 0 after a valid reply. */
  unansweredPingAtMs = 0;
  pingAtMs = 0;
  /** When the last reply to PING arrived, and when the last valid one did. */
  pongAtMs = 0;
  availableAtMs = 0;
  readonly needsHellos: boolean;

  constructor(needsHellos: boolean, nowMs: number) {
    this.needsHellos = needsHellos;
    this.reset(nowMs);
  }

  get isDisconnected(): boolean {
    return this.commands?.isOpen !== true || (this.needsHellos && this.hellos?.isOpen !== true);
  }

  get pendingCommands(): number {
    return this.commands?.pendingCommands ?? 0;
  }

  close(): void {
    this.commands?.close();
    this.hellos?.close();
  }

  /**
   * Closes the connections and restarts the timers, so an instance that never answers is down after
   * down-after-milliseconds.
   */
  reset(nowMs: number): void {
    this.close();
    this.unansweredPingAtMs = nowMs;
    this.pingAtMs = 0;
    this.pongAtMs = nowMs;
    this.availableAtMs = nowMs;
  }
}
