/** The interfaces through which commands reach a node's Pub/Sub, client tracking and MONITOR. */
import type { ByteString } from '../resp/byte-string.js';
import type { HashTable } from '../structures/hash-table.js';
import type { ClientTracking, Session } from './session.js';

/** What a subscription names: a channel, a pattern of channels, or a channel that lives in one shard. */
export type SubscriptionKind = 'channel' | 'pattern' | 'shard-channel';

/** The subscribers of each channel or pattern, in order of first subscription. */
export type Subscribers = Pick<HashTable<ReadonlySet<Session>>, 'size' | 'get' | 'keys'>;

export interface PubSubApi {
  readonly channels: Subscribers;
  readonly patterns: Subscribers;
  readonly shardChannels: Subscribers;
  /** While true, publishing counts the subscribers, but delivers neither to them nor to other nodes. */
  readonly isMuted: boolean;
  subscribe(session: Session, kind: SubscriptionKind, name: ByteString): void;
  unsubscribe(session: Session, kind: SubscriptionKind, name: ByteString): void;
  /** Ends every subscription without confirmations. */
  unsubscribeAll(session: Session): void;
  /** Delivers to the subscribers of this node. @returns how many subscriptions matched. */
  publish(channel: ByteString, message: ByteString, sharded: boolean): number;
}

export interface TrackingApi {
  /** INFO tracking_total_keys, tracking_total_items and tracking_total_prefixes. */
  readonly keyCount: number;
  readonly itemCount: number;
  readonly prefixCount: number;
  /** CLIENT TRACKING ON. If the session already tracks, this changes its options. */
  enable(session: Session, tracking: ClientTracking): void;
  disable(session: Session): void;
}

export interface MonitorApi {
  add(session: Session): void;
  remove(session: Session): void;
}
