/**
 * Moves connected clients from a node to the new node that replaces it at reset(), keeping their connections
 * open.
 */
import type { WatchedKey } from '../../commands/session.js';
import { NULL_ARRAY } from '../../resp/reply.js';
import type { BlockedSession } from '../clients/blocked-on-keys.js';
import type { ClientSession } from '../clients/client-session.js';
import type { Node } from '../node.js';
import { requestLimitsOf } from '../settings/config-changes.js';

export interface DetachedClients {
  readonly sessions: readonly ClientSession[];
  readonly waiters: readonly BlockedSession[];
  readonly providedUsers: Node['acl']['providedUsers'];
}

/**
 * Takes the external clients out of a node that is about to stop. To them, it looks like CLIENT UNPAUSE and
 * FLUSHALL.
 */
export function detachClients(node: Node): DetachedClients {
  endWaits(node);
  node.handle(() => node.keyspace.flush(null));
  const sessions = [...node.sessions.values()].filter(
    ({ isIntercepted, isReplica, migration, blocked }) =>
      isIntercepted && !isReplica && migration === null && (blocked === null || blocked.kind === 'keys'),
  );
  for (const session of sessions) {
    node.sessions.delete(session.id);
    node.limits.forget(session);
  }
  return { sessions, waiters: node.blockedOnKeys.waiters, providedUsers: node.acl.providedUsers };
}

/** Attaches detached clients to the new node. Call it inside Node.handle(), before any other client connects. */
export function attachClients(node: Node, { sessions, waiters, providedUsers }: DetachedClients): void {
  for (const [name, rules] of providedUsers) {
    if (node.acl.userOf(name) || !sessions.some(({ user }) => user?.name === name)) continue;
    node.acl.setUser(name, rules);
    node.acl.providedUsers.set(name, rules);
  }
  for (const session of sessions) attach(node, session);
  node.clients.restartIds(1);
  for (const waiter of waiters) node.waiting.blockAgain(waiter);
}

/**
 * Keeps the clients from seeing the empty node between a reset and the data that follows it: their commands are not read, and
 * blocked ones are not woken.
 * @returns the blocked clients.
 */
export function suspendClients(node: Node): readonly BlockedSession[] {
  // A halted node, or one in a script, is replaced and loses its clients.
  if (node.halted || node.isInScript) return [];
  endWaits(node);
  node.unread.areHeld = true;
  const { waiters } = node.blockedOnKeys;
  for (const waiter of waiters) {
    const session = node.sessions.get(waiter.session.id);
    // Blocks the client again without any key. retry() keeps its deadline.
    session?.retry(() => session.block({ kind: 'keys', timeoutAtMs: 0, onTimeout: () => NULL_ARRAY }));
  }
  return waiters;
}

/** Undoes suspendClients(). Call it inside Node.handle() of the same node or its replacement. */
export function resumeClients(node: Node, waiters: readonly BlockedSession[]): void {
  node.unread.areHeld = false;
  for (const session of [...node.sessions.values()].filter(({ isIntercepted }) => isIntercepted)) {
    node.waiting.onUnblocked(session);
    findUser(node, session);
  }
  for (const waiter of waiters) if (waiter.session.blocked !== null) node.waiting.blockAgain(waiter);
}

/**
 * Resets a client's idle time and buffers, so that its use in the last test does not count towards `timeout`
 * and `maxmemory`.
 */
export function resetSessionUsage(node: Node, session: ClientSession): void {
  session.lastInteractionMs = node.clock.nowMs();
  session.buffers.restart(session.queryBytes);
  node.limits.account(session);
}

function attach(node: Node, session: ClientSession): void {
  const watched: WatchedKey[] = [...session.watchedKeys];
  session.watchedKeys.clear();
  session.moveTo(node.clients);
  session.lastWriteOffset = 0;
  session.setRequestLimits(requestLimitsOf(node));
  node.sessions.set(session.id, session);
  session.sentScripts?.markLost();
  resetSessionUsage(node, session);
  for (const { dbIndex, key } of watched) node.keyspace.watch(session, dbIndex, key);
  const { subscriptions, tracking } = session;
  for (const name of subscriptions?.channels ?? []) node.pubSub.subscribe(session, 'channel', name);
  for (const name of subscriptions?.patterns ?? []) node.pubSub.subscribe(session, 'pattern', name);
  for (const name of subscriptions?.shardChannels ?? [])
    node.pubSub.subscribe(session, 'shard-channel', name);
  if (tracking !== null) node.tracking.enable(session, tracking);
  if (session.isMonitor) node.monitors.add(session);
  // While clients are held, their ACL users may not be restored yet.
  if (!node.unread.areHeld) findUser(node, session);
}

function findUser(node: Node, session: ClientSession): void {
  const user = session.user === null ? null : node.acl.userOf(session.user.name);
  if (user === undefined) session.close('its user was deleted');
  else session.user = user;
}

function endWaits(node: Node): void {
  node.handle(() => node.pause.unpause('client-command'));
  node.handle(() => {
    for (const session of node.sessions.values()) {
      if (session.blocked?.kind === 'wait') session.unblock(session.blocked.onTimeout());
    }
  });
}
