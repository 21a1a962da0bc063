/** Runs a standalone server until the parent disconnects. */
import { once } from 'node:events';
import { type ServerOptions, startServer } from '../../../src/index.js';

export interface StandaloneServer {
  readonly port: number;
  readonly processId: number;
}

/** @param args [the release, the names of its modules...] */
export async function serveStandalone([version, ...modules]: readonly string[]): Promise<void> {
  const server = await startServer({ version, modules } as ServerOptions);
  process.send?.({ port: server.primary.port, processId: process.pid } satisfies StandaloneServer);
  await once(process, 'disconnect');
  await server.stop();
}
