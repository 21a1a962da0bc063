/** How the log describes a client. Valkey 8 and later redact its name and user unless hide-user-data-from-log is off. */
import type { Config } from '../../config/config.js';
import { inValkey } from '../../releases/since.js';
import type { Session } from '../session.js';
import { describeClient } from './describe-client.js';

const HIDDEN_IN_LOG = '*redacted*';
const OF_REQUESTER = /^(?:id|addr|laddr|fd|name|user|lib-name|lib-ver)=/;

export function hidesUserData({ version, values }: Config): boolean {
  return inValkey(version) && values['hide-user-data-from-log'];
}

export function clientInfoForLog(session: Session, config: Config, nowMs: number): string {
  const line = describeClient(session, config.version, nowMs);
  return hidesUserData(config) ? line.replace(/ (name|user)=[^ ]*/g, ` $1=${HIDDEN_IN_LOG}`) : line;
}

/** A short description of the client for the log (Valkey's catClientInfoShortString). */
export function shortClientInfoForLog(session: Session, config: Config): string {
  const fields = clientInfoForLog(session, config, session.lastInteractionMs).split(' ');
  return fields.filter((field) => OF_REQUESTER.test(field)).join(' ');
}
