/** Sends push messages to clients. */

import type { HandlerReply } from '../../../api/types/client-faults.js';
import type { ConnectionFilter } from '../../../api/types/clients.js';
import type { MaintenanceNotice, PushItem } from '../../../api/types/pushes.js';
import { assertNesting, describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import type { ClientSession } from '../../../server/node/clients/client-session.js';
import { bytesToByteString, toByteString } from '../../../server/resp/byte-string.js';
import {
  BooleanReply,
  DoubleReply,
  MapReply,
  PushReply,
  type Reply,
  SimpleString,
} from '../../../server/resp/reply.js';
import type { DeploymentState } from '../deployment-state.js';
import type { ClientFault } from '../faults/client-faults.js';
import type { TestNode } from '../nodes/test-node.js';
import type { CommandCall, PushMessage } from '../types.js';
import type { DeploymentClients } from './clients.js';
import { forEachSession, selectConnections } from './connections.js';
import { itemsOfNotice } from './maintenance-notices.js';

type KitSubset = DeploymentState & { readonly clients: DeploymentClients };

export class PushSender {
  readonly #kit: KitSubset;
  /** The sessions that sent CLIENT MAINT_NOTIFICATIONS ON. */
  readonly #notified = new WeakSet<ClientSession>();
  #lastSequence = 0;

  constructor(kit: KitSubset) {
    this.#kit = kit;
  }

  push(nodes: readonly TestNode[], message: PushMessage, filter: ConnectionFilter = {}): number {
    const call = 'push()';
    const chosen = selectConnections(nodes, filter);
    const isNotice = !Array.isArray(message);
    const push = new PushReply(this.#itemsOf(message));
    const listening = chosen.filter(({ session }) => session.protocol === 3);
    if (chosen.length > 0 && listening.length === 0)
      throwInvalidArgument(
        call,
        `no selected client speaks RESP3, and RESP2 has no pushes: connect with HELLO 3`,
      );
    const reached = isNotice ? listening.filter(({ session }) => this.#notified.has(session)) : listening;
    if (listening.length > 0 && reached.length === 0)
      throwInvalidArgument(
        call,
        'no selected client has asked for maintenance notices with CLIENT MAINT_NOTIFICATIONS ON: call offerMaintenanceNotices() before they connect, or push the items as an array',
      );
    forEachSession(this.#kit, reached, (session) => session.send(push));
    return reached.length;
  }

  /** Restarts the sequence numbers of maintenance notices at 1. */
  reset(): void {
    this.#lastSequence = 0;
  }

  offerMaintenanceNotices(): ClientFault {
    return this.#kit.clients.faults.inject(
      null,
      { handler: (call) => this.#answerOf(call) },
      { command: 'CLIENT' },
    );
  }

  /** Answers CLIENT MAINT_NOTIFICATIONS ON [moving-endpoint-type TYPE] and OFF. Other commands run normally. */
  #answerOf({ node, client, command, args }: CommandCall): HandlerReply | undefined {
    const [subcommand, state] = [...command.split(' ').slice(1), ...args].map((word) => word.toUpperCase());
    if (subcommand !== 'MAINT_NOTIFICATIONS' || (state !== 'ON' && state !== 'OFF')) return undefined;
    const session = node.backendNode.node.sessions.get(client.id);
    if (session === undefined) return undefined;
    if (state === 'ON') this.#notified.add(session);
    else this.#notified.delete(session);
    return { status: 'OK' };
  }

  #itemsOf(message: PushMessage): Reply[] {
    if (Array.isArray(message)) {
      if (typeof message[0] !== 'string')
        throwInvalidArgument(
          'push()',
          `the first item must be the message type, as in ['invalidate', ['key']]`,
        );
      return message.map((item) => replyOf(item, 1));
    }
    return itemsOfNotice(message as MaintenanceNotice, () => ++this.#lastSequence);
  }
}

function replyOf(item: PushItem, depth: number): Reply {
  assertNesting('push()', depth);
  const inner = (one: PushItem): Reply => replyOf(one, depth + 1);
  if (item === null || typeof item === 'bigint') return item;
  if (typeof item === 'string') return toByteString(item);
  if (typeof item === 'number') return Number.isSafeInteger(item) ? item : new DoubleReply(item);
  if (typeof item === 'boolean') return new BooleanReply(item);
  if (ArrayBuffer.isView(item)) return bytesToByteString(item);
  if (Array.isArray(item)) return item.map(inner);
  if (item instanceof Map) return new MapReply([...item].flat(1).map(inner));
  if (typeof item === 'object' && 'status' in item) return new SimpleString(toByteString(item.status));
  return throwInvalidArgument(
    'push()',
    `items must be strings, numbers, booleans, null, bytes, arrays, Maps or { status }, got ${describeValue(item)}`,
  );
}
