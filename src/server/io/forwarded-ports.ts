/** A port that a deployment only keeps open for a removed node goes to any node of this thread that needs that very port. */
import { perThread } from '../../runtime/thread.js';

export interface PortForwarder {
  /** Stops forwarding this address for good. Does nothing for another address. */
  release(host: string, port: number): Promise<void>;
}

/** The running deployments of this thread that have forwarded a port. */
export const portForwarders = perThread('port-forwarders', (realm) => new realm.Set<PortForwarder>());

/** Call this before a node listens on a port that it cannot choose freely. */
export async function releaseForwardedPort(host: string, port: number): Promise<void> {
  for (const forwarder of portForwarders) await forwarder.release(host, port);
}
