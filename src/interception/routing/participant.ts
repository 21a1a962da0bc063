import type { Socket } from 'node:net';
import type { RoutingRule } from '../../kit/routing-rules/rule.js';

/** The options of socket.connect() or tls.connect(). */
export type ConnectOptions = Record<string, unknown>;

/** Connects a socket in memory, or calls `connectReally` to fall back to the operating system. */
export type InMemoryConnector = (socket: Socket, connectReally: () => void) => void;

/**
 * A component that takes part in routing sockets and DNS lookups, through rules and callbacks. Virtual time
 * registers one, and so does the code that redirects Redis addresses to the nodes.
 */
export interface RouterParticipant {
  /** Whether this participant's rules are consulted after those of all others. */
  readonly isLast?: boolean;
  /**
   * Returns the routing rules for the calling code.
   * @param args the arguments of the intercepted call, which identify the test sandbox that it comes from.
   */
  rulesFor(args: readonly unknown[]): readonly RoutingRule[];
  /**
   * Returns a function that makes this connection in memory, or null to leave it to the operating system.
   * @param options the connect options, with the node's real address if a rule has applied.
   */
  connectorFor?(options: ConnectOptions): InMemoryConnector | null;
  /** Called for each attempt to connect, with the caller's original options. @param isRouted a rule has applied. */
  onAttempt?(socket: Socket, options: ConnectOptions, isRouted: boolean): void;
  /** Called when a rule has routed a connection, with the caller's original options. */
  onRouted?(socket: Socket, options: ConnectOptions): void;
  /** Called before the operating system connects a socket. @param isRouted a rule has led it to a node. */
  onRealConnection?(socket: Socket, options: ConnectOptions, isRouted: boolean): void;
  /** Called for a TLS socket that the user's code has put around a socket of its own. */
  onTlsAround?(socket: Socket, secure: Socket): void;
}

export function routingRulesOf(
  participants: readonly RouterParticipant[],
  args: readonly unknown[],
): RoutingRule[] {
  return participants.flatMap((participant) => participant.rulesFor(args));
}
