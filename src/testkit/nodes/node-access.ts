/** What the test kit asks of a node beside commands. One of this process tells it at once; a real server is asked. */
import type { NodeProcess } from '../../network/node-process.js';
import type { ByteString } from '../../resp/byte-string.js';

export interface AddressForNodes {
  readonly host: string;
  readonly port: number;
  readonly busPort: number;
}

export interface NodeAccess {
  /** Where other nodes of its cluster find it. */
  readonly addressForNodes: AddressForNodes;
  /** The arguments of AUTH with which the test kit and other nodes log in; empty: they need not. */
  readonly login: readonly ByteString[];
  /** Nothing that clients sent is still being answered, but for what waits for keys. */
  readonly hasAnswered: boolean;
  /** Ends a server that this process did not start. @returns null: its process can be killed. */
  shutDown(): Promise<void> | null;
  /** Those of some slots of which it has keys. */
  filledSlots(slots: readonly number[]): Promise<ReadonlySet<number>>;
  /** The names of all its keys. */
  keyNames(): Promise<readonly ByteString[]>;
}

export function accessTo(process: NodeProcess): NodeAccess {
  return (process as { readonly access?: NodeAccess }).access ?? new OwnAccess(process);
}

class OwnAccess implements NodeAccess {
  readonly #process: NodeProcess;

  constructor(process: NodeProcess) {
    this.#process = process;
  }

  get addressForNodes(): AddressForNodes {
    const { ip, port, busPort } = this.#process.options;
    return { host: ip, port, busPort };
  }

  get login(): readonly ByteString[] {
    const { requirepass } = this.#process.node.config.values;
    return requirepass === '' ? [] : [requirepass];
  }

  get hasAnswered(): boolean {
    return true;
  }

  shutDown(): null {
    return null;
  }

  filledSlots(slots: readonly number[]): Promise<ReadonlySet<number>> {
    const { databases } = this.#process.node.keyspace;
    return Promise.resolve(
      new Set(slots.filter((slot) => databases.some((each) => each.countInSlot(slot) > 0))),
    );
  }

  keyNames(): Promise<readonly ByteString[]> {
    const { keyspace } = this.#process.node;
    return Promise.resolve([...keyspace.database(0).keys()].filter((key) => !keyspace.hidden.hides(key)));
  }
}
