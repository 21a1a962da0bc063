/** The fake client that runs a script's commands (lua_client in eval.c). It has no connection and never blocks. */

import type { Session } from '../../commands/session.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since, until } from '../../releases/since.js';
import { ClientSession, type SessionOwner } from '../clients/client-session.js';

/** WAIT in a script counts the replicas that have what its caller wrote. */
const waitsAsCaller = since({ valkey: '8.0.0' });

/** Before 7.2, tls-cluster decides which ports a script sees in replies, not whether its caller uses TLS. */
const ignoresCallerTls = until('7.2');

export function createScriptSession(owner: SessionOwner): ClientSession {
  return new ClientSession(owner, 0, 'script', null);
}

/** Copies the caller's database, user and flags to the script's session. */
export function prepareScriptSession(session: ClientSession, caller: Session, version: RedisVersion): void {
  session.dbIndex = caller.dbIndex;
  session.user = caller.user;
  session.protocol = 2;
  session.noTouch = caller.noTouch;
  session.readonlyMode = caller.readonlyMode;
  if (waitsAsCaller(version)) session.lastWriteOffset = caller.lastWriteOffset;
  session.asking = caller.asking;
  session.callerTls = ignoresCallerTls(version) || caller.tls === true;
}
