/** A fake keyspace host. A test sets its answers, and it records the calls that it gets. */
import type { DeletionReason, KeyspaceHost, NotificationClass } from '../../../src/server/keyspace/host.js';
import { Random } from '../../../src/server/time/random.js';

export class FakeHost implements KeyspaceHost {
  readonly random = new Random(1);
  time = 1_700_000_000_000;
  replica = false;
  writableReplica = false;
  masterLink = false;
  paused = false;
  /** `del key@0 expire`, `x expired key@0`, `modified key@0`, `flush 0`, `added key@0`, `removed key@0` */
  readonly told: string[] = [];

  nowMs(): number {
    return this.time;
  }

  isReplica(): boolean {
    return this.replica;
  }

  isWritableReplica(): boolean {
    return this.writableReplica;
  }

  isMasterLink(): boolean {
    return this.masterLink;
  }

  expiryPaused(): boolean {
    return this.paused;
  }

  propagateDeletion(dbIndex: number, key: string, reason: DeletionReason): void {
    this.told.push(`del ${key}@${dbIndex} ${reason}`);
  }

  propagateFieldDeletion(): void {}

  onFieldsExpired(dbIndex: number, key: string, fields: readonly string[], isEmptied: boolean): void {
    this.told.push(`fields ${key}@${dbIndex} ${fields.join(' ')}${isEmptied ? ' emptied' : ''}`);
  }

  notify(eventClass: NotificationClass, event: string, key: string, dbIndex: number): void {
    this.told.push(`${eventClass} ${event} ${key}@${dbIndex}`);
  }

  onKeyModified(dbIndex: number, key: string): void {
    this.told.push(`modified ${key}@${dbIndex}`);
  }

  onFlush(dbIndex: number | null): void {
    this.told.push(`flush ${dbIndex ?? 'all'}`);
  }

  onKeyAdded(dbIndex: number, key: string): void {
    this.told.push(`added ${key}@${dbIndex}`);
  }

  onKeyRemoved(dbIndex: number, key: string): void {
    this.told.push(`removed ${key}@${dbIndex}`);
  }

  /** Returns the calls recorded since the last call of this method. */
  news(): string[] {
    return this.told.splice(0);
  }
}
