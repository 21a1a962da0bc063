/**
 * The types of the cluster bus messages: the fields of the 2256-byte header and the payloads. cluster/wire encodes
 * them.
 */
import type { ByteString } from '../../resp/byte-string.js';
import type { SlotSet } from '../slots/slot-bitmap.js';

export const BUS_MESSAGE_TYPES = [
  'ping',
  'pong',
  'meet',
  'fail',
  'publish',
  'auth-req',
  'auth-ack',
  'update',
  'mfstart',
  'module',
  'publishshard',
] as const;

/** Names as CLUSTER INFO prints them; the index in BUS_MESSAGE_TYPES is the type number on the wire. */
export type BusMessageType = (typeof BUS_MESSAGE_TYPES)[number];

/** The full header of a message, which describes its sender. */
export interface MessageHeader {
  readonly sender: string;
  readonly currentEpoch: number;
  /** The sender's config epoch. A replica sends that of its master. */
  readonly configEpoch: number;
  /** Replication offset in bytes. */
  readonly offset: number;
  /** The sender's slots. A replica sends those of its master. */
  readonly slots: SlotSet;
  /** Id of the sender's master; null for a master and for a replica that does not know its master. */
  readonly replicaOf: string | null;
  /** cluster-announce-ip, or '' if the receiver should use the connection's address. */
  readonly ip: string;
  /** Primary client port (the TLS port when tls-cluster is on). */
  readonly port: number;
  /** The other client port (plain or TLS); 0 if there is none. */
  readonly secondaryPort: number;
  readonly busPort: number;
  readonly flags: number;
  /** Whether cluster_state is ok on the sender. */
  readonly stateOk: boolean;
  /** The sender is a master in a manual failover: its offset is final. */
  readonly paused: boolean;
  /** Asks masters to vote although the sender's master is up, as in a manual failover. */
  readonly forceAck: boolean;
}

/** A gossip entry about a third node. Times are Unix seconds. */
export interface GossipEntry {
  readonly id: string;
  readonly pingSentS: number;
  readonly pongReceivedS: number;
  readonly ip: string;
  readonly port: number;
  readonly secondaryPort: number;
  readonly busPort: number;
  readonly flags: number;
}

/** The gossip section of a ping. It can be a plain array. */
export interface Gossip extends Iterable<GossipEntry> {
  readonly length: number;
}

/** The ping extensions. A field is absent if its extension was not sent. */
export interface PingExtensions {
  readonly hostname?: string;
  readonly nodename?: string;
  /** This and the next four fields are Valkey's: a separate address for clients, and the availability zone. */
  readonly clientIpv4?: string;
  readonly clientIpv6?: string;
  readonly clientPort?: number;
  readonly clientTlsPort?: number;
  readonly availabilityZone?: string;
  readonly forgottenNodes?: readonly { readonly id: string; readonly ttlS: number }[];
  readonly shardId?: string;
  /** Unknown extension types that were received. They are skipped, and logged since 7.2. */
  readonly unknownTypes?: readonly number[];
}

export interface PingMessage extends MessageHeader {
  readonly type: 'ping' | 'pong' | 'meet';
  readonly gossip: Gossip;
  readonly extensions: PingExtensions;
  /** The sender supports extensions, but sent none because it does not know yet whether the receiver does. */
  readonly takesExtensions?: true;
}
export interface FailMessage extends MessageHeader {
  readonly type: 'fail';
  readonly failedNode: string;
}
/** Since 8.0, Valkey can send frequent messages with a 16-byte header. The link identifies their sender. */
interface LightMessage {
  readonly light?: true;
}
export interface PublishMessage extends MessageHeader, LightMessage {
  readonly type: 'publish' | 'publishshard';
  readonly channel: ByteString;
  readonly payload: ByteString;
}
export interface HeaderOnlyMessage extends MessageHeader {
  readonly type: 'auth-req' | 'auth-ack' | 'mfstart';
}
export interface UpdateMessage extends MessageHeader {
  readonly type: 'update';
  readonly subject: string;
  readonly subjectConfigEpoch: number;
  readonly subjectSlots: SlotSet;
}
export interface ModuleMessage extends MessageHeader, LightMessage {
  readonly type: 'module';
  readonly moduleId: bigint;
  readonly moduleType: number;
  readonly payload: ByteString;
}

export type BusMessage =
  | PingMessage
  | FailMessage
  | PublishMessage
  | HeaderOnlyMessage
  | UpdateMessage
  | ModuleMessage;
