/** The state of a real server as of the last poll. Each start of the server gets a new PolledNode. */

import { realNowMs } from '../../../runtime/natives.js';
import type { ClusterHost } from '../../../server/cluster/cluster-host.js';
import { readNodesConf } from '../../../server/cluster/nodes-conf/nodes-conf.js';
import { NO_MIGRATION } from '../../../server/cluster/slot-migration/pause-points.js';
import { migrationFamilyOf } from '../../../server/cluster/slots/slot-migrations.js';
import type { NodeView } from '../backend.js';
import { Relay } from '../proxy/relay.js';
import type { RelayHost } from '../proxy/relay-host.js';
import { withRealTimeout } from './real-time.js';
import { pollSentinel } from './sentinel-poll.js';
import { type CommandConnection, infoField } from './server-commands.js';
import { pollServer, readOnlyClusterHost, type ServerView } from './server-view.js';
import { eventsBetweenPolls } from './view-events.js';

interface Polling {
  readonly control: CommandConnection;
  /** How long callers wait for a poll before the server counts as frozen. */
  readonly replyTimeoutMs: number;
  onUnreachable(): void;
}

/** By default, Redis gives up a CLUSTER FAILOVER after this time. */
const MANUAL_FAILOVER_MS = 5000;

export class PolledNode implements NodeView {
  readonly relay: Relay;
  readonly config: NodeView['config'];
  readonly commands: NodeView['commands'];
  readonly sessions: NodeView['sessions'];
  readonly blockedOnKeys: NodeView['blockedOnKeys'];
  readonly slotMigrations: NodeView['slotMigrations'];
  readonly replication: NodeView['replication'] = {
    offset: () => Number(this.#field('slave_repl_offset') || this.#field('master_repl_offset')),
    isMasterLinkUp: () => this.#field('master_link_status') === 'up',
    isFailingOver: () =>
      realNowMs() < this.#promotionEndMs ||
      !['', 'no-failover'].includes(this.#field('master_failover_state')),
    heartbeatBytesInFlightTo: (replica) => this.relay.heartbeatBytesInFlightTo(replica),
    priority: () => Number(this.#field('slave_priority')),
    masterAddress: () =>
      this.#field('role') === 'slave'
        ? { host: this.#field('master_host'), port: Number(this.#field('master_port')) }
        : null,
  };
  view: ServerView;
  /** The server's error if it refused the last poll. */
  refusal: Error | null = null;
  /** Whether the server has not answered the current poll in time. */
  isFrozen = false;
  /** The connection and settings for polls; null unless the server accepts commands. */
  polling: Polling | null = null;
  readonly #host: RelayHost;
  readonly #clusterHost: ClusterHost | null;
  #current: Promise<void> | null = null;
  #next: Promise<void> | null = null;
  /** The real time until which a CLUSTER FAILOVER may promote this replica. */
  #promotionEndMs = 0;
  #giveUp: () => void = () => undefined;

  /** @param nodesConf what the server knows before the first poll; null without cluster mode. */
  constructor(host: RelayHost, nodesConf: string | null) {
    this.#host = host;
    this.relay = new Relay(host);
    this.sessions = this.relay.sessions;
    this.blockedOnKeys = this.relay;
    this.config = host.config;
    this.commands = host.commands;
    const clusterHost = readOnlyClusterHost(host.version, host.config.values, (name) => this.#field(name));
    this.#clusterHost = nodesConf === null ? null : clusterHost;
    const state = nodesConf === null ? null : readNodesConf(nodesConf, clusterHost);
    this.view = { state, source: '', info: '', keys: new Map(), migrations: [] };
    const family = migrationFamilyOf(host.version);
    this.slotMigrations = family && {
      family,
      latestOf: (slot) => this.view.migrations.find(({ hasSlot }) => hasSlot(slot)) ?? NO_MIGRATION,
    };
  }

  get isReplica(): boolean {
    return this.view.state?.myself.isReplica ?? this.#field('role') === 'slave';
  }

  get cluster(): NodeView['cluster'] {
    const { state } = this.view;
    return state && { state };
  }

  /** Resolves when the view is no older than this call, or when the server does not answer. */
  refresh(): Promise<void> {
    if (this.#current === null) {
      this.#current = this.#awaitPoll().finally(() => {
        this.#current = null;
      });
      return this.#current;
    }
    this.#next ??= this.#current.then(() => {
      this.#next = null;
      return this.refresh();
    });
    return this.#next;
  }

  /** The server was suspended, so callers stop waiting for a poll that is in flight. */
  onPaused(): void {
    this.#giveUp();
  }

  /** Detects a CLUSTER FAILOVER in progress, which a server reports only in its log. */
  onLogged(text: string): void {
    if (/^(Manual|Forced) failover user request accepted/.test(text))
      this.#promotionEndMs = realNowMs() + MANUAL_FAILOVER_MS;
  }

  async #awaitPoll(): Promise<void> {
    const { polling } = this;
    if (polling === null || this.isFrozen || this.#host.state !== 'running') return;
    const poll = this.#poll(polling).then(() => {
      this.isFrozen = false;
      return true;
    });
    const paused = new Promise<boolean>((resolve) => {
      this.#giveUp = () => resolve(true);
    });
    this.isFrozen =
      (await withRealTimeout(polling.replyTimeoutMs, Promise.race([poll, paused]))) === undefined;
  }

  async #poll({ control, onUnreachable }: Polling): Promise<void> {
    const { monitoring } = this.#host;
    const poll = async (): Promise<ServerView | Error> =>
      monitoring === undefined
        ? await pollServer(control, this.#clusterHost, this.view)
        : { ...this.view, sentinel: await pollSentinel(control, monitoring.name) };
    // A failed poll is tried once more, on a new connection.
    const view = await poll()
      .catch(poll)
      .catch((error: Error) => error);
    if (this.polling === null) return;
    if (view instanceof Error) {
      this.refusal = view;
      if (control.isUnreachable) onUnreachable();
      return;
    }
    const before = this.view;
    this.view = view;
    this.refusal = null;
    if (!this.isReplica) this.#promotionEndMs = 0;
    if (before.info !== '' && before.state !== null && view.state !== null)
      for (const event of eventsBetweenPolls(before.state, view.state)) this.#host.emit(event);
    this.#host.onPolled();
  }

  #field(name: string): string {
    return infoField(this.view.info, name);
  }
}
