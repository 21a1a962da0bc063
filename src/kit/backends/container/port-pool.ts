/**
 * The ports of a container, which are fixed at its start. The ports of a removed node go to a later one. That
 * includes those of the first nodes, because reset() stops the added nodes before it starts the first ones again.
 */
import { RedisTestClusterError } from '../../../base/error.js';
import type { ServerPorts } from '../process/machine.js';

/** Ports are mapped in advance for this many more nodes than there are at the start. */
export const SPARE_SERVERS = 4;

export class PortPool {
  /** All ports, beginning with those that were taken longest ago, which other nodes are least likely to remember. */
  readonly #all = new Set<ServerPorts>();
  /** The ports of new servers that have not started yet. */
  readonly #reserved = new Set<number>();
  /** The ports of the nodes, which a stopped node keeps for its restart. */
  #kept = new Set<number>();
  readonly #listening = new Set<number>();

  get all(): readonly ServerPorts[] {
    return [...this.#all];
  }

  add(ports: ServerPorts): void {
    this.#all.add(ports);
  }

  /** Reserves ports for a new server. @throws RedisTestClusterError START_FAILED if none are free. */
  take(): ServerPorts {
    const inUse = [this.#reserved, this.#kept, this.#listening];
    const ports = this.all.find(({ port }) => !inUse.some((set) => set.has(port)));
    if (ports === undefined)
      throw new RedisTestClusterError(
        'START_FAILED',
        `at most ${SPARE_SERVERS} nodes can be added to a container, because its ports are fixed at the start`,
      );
    this.#all.delete(ports);
    this.#all.add(ports);
    this.#reserved.add(ports.port);
    return ports;
  }

  /** Frees the ports of all stopped servers, except these. */
  keepOnly(ports: readonly number[]): void {
    this.#kept = new Set(ports);
  }

  /**
   * Records that a server starts on this port.
   * @returns a function to call when the server has ended.
   * @throws RedisTestClusterError START_FAILED if another server runs there.
   */
  occupy(port: number): () => void {
    if (this.#listening.has(port))
      throw new RedisTestClusterError(
        'START_FAILED',
        'another node has its port, because a container uses the ports of removed nodes again. Call addNode() instead.',
      );
    this.#reserved.delete(port);
    this.#kept.add(port);
    this.#listening.add(port);
    return () => void this.#listening.delete(port);
  }
}
