/** Counts and logs ACL denials and failed logins (addACLLogEntry in acl.c). */

import { allOf, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { noPermission, WRONG_PASS } from '../../resp/errors/index.js';
import { type ErrorReply, NO_REPLY, type NoReply } from '../../resp/reply.js';
import { describeClient } from '../connection/describe-client.js';
import type { CommandContext, NodeContext } from '../context.js';
import type { KnownCommand } from '../known-command.js';
import type { Session } from '../session.js';
import type { AclLogEvent } from './acl-log.js';
import { noPermissionText } from './denial-texts.js';
import { type Denial, denialOf } from './permission.js';
import { DEFAULT_USER, type User } from './user.js';

/**
 * In some releases, a failed login gets no reply while earlier replies are pending, in a pipeline or EXEC (addAuthErrReply in
 * acl.c).
 */
const forgetsAnswer = allOf(since('7.2'), until({ valkey: '9.0.0' }));

/** Checks an incoming command. Returns NOPERM, or null if the user may run it. */
export function aclErrorFor(
  node: NodeContext,
  session: Session,
  command: KnownCommand,
  argv: readonly ByteString[],
): ErrorReply | null {
  const { user } = session;
  const dbIndex = session.transaction?.dbIndex ?? session.dbIndex;
  const denial = denialOf({ user, dbIndex }, command, argv, node.keyspace.databases.length);
  if (denial === null || user === null) return null;
  logDenial(node, session, command, argv, { ...denial, context: contextOf(session), sent: argv });
  return noPermission(noPermissionText(node.version, user, command, denial));
}

/** A denial with its context for ACL LOG. */
interface PlacedDenial extends Denial {
  readonly context: AclLogEvent['context'];
  /** What the client sent: the command itself, or EXEC, or the call of the script. */
  readonly sent: readonly ByteString[];
}

/** Logs and counts a command that was refused. */
export function logDenial(
  node: NodeContext,
  session: Session,
  { fullName }: KnownCommand,
  argv: readonly ByteString[],
  { reason, position, context, sent }: PlacedDenial,
): void {
  const isNamed = position > 0 || (reason !== 'command' && reason !== 'database');
  const object = isNamed ? argv[position]! : fullName;
  const userName = session.user?.name ?? DEFAULT_USER;
  logEvent(node, session, sent, { reason, context, object, userName });
}

/** Logs the session in. Returns null on success, and otherwise the reply. */
export function logIn(
  { node, session }: CommandContext,
  argv: readonly ByteString[],
  userName: ByteString,
  password: ByteString,
): ErrorReply | NoReply | null {
  node.acl.addIfExpected(userName, password);
  const user: User | undefined = node.acl.userOf(userName);
  if (user?.accepts(password)) {
    session.user = user;
    session.authenticated = true;
    return null;
  }
  logEvent(node, session, argv, { reason: 'auth', context: contextOf(session), object: argv[0]!, userName });
  const hasPendingReplies = (session.queuedBytes ?? 0) > 0 || session.transaction !== null;
  return forgetsAnswer(node.version) && hasPendingReplies ? NO_REPLY : WRONG_PASS;
}

/** tls-auth-clients-user: logs the client in as the first enabled user that its certificate names, if any. */
export function logInByCertificate(node: NodeContext, session: Session, names: readonly ByteString[]): void {
  const user = names.map((name) => node.acl.userOf(name)).find((named) => named?.enabled);
  const userName = names.at(-1);
  if (user !== undefined) {
    session.user = user;
    session.authenticated = true;
  } else if (userName !== undefined) {
    logEvent(node, session, [], { reason: 'tls-cert', context: 'toplevel', object: '', userName });
  }
}

function logEvent(
  node: NodeContext,
  session: Session,
  argv: readonly ByteString[],
  event: Omit<AclLogEvent, 'clientInfo' | 'atMs'>,
): void {
  node.stats.aclDenied[event.reason]++;
  const nowMs = node.clock.nowMs();
  const clientInfo = describeClient(session, node.version, nowMs, argv);
  node.acl.log.add({ ...event, clientInfo, atMs: nowMs }, node.config.values['acllog-max-len']);
}

function contextOf({ transaction }: Session): 'toplevel' | 'multi' {
  return transaction === null ? 'toplevel' : 'multi';
}
