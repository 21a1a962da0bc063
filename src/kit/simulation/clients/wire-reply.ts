/** Replies of RESP2 as plain values, read from what a node writes in one piece. */

import type { ByteString } from '../../../server/resp/byte-string.js';
import { decodeReplies, type ReplyBuilder } from '../../../server/resp/reply-decoder.js';

/** An error reply. It is a value, not an exception, because most are expected redirections. */
export class WireErrorReply {
  readonly text: string;
  /** The error code, which is the first word: `MOVED`, `ASK`, `ERR` and so on. */
  readonly word: string;

  constructor(text: string) {
    this.text = text;
    this.word = text.split(' ', 1)[0] ?? '';
  }

  get isRedirect(): boolean {
    return this.word === 'MOVED' || this.word === 'ASK';
  }

  /** The slot of a MOVED or ASK error. */
  get slot(): number {
    return Number.parseInt(this.text.slice(this.word.length), 10);
  }

  /** The `host:port` to which a MOVED or ASK error redirects. */
  get address(): string {
    return this.text.slice(this.text.lastIndexOf(' ') + 1);
  }
}

export type WireReply = string | number | null | WireErrorReply | readonly WireReply[];

const PLAIN_VALUES: ReplyBuilder<WireReply> = {
  scalar: (type, text) => {
    if (type === '-') return new WireErrorReply(text ?? '');
    return type === ':' ? Number(text) : text;
  },
  aggregate: (_type, items) => items,
};

/** @throws Error unless `bytes` consists of complete replies. */
export function readReplies(bytes: ByteString): WireReply[] {
  return decodeReplies(bytes, PLAIN_VALUES);
}

/** Formats a reply for the message of a violation. */
export function formatWireReply(reply: WireReply | undefined): string {
  return reply instanceof WireErrorReply ? reply.text : JSON.stringify(reply);
}
