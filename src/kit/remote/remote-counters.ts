/** Counts of clients' commands, connections and redirects on a shared cluster. */
import { supportDiffCopies } from '../../api/diff-copies.js';
import { INSPECT } from '../../api/shown.js';
import type { ConnectionCounts, RedirectCounts } from '../../api/types/clients.js';
import type { RemoteCall } from './forward.js';

/** The Counters of another process. Every value must be awaited. */
export class RemoteCounters {
  readonly #call: RemoteCall;
  readonly #node: object | undefined;

  /** @internal @param node Default: all nodes. */
  constructor(call: RemoteCall, node?: object) {
    this.#call = call;
    this.#node = node;
    supportDiffCopies(this);
  }

  /** How many commands clients sent: all, or those of one name. See Counters.commands(). */
  commands(name?: string): Promise<number> {
    return this.#count('commands', name);
  }

  get byCommand(): Promise<Readonly<Record<string, number>>> {
    return this.#count('byCommand');
  }

  get topologyRequests(): Promise<number> {
    return this.#count('topologyRequests');
  }

  get connections(): Promise<ConnectionCounts> {
    return this.#count('connections');
  }

  get redirects(): Promise<RedirectCounts> {
    return this.#count('redirects');
  }

  /** @internal The message of a failed assertion would otherwise show the property for copies. */
  [INSPECT](): string {
    return 'RemoteCounters {}';
  }

  #count<T>(count: string, name?: string): Promise<T> {
    return this.#call('counters', { node: this.#node, count, name });
  }
}
