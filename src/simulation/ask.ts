/** How the operator of a simulated cluster talks to its nodes. */
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { WireReply } from './clients/wire-reply.js';

/** Sends a command and lets time pass until it is answered. */
export type Ask = (node: TestNode, argv: readonly string[]) => Promise<WireReply | undefined>;
