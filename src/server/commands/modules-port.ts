/** What the code of a module gets from its node, beyond what every command has. */
import type { ByteStream, ByteStreamHandlers } from '../replication/ports.js';
import type { ByteString } from '../resp/byte-string.js';

/** A command that recreates something which a module keeps outside of keys, such as FT.CREATE. */
export type Definition = readonly ByteString[];

/** State of a module on one node. */
export interface ModulePart {
  /** They are saved wherever the dataset is, ahead of its keys. */
  definitions?(): readonly Definition[];
  stop?(): void;
}

export interface ModulesPort<Node> {
  /** The node's only instance of the class, created on first use. */
  part<Part extends ModulePart>(kind: new (node: Node) => Part): Part;
  /** Opens a connection to the client port of another node. The handlers are called later. Null: failed at once. */
  connect(ip: string, port: number, handlers: ByteStreamHandlers): ByteStream | null;
}
