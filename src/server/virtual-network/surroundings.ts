import type { KeepAlive } from './tcp-timeouts.js';

/** A socket of another process or thread, which has described it. */
export interface NotedSocket {
  read(): { readonly keepAlive: KeepAlive | null; readonly isClosed: boolean; readonly hasTimedOut: boolean };
  /** Its client then reports the next reset as ETIMEDOUT. */
  noteTimeout(): void;
}

/** What the nodes share with the setup entry or the launcher, which lead an application's addresses to them. */
export interface Surroundings {
  /** Where a node has to connect for an address that a command gives it; undefined if that address is neither redirected nor a made-up one of another deployment. */
  redirect(host: string, port: number): { readonly host: string; readonly port: number } | undefined;
  /** The same for the cluster bus, at the IP address of a redirected name. */
  redirectBus(ip: string, busPort: number): { readonly ip: string; readonly busPort: number } | undefined;
  /** Whether this hostname leads to a node without being in a table of hostnames. */
  redirectsName(name: string): boolean;
  socketAt(clientPort: number, nodePort: number): NotedSocket | undefined;
  /** A real server has got a script that may call MIGRATE. It connects for that without asking redirect(). */
  onMigratingScript(): void;
  /** @param command its full name, such as `cluster|slots`. */
  onErrorReply(command: string, error: string): void;
}
