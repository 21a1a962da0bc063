/**
 * Forwards the ports of nodes that reset() has removed to a remaining master for a while. A cluster client
 * that outlives the test still sends commands to those ports. node-redis needs an answer there, because it
 * refreshes its slot map only after MOVED, or when its commands have timed out.
 */
import { createServer, type Server } from 'node:net';
import { outsideVirtualTime, realNowMs } from '../../../runtime/natives.js';
import { type PortForwarder, portForwarders } from '../../../server/io/forwarded-ports.js';
import { onListening } from '../../../server/io/listening.js';
import { canonicalHost } from '../../routing-rules/hosts.js';
import type { Counters } from '../clients/counters.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';

/**
 * The real time for which a removed node's port stays open without connections, in case clients reconnect to
 * it.
 */
const GRACE_MS = 10_000;

type KitSubset = DeploymentState & { readonly clients: { readonly counters: Counters } };

interface FormerPort {
  readonly host: string;
  readonly sinceMs: number;
  server: Server | null;
  connections: number;
}

export class RemovedNodePorts implements PortForwarder {
  readonly #kit: KitSubset;
  readonly #ports = new Map<number, FormerPort>();
  /** The nodes added since the last reset, including those that have been removed again. */
  readonly #added = new Set<TestNode>();
  #listening: Promise<void> = Promise.resolve();

  constructor(kit: KitSubset) {
    this.#kit = kit;
  }

  onAdded(node: TestNode): void {
    this.#added.add(node);
  }

  /** The master to which a removed node's port is forwarded; undefined for any other port. */
  nodeAt(port: number): TestNode | undefined {
    return this.#ports.has(port) ? this.#kit.nodes.masters[0] : undefined;
  }

  /**
   * Records the ports that clients may know, before reset() removes nodes.
   * @returns a function that forwards the removed nodes' ports. Call it when the remaining nodes have
   * started.
   */
  beforeReset(): () => Promise<void> {
    const { clients, members } = this.#kit;
    for (const [port, former] of this.#ports) {
      if (former.connections > 0 || realNowMs() - former.sinceMs < GRACE_MS) continue;
      former.server?.close();
      this.#ports.delete(port);
    }
    // A client can know a node from its slot map alone, and can be between two connections right now.
    const hasClients =
      clients.counters.connections.opened > 0 || members.some(({ connectionCount }) => connectionCount > 0);
    const known = [...new Set([...members, ...this.#added])]
      .filter((node) => hasClients && node.ports.hasSockets)
      .map(({ address }) => address);
    this.#added.clear();
    return async () => {
      const left = known.filter(({ port }) => !members.some((node) => node.port === port));
      for (const { host, port } of left)
        if (!this.#ports.has(port))
          this.#ports.set(port, { host, sinceMs: realNowMs(), server: null, connections: 0 });
      if (left.length > 0) await this.#listen();
    };
  }

  async release(host: string, port: number): Promise<void> {
    const former = this.#ports.get(port);
    if (former === undefined || canonicalHost(former.host) !== canonicalHost(host)) return;
    this.#ports.delete(port);
    await this.#listening;
    former.server?.close();
  }

  /** Stops listening on the forwarded ports. The open connections belong to the nodes, which close them. */
  close(): void {
    portForwarders.delete(this);
    for (const former of this.#ports.values()) {
      former.server?.close();
      former.server = null;
    }
  }

  #listen(): Promise<void> {
    portForwarders.add(this);
    this.#listening = this.#listening.then(() => this.#openAll());
    return this.#listening;
  }

  async #openAll(): Promise<void> {
    for (const [port, former] of this.#ports) {
      if (former.server !== null) continue;
      const server = createServer({ noDelay: true }, (socket) => {
        former.connections++;
        socket.once('close', () => former.connections--);
        const node = this.nodeAt(port);
        if (node === undefined) socket.destroy();
        else node.ports.adopt(socket);
      }).unref();
      try {
        await outsideVirtualTime(() => onListening(server, { host: former.host, port }));
        former.server = server;
      } catch {
        // A new node or another program has taken the port.
        this.#ports.delete(port);
      }
    }
    if (this.#kit.isStopped) this.close();
  }
}
