/** A node in this process, as an instance of its backend. */

import type { NodePorts } from '../../../server/io/node-ports.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import type { Random } from '../../../server/time/random.js';
import type { DiskSnapshot, MemoryStorage } from '../../../server/virtual-network/memory-storage.js';
import type { Network } from '../../../server/virtual-network/network.js';
import type { ProcessObserver } from '../../../server/virtual-network/node-process.js';
import { NodeProcess } from '../../../server/virtual-network/node-process.js';
import type { NodeProcessOptions } from '../../../server/virtual-network/process-options.js';
import type { BackendNode, NodeAddress } from '../backend.js';
import { explainFailedStart } from './failed-start.js';

export class BuiltInProcess extends NodeProcess implements BackendNode {
  readonly builtIn = this;
  readonly hasAnswered = true;
  readonly ports: NodePorts;
  readonly disk: MemoryStorage;
  #originalDisk: DiskSnapshot;
  #hasStarted = false;
  /** The warnings that the node has logged during the current start; null outside of start(). */
  #startWarnings: string[] | null = null;

  constructor(
    network: Network,
    random: Random,
    options: NodeProcessOptions & { readonly storage: MemoryStorage; readonly ports: NodePorts },
    observer: ProcessObserver,
  ) {
    super(network, random, options, {
      ...observer,
      onLog: (process, level, text) => {
        if (level === 'warning') this.#startWarnings?.push(text);
        observer.onLog?.(process, level, text);
      },
    });
    this.ports = options.ports;
    this.disk = options.storage;
    this.#originalDisk = this.disk.snapshot();
  }

  override start(loadingMs?: number): void {
    const warnings: string[] = [];
    this.#startWarnings = warnings;
    try {
      super.start(loadingMs);
    } catch (error) {
      explainFailedStart(error, this, warnings);
      throw error;
    } finally {
      this.#startWarnings = null;
    }
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    // Add nodes.conf to the files that reset() restores. A node that started without that file has just
    // generated its id, and must keep the id after a reset.
    const { directory, files } = this.#originalDisk;
    const name = this.node.config.values['cluster-config-file'];
    const identity = [...this.disk.snapshot().files].filter(([path]) => path.endsWith(name));
    this.#originalDisk = { directory, files: new Map([...identity, ...files]) };
  }

  override discard(keepsClients: boolean): void {
    super.discard(keepsClients);
    this.disk.restore(this.#originalDisk);
  }

  get version(): RedisVersion {
    return this.options.version;
  }

  get addressForNodes(): NodeAddress {
    const { options, ownIp } = this;
    return ownIp === null ? options : { ip: ownIp, port: options.port, busPort: options.busPort };
  }

  get login(): readonly ByteString[] {
    const { requirepass } = this.node.config.values;
    return requirepass === '' ? [] : [requirepass];
  }

  keysInSlot(slot: number, most: number): ByteString[] {
    const keys = this.node.keyspace.databases.flatMap((database) => database.keysInSlot(slot, most));
    return [...new Set(keys)].slice(0, most);
  }

  shutDown(): null {
    return null;
  }

  filledSlots(slots: readonly number[]): Promise<ReadonlySet<number>> {
    const { databases } = this.node.keyspace;
    return Promise.resolve(
      new Set(slots.filter((slot) => databases.some((each) => each.countInSlot(slot) > 0))),
    );
  }

  keyNames(): Promise<readonly ByteString[]> {
    const { keyspace } = this.node;
    return Promise.resolve([...keyspace.database(0).keys()].filter((key) => !keyspace.hidden.hides(key)));
  }
}
