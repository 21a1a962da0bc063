/**
 * Clients that block on keys that are never written. They check invariant S21: a node unblocks them when it
 * no longer serves the key.
 */

import { slotForKey } from '../../../../fixtures/keys.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { SimulationContext } from '../context.js';
import {
  type Invariant,
  type LoggedEvent,
  requireClusterState,
  servesSlot,
} from '../invariants/invariant.js';
import { replicasReplyAsk } from './redirects.js';
import type { WireConnection } from './wire-connection.js';

interface BlockedClient {
  readonly connection: WireConnection;
  readonly key: string;
  /** The time at which the node stopped serving the key; null while it serves it. */
  lostAtMs: number | null;
}

/**
 * The time within which a node must unblock the client. Redis checks blocked clients once a second, unless a
 * MIGRATE is waiting for its target.
 */
const BOUND_MS = 1000 + 1200;
const MAX_CLIENTS = 4;

export class BlockedClients implements Invariant {
  readonly #run: SimulationContext;
  readonly #clients = new Map<string, BlockedClient>();

  constructor(run: SimulationContext) {
    this.#run = run;
  }

  wait(key: string): void {
    if (this.#clients.size >= MAX_CLIENTS) return;
    this.#run.router.start({
      commands: [['BLPOP', key, '0']],
      keys: [key],
      isBlocking: true,
      onSent: (connection) => this.#clients.set(key, { connection, key, lostAtMs: null }),
      onRejected: () => this.#clients.delete(key),
      onResponse: ({ node, replies }) =>
        this.#run.report('S20', `${node.name} answered BLPOP ${key} with ${JSON.stringify(replies)}`),
    });
  }

  onEvent(node: TestNode, { kind }: LoggedEvent): void {
    if (kind !== 'process') return;
    for (const client of this.#clients.values()) if (client.connection.node === node) client.lostAtMs = null;
  }

  onEventDone(node: TestNode): void {
    for (const client of this.#clients.values()) if (client.connection.node === node) this.#update(client);
  }

  afterRound(): void {
    const { nowMs, report } = this.#run;
    for (const client of this.#clients.values()) {
      this.#update(client);
      const forMs = nowMs() - (client.lostAtMs ?? nowMs());
      if (forMs > BOUND_MS)
        report(
          'S21',
          `${client.connection.node.name} lets a client wait for ${client.key}, which it cannot serve for ${forMs} ms`,
        );
    }
  }

  #update(client: BlockedClient): void {
    const { connection, key } = client;
    const { node, session } = connection;
    if (!connection.isOpen || session.blocked === null) this.#clients.delete(key);
    // A client need not be unblocked while its node is not running, or while a client pause postpones its
    // command (clusterRedirectBlockedClientIfNeeded of cluster.c).
    else if (node.state !== 'running' || session.blocked.kind === 'pause') client.lostAtMs = null;
    // A replica must have no blocked clients, except in Valkey for a slot that it was importing when it was
    // demoted.
    else if (
      !requireClusterState(node).myself.isMaster &&
      !(replicasReplyAsk(node.version) && servesSlot(node, slotForKey(key)))
    )
      this.#run.report('S21', `a client waits for ${key} at ${node.name}, which is a replica`);
    else if (requireClusterState(node).ok && servesSlot(node, slotForKey(key))) client.lostAtMs = null;
    else client.lostAtMs ??= this.#run.nowMs();
  }
}
