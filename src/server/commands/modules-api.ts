/** The interfaces that a node offers to modules, in addition to the command context. */
import type { ByteStream, ByteStreamHandlers } from '../replication/replication-host.js';
import type { ByteString } from '../resp/byte-string.js';

/** A command that recreates something which a module keeps outside of keys, such as FT.CREATE. */
export type DefinitionCommand = readonly ByteString[];

/** State of a module on one node. */
export interface ModuleState {
  /** The commands that recreate this state, such as FT.CREATE. They are saved with the dataset, ahead of its keys. */
  definitions?(): readonly DefinitionCommand[];
  stop?(): void;
}

export interface ModulesApi<Node> {
  /** The node's only instance of the class, created on first use. */
  part<Part extends ModuleState>(kind: new (node: Node) => Part): Part;
  /** Connects to another node's client port. The handlers are called later. Returns null on immediate failure. */
  connect(ip: string, port: number, handlers: ByteStreamHandlers): ByteStream | null;
}
