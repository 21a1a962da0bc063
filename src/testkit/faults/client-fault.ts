/** Faults on the connections of clients: what they are, and their handles. */
import type {
  ClientFaultSpecOf,
  CommandHandlerOf,
  HeldCallOf,
  RefusedConnectionOf,
} from '../../protocol/types/client-faults.js';
import type { TestNode } from '../nodes/test-node.js';
import type { CommandCall } from './command-call.js';
import { Fault } from './fault.js';

/** What an injected fault does. It has exactly one effect. */
export type ClientFaultSpec = ClientFaultSpecOf<TestNode>;

/** Returns a command's reply, or undefined to let it run. It runs inside the node, so it must not call the cluster. */
export type CommandHandler = CommandHandlerOf<TestNode>;

/** A command or reply that a fault is holding. */
export type HeldCall = HeldCallOf<TestNode>;

/** A fault on clients: counts and lists the commands that it hit. */
export class ClientFault extends Fault<CommandCall> {
  /** Set by who makes it. */
  holding: () => readonly HeldCall[] = () => [];

  /** What it holds now, oldest first. */
  get held(): readonly HeldCall[] {
    return this.holding();
  }

  /** Lets go what it holds, and holds nothing more: the same as dispose(). */
  release(): void {
    this.dispose();
  }
}

/** A connection that a fault rejected. */
export type RefusedConnection = RefusedConnectionOf<TestNode>;
