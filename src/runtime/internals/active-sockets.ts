/** The sockets that keep this thread alive: `process._getActiveHandles()` in src/node_process_methods.cc, 20 to 26. */
import type { Socket } from 'node:net';

const host = (): { _getActiveHandles?(): Partial<Socket>[] } => process as object;

/** A node that stops closes all its connections in one go, so they share a list. */
let byPort: Map<number | undefined, Partial<Socket>> | null = null;

/** Bun and Deno have neither this list nor async hooks for timers, and a browser has no sockets. */
export function canListSockets(): boolean {
  return host()._getActiveHandles !== undefined && !process.versions['bun'] && !process.versions['deno'];
}

/** The sockets, servers and other handles that keep this thread alive. */
export function activeHandles(): object[] {
  return host()._getActiveHandles?.() ?? [];
}

/** @param address of a client, as a server sees it. @returns undefined for a native client, or one in another thread. */
export function findSocketByLocalAddress(address: string): Socket | undefined {
  if (byPort === null) {
    byPort = new Map(
      host()
        ._getActiveHandles?.()
        .map((handle) => [handle.localPort, handle]),
    );
    void Promise.resolve().then(() => {
      byPort = null;
    });
  }
  return byPort.get(Number(address.slice(address.lastIndexOf(':') + 1))) as Socket | undefined;
}
