/** What a relay needs from the process of its server. */
import type { ToldAddress } from '../../cluster/describe/endpoint.js';
import type { Config } from '../../config/config.js';

import type { NodeEvent } from '../../node/ports.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { Instance, NodeView } from '../backend.js';
import type { ServerLink, ServerLinkHandlers } from '../process/server-link.js';

export interface RelayHost
  extends Pick<Instance, 'name' | 'version' | 'state' | 'network' | 'node' | 'gate' | 'login'> {
  readonly config: Config;
  readonly commands: NodeView['commands'];
  /** How far advance() has moved the cluster's clock ahead of the server's. */
  readonly aheadMs: number;
  /** The ACL user that the handle has added to the server. */
  readonly ownUser: string | undefined;
  /** The address of the connection on which the handle polls the server. */
  readonly ownAddress: string | undefined;
  emit(event: NodeEvent): void;
  /** Whether the servers announce their own addresses, so that a client which learned one would bypass the relay. */
  readonly hidesAddresses: boolean;
  /** Whether a connection comes from another server of the cluster. */
  isPeer(address: string): boolean;
  /** Where servers have no source address of their own (macOS, Windows), a replica is recognised by the port it announces. */
  notePeer(address: string, listeningPort: number): void;
  forgetPeer(address: string): void;
  connect(handlers: ServerLinkHandlers): ServerLink;
  /** Runs something that produces output for clients. */
  input(run: () => void): void;
  /** Updates what is known about the server. */
  refresh(): Promise<void>;
  /** Opens relays for nodes that have joined the cluster. */
  discoverNodes(): Promise<void>;
  /** The name of the server that announces this port. */
  nameOfPeer(port: number): string;
  /** The address that clients are given for a node; null for the one that the server reports. */
  addressOf(id: string): ToldAddress | null;
  /** Why a command must not reach the server; null if it may. */
  refusalOf(argv: readonly ByteString[]): ErrorReply | null;
}
