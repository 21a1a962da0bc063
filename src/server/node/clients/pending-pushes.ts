/**
 * Orders the pushes that a command causes for its own client around its reply. Before 7.2, they are sent as they
 * happen; later releases hold them until the reply is complete (_addReplyToBufferOrList in networking.c).
 */

import type { KnownCommand } from '../../commands/known-command.js';
import type { Session } from '../../commands/session.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { NO_REPLY, RawReply, type Reply } from '../../resp/reply.js';
import { encodeReply } from '../../resp/reply-encoder.js';
import { eventPositionInReply, repliesBeforeEvent } from '../notifications/event-order.js';
import type { ClientSession } from './client-session.js';

const reportsAfterReply = since('7.2');

/** The running command. Inside EXEC, this is the queued command. */
export interface RunningCommand {
  readonly runsFor: Session | null;
  readonly command: KnownCommand | null;
  readonly argv: readonly ByteString[];
  /** The keyspace event that is being published, or null. */
  readonly event: ByteString | null;
}

export class PendingPushes {
  /** Whether pushes or MONITOR lines are held, to be sent with the reply. */
  isPending = false;
  readonly #version: RedisVersion;
  readonly #running: () => RunningCommand;
  /** Output before the current reply, between its elements, or after it. */
  #before = '';
  #inside = '';
  #elementsBeforeInside = 0;
  #after = '';
  /** Output that follows the reply of the outermost command. */
  #late = '';

  constructor(version: RedisVersion, running: () => RunningCommand) {
    this.#version = version;
    this.#running = running;
  }

  /** Sends a push message. It is held only if its receiver is the session whose command is running. */
  push(session: Session, bytes: ByteString): void {
    const { runsFor, command, argv, event } = this.#running();
    if (session !== runsFor) {
      if (event !== null && command !== null && repliesBeforeEvent(event, command, argv, this.#version))
        runsFor?.beginReply();
      session.sendRaw(bytes);
      return;
    }
    this.isPending = true;
    if (reportsAfterReply(this.#version)) {
      this.#late += bytes;
      return;
    }
    const place = event === null || command === null ? 'before' : eventPositionInReply(event, command, argv);
    if (place === 'before') {
      this.#before += bytes;
    } else if (place === 'after') {
      this.#after += bytes;
    } else {
      this.#inside += bytes;
      this.#elementsBeforeInside = place;
    }
  }

  /** Sends a MONITOR line. Unlike a push, it is silenced by CLIENT REPLY. */
  print(session: Session, bytes: ByteString): void {
    if (session.replyMode !== 'on') return;
    const { runsFor, command } = this.#running();
    if (session !== runsFor) {
      // MONITOR shows a script before it runs, and other commands after their reply.
      if (command !== null && !/^(?:eval|fcall)/.test(command.fullName)) runsFor?.beginReply();
      session.sendRaw(bytes);
      return;
    }
    this.isPending = true;
    this.#after += bytes;
  }

  /** Adds MONITOR lines, and before 7.2 pushes, to the reply of a command inside EXEC. */
  surround(session: Session, reply: Reply): Reply {
    if (this.#before === '' && this.#inside === '' && this.#after === '') return reply;
    const bytes = this.#before + this.#withInside(session, reply) + this.#after;
    this.#before = '';
    this.#after = '';
    return new RawReply(bytes);
  }

  /** Sends the reply of the outermost command, with the held pushes and MONITOR lines. */
  reply(session: ClientSession, reply: Reply): void {
    const before = this.#before;
    const after = this.#after + this.#late;
    this.#before = '';
    this.#after = '';
    this.#late = '';
    this.isPending = false;
    session.sendRaw(before);
    if (this.#inside !== '') session.reply(new RawReply(this.#withInside(session, reply)));
    else if (reply !== NO_REPLY) session.reply(reply);
    session.sendRaw(after);
  }

  #withInside({ protocol }: Session, reply: Reply): ByteString {
    const bytes = encodeReply(reply, protocol, this.#version);
    if (this.#inside === '') return bytes;
    const place = endOfElements(bytes, this.#elementsBeforeInside);
    const inside = this.#inside;
    this.#inside = '';
    return bytes.slice(0, place) + inside + bytes.slice(place);
  }
}

/** The offset after the first `count` RESP elements. Each is one line, or a whole bulk string. */
function endOfElements(bytes: ByteString, count: number): number {
  let end = 0;
  for (let element = 0; element < count; element++) {
    const lineEnd = bytes.indexOf('\r\n', end) + 2;
    const length = bytes[end] === '$' ? Number.parseInt(bytes.slice(end + 1), 10) : -1;
    end = length >= 0 ? lineEnd + length + 2 : lineEnd;
  }
  return end;
}
