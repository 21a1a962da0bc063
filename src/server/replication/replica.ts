/** The master's record of one replica: its REPLCONF options, sync state and acknowledged offsets. */
import type { ByteString } from '../resp/byte-string.js';
import type { ReplicaSession } from './replication-host.js';

/** The sync state of a replica that has sent PSYNC or SYNC. */
export type ReplicaState = 'waiting-for-snapshot' | 'snapshot-under-way' | 'online' | 'snapshot-only';

export class ConnectedReplica {
  readonly session: ReplicaSession;
  state: ReplicaState | null = null;
  /** REPLCONF listening-port; 0 if not sent. */
  listeningPort = 0;
  /** REPLCONF ip-address */
  announcedIp: ByteString | null = null;
  /** REPLCONF capa eof: the replica accepts a snapshot whose length is not known in advance. */
  understandsEof = false;
  /** REPLCONF capa psync2: understands +CONTINUE with a new id. */
  understandsPsync2 = false;
  /** REPLCONF version (Valkey), two hexadecimal digits for each part: 0x080101 is 8.1.1. 0 if not sent. */
  version = 0;
  /** REPLCONF set-cluster-node-id (Valkey 9) */
  nodeId: ByteString | null = null;
  /** The replica sent SYNC, so it gets no FULLRESYNC line and sends no acknowledgements. */
  usesSync = false;
  /** REPLCONF rdb-only: gets the snapshot and no stream. */
  snapshotOnly = false;
  /** REPLCONF rdb-filter-only */
  excludeData = false;
  excludeFunctions = false;
  ackOffset = 0;
  /** The offset up to which the replica has fsynced its AOF. */
  aofAckOffset = 0;
  ackAtMs = 0;
  /** The replica gets a diskless snapshot. */
  isStreamedTo = false;
  /** The session ended. */
  isGone = false;
  /**
   * The first stream offset after the replica's snapshot. The backlog holds data from here on until the transfer ends
   * and, with an EOF mark, the replica acknowledges. Null before and after that time.
   */
  heldFrom: number | null = null;

  constructor(session: ReplicaSession) {
    this.session = session;
  }

  /** The announced IP address, or else that of the connection. */
  get ip(): ByteString {
    return this.announcedIp ?? ipOf(this.session.address);
  }

  /** The replica's `ip:port`, for log lines. */
  get name(): string {
    const { ip } = this;
    if (this.listeningPort === 0) return `${ip}:<unknown-replica-port>`;
    return ip.includes(':') ? `[${ip}]:${this.listeningPort}` : `${ip}:${this.listeningPort}`;
  }

  /** Whether the sending of the replica's snapshot has yet to begin. Meanwhile it gets newlines as keep-alives. */
  get awaitsSnapshotFile(): boolean {
    if (this.state === 'snapshot-under-way') return !this.isStreamedTo;
    return this.state === 'waiting-for-snapshot';
  }

  get isFiltered(): boolean {
    return this.excludeData || this.excludeFunctions;
  }

  /** Whether both replicas have the same RDB filters, and so can share a snapshot. */
  hasRequirementsOf(other: ConnectedReplica): boolean {
    return this.excludeData === other.excludeData && this.excludeFunctions === other.excludeFunctions;
  }

  /** Whether this replica has all the capabilities of the other. */
  hasCapabilitiesOf(other: ConnectedReplica): boolean {
    if (other.understandsEof && !this.understandsEof) return false;
    return this.understandsPsync2 || !other.understandsPsync2;
  }

  /**
   * Sends a part of the stream, or counts it as held during a full sync. Does nothing before the snapshot begins, or
   * with rdb-only.
   */
  feed(bytes: ByteString | Uint8Array): void {
    if (this.state !== 'online' && this.state !== 'snapshot-under-way') return;
    if (this.snapshotOnly) return;
    if (this.heldFrom === null) this.session.sendRaw(bytes);
    else this.session.heldBytes += bytes.length;
  }

  /** Starts sending the stream after a full sync. @param held the stream from `heldFrom` on. */
  startStream(held: readonly ByteString[]): void {
    this.heldFrom = null;
    this.session.heldBytes = 0;
    for (const bytes of held) this.session.sendRaw(bytes);
  }
}

/** The part of `ip:port` before the port; an IPv6 address comes without brackets. */
function ipOf(address: string): string {
  const ip = address.slice(0, Math.max(0, address.lastIndexOf(':')));
  return ip.startsWith('[') && ip.endsWith(']') ? ip.slice(1, -1) : ip;
}
