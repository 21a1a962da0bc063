/**
 * The hooks through which `redis-test-cluster/setup` or `redis-test-cluster run` redirects the connections of nodes and
 * observes them.
 */
import type { KeepAlive } from './tcp-timeouts.js';

/** A client's socket in another process or thread. That process or thread reports the socket's state. */
export interface RemoteSocketState {
  read(): { readonly keepAlive: KeepAlive | null; readonly isClosed: boolean; readonly hasTimedOut: boolean };
  /** Makes the client report the next reset as ETIMEDOUT. */
  noteTimeout(): void;
}

/**
 * What the nodes share with `redis-test-cluster/setup` or `redis-test-cluster run`, which redirect an application's
 * addresses to them.
 */
export interface RedirectHooks {
  /**
   * Translates an address from a command such as MIGRATE or REPLICAOF to the address that the node must dial.
   * This covers redirected addresses, and the simulated IP addresses of nodes in other clusters or servers.
   * An address that is neither redirected nor listed leads to a closed port. Returns undefined for others.
   */
  redirect(host: string, port: number): { readonly host: string; readonly port: number } | undefined;
  /** Like redirect(), for the bus port after CLUSTER MEET with the IP address of a redirected hostname. */
  redirectBus(ip: string, busPort: number): { readonly ip: string; readonly busPort: number } | undefined;
  /** Whether this hostname is one of the application's names that are redirected to a node. */
  redirectsName(name: string): boolean;
  socketAt(clientPort: number, nodePort: number): RemoteSocketState | undefined;
  /** Called when a real server gets a script that may call MIGRATE, whose connection bypasses redirect(). */
  onMigratingScript(): void;
  /** Called for an error reply. `command` is the full name, such as `cluster|slots`. */
  onErrorReply(command: string, error: string): void;
}
