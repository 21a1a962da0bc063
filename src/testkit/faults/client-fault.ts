/** Faults on the connections of clients: what they are, and their handles. */

import type {
  ClientFaultSpecOf,
  CommandHandlerOf,
  HeldCallOf,
  RefusedConnectionOf,
} from '../../protocol/types/client-faults.js';
import type { TestNode } from '../nodes/test-node.js';
import type { CommandCall } from './command-call.js';
import { HoldingFault } from './fault-handles.js';

/** What an injected fault does. It has exactly one effect. */
export type ClientFaultSpec = ClientFaultSpecOf<TestNode>;

/** Returns a command's reply, or undefined to let it run. It runs inside the node, so it must not call the cluster. */
export type CommandHandler = CommandHandlerOf<TestNode>;

/** A command or reply that a fault is holding. */
export type HeldCall = HeldCallOf<TestNode>;

/** A fault on clients. Its hits are the commands that triggered it. */
export class ClientFault extends HoldingFault<CommandCall, HeldCall> {}

/** A connection that a fault rejected. */
export type RefusedConnection = RefusedConnectionOf<TestNode>;
