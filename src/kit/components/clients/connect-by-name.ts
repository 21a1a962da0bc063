/** Connects `Connector` to a hostname or a made-up IP address of the deployment's DNS table. */
import { Duplex } from 'node:stream';
import { nextLoopTurn, type RealTimer, startClientTimer } from '../../../runtime/natives.js';
import { connectError, lookupError } from '../../../runtime/net/system-errors.js';
import { CONNECT_TIMEOUT_MS } from '../../../server/virtual-network/client-handshake.js';
import { LOOKUP_TIMEOUT_MS } from '../../../server/virtual-network/resolver.js';
import { canonicalHost, isMalformedHost, needsLookup } from '../../routing-rules/hosts.js';
import type { DnsTable } from '../../routing-rules/name-table.js';
import { acceptsClients } from '../../routing-rules/rule.js';
import type { DeploymentState } from '../deployment-state.js';
import { MemorySocket } from './memory-socket.js';

/**
 * Opens an in-memory connection to a host of the DNS table. Of several addresses, it takes the first that
 * accepts clients.
 * @returns null if the host is the nodes' own, so that the port alone chooses the node.
 */
export function connectByHostname(
  kit: DeploymentState & { readonly dnsTable: DnsTable },
  host: string,
  port: number,
): Duplex | null {
  const { dnsTable, members } = kit;
  const name = canonicalHost(host);
  const answer = dnsTable.lookUp(name) ?? { address: name };
  if (answer === 'hangs') return new FailingSocket(kit, lookupError(host, 'EAI_AGAIN'), LOOKUP_TIMEOUT_MS);
  if ('error' in answer) return new FailingSocket(kit, lookupError(host, answer.error), 0);
  const routes = [answer.address, ...(answer.others ?? [])].flatMap((ip) => {
    const outcome = dnsTable.route(ip, port);
    return typeof outcome === 'object' && 'route' in outcome ? [outcome] : [];
  });
  const chosen =
    routes.find(({ route }) => typeof route === 'object' && acceptsClients(route) && route.isDark !== true) ??
    routes[0];
  if (chosen === undefined) {
    const isOwn = name === 'localhost' || members.some((member) => canonicalHost(member.host) === name);
    return isOwn ? null : new FailingSocket(kit, unknownHostError(host, port), 0);
  }
  if (isMalformedHost(host)) return new FailingSocket(kit, lookupError(host, 'ENOTFOUND'), 0);
  const { address, route } = chosen;
  if (route === 'swallowed')
    return new FailingSocket(kit, connectError('ETIMEDOUT', address, port), CONNECT_TIMEOUT_MS);
  const node = members.find((member) => member === route);
  if (node === undefined) return refusedConnection(kit, address, port);
  return new MemorySocket(kit.clockController, node.backendNode, true);
}

/** The error of a socket for a host that leads nowhere, with the remedy. */
function unknownHostError(host: string, port: number): Error {
  const error = needsLookup(host) ? lookupError(host, 'ENOTFOUND') : connectError('ECONNREFUSED', host, port);
  error.message +=
    ". Connector does not know this host. Use the node's host, or a name from pointHostname().";
  return error;
}

export function refusedConnection(kit: DeploymentState, address: string, port: number): Duplex {
  return new FailingSocket(kit, connectError('ECONNREFUSED', address, port), 0);
}

/**
 * A socket that never connects, and fails after a delay. ioredis retries after the error of a stream, but not
 * if its connector rejects.
 */
class FailingSocket extends Duplex {
  connecting = true;
  readonly #failure: { cancel(): void } | null = null;
  #connectTimer: RealTimer | null = null;

  constructor({ clockController }: DeploymentState, error: Error, afterMs: number) {
    super();
    const fail = (): void => {
      // Counting the failure as traffic ends a jump of the virtual clock, so that the client can react.
      clockController.traffic++;
      void nextLoopTurn().then(() => this.destroy(error));
    };
    if (afterMs === 0) fail();
    else this.#failure = clockController.clock.scheduleAfter(afterMs, fail);
  }

  setTimeout(timeoutMs: number, onTimeout?: () => void): this {
    this.#connectTimer?.cancel();
    if (timeoutMs > 0 && onTimeout !== undefined) this.#connectTimer = startClientTimer(timeoutMs, onTimeout);
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  override _read(): void {
    // This socket never receives data.
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.connecting = false;
    this.#failure?.cancel();
    this.#connectTimer?.cancel();
    done(error);
  }
}
