/** Clients that are blocked on keys or paused, and how they resume. */

import type { AdvertisedAddresses } from '../../cluster/describe/endpoint.js';
import { redirectForBlockedClient } from '../../cluster/slots/routing.js';
import type { ClusterStateMachine } from '../../cluster/state-machine.js';
import type { BlockOnKeysRequest } from '../../commands/context.js';
import type { Config } from '../../config/config.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { typeOfValue } from '../../keyspace/values/stored-value.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since, until } from '../../releases/since.js';
import type { MasterAddress } from '../../replication/replication-host.js';
import type { ByteString } from '../../resp/byte-string.js';
import { FORCED_UNBLOCK, redirectToMaster } from '../../resp/errors/index.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { CommandDispatcher } from '../execution/dispatch.js';
import type { Executor } from '../execution/execution.js';
import type { BlockedSession } from './blocked-on-keys.js';
import type { ClientSession } from './client-session.js';

/**
 * Whether the blocked client's use of TLS decides the port in its redirect. Later releases check the current client,
 * find none, and go by tls-cluster.
 */
const checksBlockedClient = until('7.2');

interface WaitingOwner {
  readonly version: RedisVersion;
  readonly config: Config;
  readonly keyspace: Keyspace;
  readonly cluster: ClusterStateMachine | null;
  readonly executor: Executor;
  readonly sessions: ReadonlyMap<number, ClientSession>;
  readonly advertisedAddresses: AdvertisedAddresses | null;
  onOutput(session: ClientSession): void;
}

const runsAgain = since('7.2');

/**
 * In these releases, a node that gets a master redirects some blocked clients and lets others wait, instead
 * of closing them.
 */
const sendsBlockedOn = since({ valkey: '9.0.0' });

export class WaitingClients {
  readonly #node: WaitingOwner;
  readonly #dispatcher: CommandDispatcher;
  /** Sessions whose command is postponed, as by a pause. */
  readonly #postponed = new Set<ClientSession>();
  /** Sessions whose wait has ended. They resume after the current input. */
  readonly #unblocked = new Set<ClientSession>();

  constructor(node: WaitingOwner, dispatcher: CommandDispatcher) {
    this.#node = node;
    this.#dispatcher = dispatcher;
  }

  postpone(session: ClientSession, argv: readonly ByteString[]): void {
    this.#postponed.add(session);
    session.postponed = argv;
    session.block({
      kind: 'pause',
      timeoutAtMs: 0,
      onTimeout: () => null,
      release: () => this.#postponed.delete(session),
    });
  }

  /** Resumes the postponed sessions when a pause ends. */
  resumePostponed(): void {
    const sessions = [...this.#postponed];
    this.#postponed.clear();
    for (const session of sessions) {
      if (!session.closed) session.resume();
    }
  }

  /** Serves a waiter. Since 7.2 its whole command runs again with all checks; before, only for the ready key. */
  serve({ session: waiting, command, wait }: BlockedSession, key: ByteString): void {
    const node = this.#node;
    const session = node.sessions.get(waiting.id);
    if (session === undefined) return;
    const again = runsAgain(node.version);
    if (!again && this.#holds(session, wait, key) && wait.hasNews?.(key) === false) return;
    node.executor.isRetry = true;
    if (again) session.retry(() => this.#dispatcher.dispatch(session, wait.argv));
    else if (wait.withoutKey !== undefined && !this.#holds(session, wait, key))
      session.unblock(wait.withoutKey);
    else session.retry(() => this.#dispatcher.runUnchecked(session, command, wait.narrowedTo(key)));
    node.executor.isRetry = false;
  }

  /** Blocks a client that was blocked on the node which this one replaces. The deadline stays the same. */
  blockAgain({ session: waiting, command, wait }: BlockedSession): void {
    const session = this.#node.sessions.get(waiting.id);
    this.#node.executor.isRetry = true;
    session?.retry(() => this.#dispatcher.runUnchecked(session, command, wait.sentArgv ?? wait.argv));
    this.#node.executor.isRetry = false;
  }

  /**
   * The error for a client blocked on a slot that has moved, or while the cluster is down; null if it may
   * keep waiting (clusterRedirectBlockedClientIfNeeded in cluster.c).
   */
  redirectOf(session: ClientSession): ErrorReply | null {
    const { cluster, config, version } = this.#node;
    const keyed = session.blocked?.keyed;
    if (cluster === null || keyed === undefined) return null;
    const tls = checksBlockedClient(version) ? session.tls : config.values['tls-cluster'];
    return redirectForBlockedClient(
      cluster.state,
      { key: keyed.key, isWrite: keyed.isWrite, readonlyMode: session.readonlyMode },
      {
        version,
        tls,
        ipv6: session.address.startsWith('['),
        announced: this.#node.advertisedAddresses ?? null,
      },
    );
  }

  /**
   * Called when the node gets a master. Closes blocked clients with an error, except those in a pause or
   * script. Since Valkey 9, some are redirected or keep waiting instead.
   */
  disconnectBlocked(master?: MasterAddress): void {
    const { cluster, version } = this.#node;
    const areSentOn = cluster !== null && sendsBlockedOn(version);
    for (const session of [...this.#node.sessions.values()]) {
      const { blocked } = session;
      if (blocked === null || blocked.kind === 'pause' || blocked.kind === 'script') continue;
      if (areSentOn) {
        const redirect = this.redirectOf(session);
        if (redirect !== null) session.unblock(redirect);
        continue;
      }
      if (master !== undefined && sendsBlockedOn(version)) {
        if (session.readonlyMode && blocked.keyed?.isWrite !== true) continue;
        if (session.followsRedirects && blocked.keyed !== undefined) {
          session.unblock(redirectToMaster(master.host, master.port));
          continue;
        }
      }
      session.closeAfterReply = true;
      session.unblock(FORCED_UNBLOCK);
      this.#node.onOutput(session);
    }
  }

  onUnblocked(session: ClientSession): void {
    this.#unblocked.add(session);
  }

  /** Takes the sessions whose wait has ended. The event loop resumes them between commands. */
  takeUnblocked(): readonly ClientSession[] {
    if (this.#unblocked.size === 0) return NONE;
    const sessions = [...this.#unblocked];
    this.#unblocked.clear();
    return sessions;
  }

  forget(session: ClientSession): void {
    this.#postponed.delete(session);
    this.#unblocked.delete(session);
  }

  #holds(session: ClientSession, { type }: BlockOnKeysRequest, key: ByteString): boolean {
    const value = this.#node.keyspace.database(session.dbIndex).peek(key);
    return value !== undefined && typeOfValue(value) === (type as string);
  }
}

const NONE: readonly ClientSession[] = [];
