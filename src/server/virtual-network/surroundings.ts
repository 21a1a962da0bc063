/**
 * The hooks through which `redis-test-cluster/setup` or `redis-test-cluster run` redirects the connections of nodes and
 * observes them.
 */
import type { KeepAlive } from './tcp-timeouts.js';

/** A client's socket in another process or thread, which reports the socket's state. */
export interface NotedSocket {
  read(): { readonly keepAlive: KeepAlive | null; readonly isClosed: boolean; readonly hasTimedOut: boolean };
  /** Makes the client report the next reset as ETIMEDOUT. */
  noteTimeout(): void;
}

/**
 * What the nodes share with `redis-test-cluster/setup` or `redis-test-cluster run`, which redirect an application's
 * addresses to them.
 */
export interface Surroundings {
  /** Where a node has to connect for an address that a command gives it; undefined if that address is neither redirected nor a made-up one of another deployment. */
  redirect(host: string, port: number): { readonly host: string; readonly port: number } | undefined;
  /** Like redirect(), for a cluster bus address at the IP of a redirected name. */
  redirectBus(ip: string, busPort: number): { readonly ip: string; readonly busPort: number } | undefined;
  /** Whether this hostname leads to a node without being in a table of hostnames. */
  redirectsName(name: string): boolean;
  socketAt(clientPort: number, nodePort: number): NotedSocket | undefined;
  /** Called when a real server gets a script that may call MIGRATE, whose connection bypasses redirect(). */
  onMigratingScript(): void;
  /** Called for an error reply. `command` is the full name, such as `cluster|slots`. */
  onErrorReply(command: string, error: string): void;
}
