/**
 * ACL LOG: refused commands and failed logins, with similar events merged (addACLLogEntry in acl.c).
 * https://redis.io/docs/latest/commands/acl-log/
 */
import { type ByteString, truncateForLog } from '../../resp/byte-string.js';
import type { DeniedReason } from './permission.js';

export interface AclLogEvent {
  readonly reason: DeniedReason | 'auth' | 'tls-cert';
  readonly context: 'toplevel' | 'multi' | 'lua' | 'module';
  /** The denied command, key, channel or database. For a failed AUTH or HELLO, the command name as sent. */
  readonly object: ByteString;
  readonly userName: ByteString;
  /** The client's CLIENT INFO line. */
  readonly clientInfo: ByteString;
  readonly atMs: number;
}

export interface AclLogEntry extends Omit<AclLogEvent, 'atMs'> {
  readonly id: number;
  readonly count: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** Similar events within this time are merged. */
const GROUPED_WITHIN_MS = 60_000;
/** How many recent entries are searched for a similar one. */
const SEARCHED_ENTRIES = 10;

export class AclLog {
  /** Newest first. */
  #entries: readonly AclLogEntry[] = [];
  #nextId = 0;

  get entries(): readonly AclLogEntry[] {
    return this.#entries;
  }

  add({ atMs, ...whole }: AclLogEvent, maxLength: number): void {
    const event = {
      ...whole,
      object: truncateForLog(whole.object),
      userName: truncateForLog(whole.userName),
      clientInfo: truncateForLog(whole.clientInfo),
    };
    const alike = this.#entries.slice(0, SEARCHED_ENTRIES).find((entry) => isAlike(entry, event, atMs));
    if (alike !== undefined) {
      const { clientInfo } = event;
      const updated = { ...alike, clientInfo, updatedAtMs: atMs, count: alike.count + 1 };
      this.#entries = [updated, ...this.#entries.filter((entry) => entry !== alike)];
      return;
    }
    const entry = { ...event, id: this.#nextId++, count: 1, createdAtMs: atMs, updatedAtMs: atMs };
    this.#entries = [entry, ...this.#entries].slice(0, maxLength);
  }

  clear(): void {
    this.#entries = [];
  }
}

function isAlike(entry: AclLogEntry, event: Omit<AclLogEvent, 'atMs'>, atMs: number): boolean {
  return (
    entry.reason === event.reason &&
    entry.context === event.context &&
    Math.abs(atMs - entry.updatedAtMs) <= GROUPED_WITHIN_MS &&
    entry.object === event.object &&
    entry.userName === event.userName
  );
}
