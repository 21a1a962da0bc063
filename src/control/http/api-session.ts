/** Calls verbs on a cluster for somebody who has nothing but JSON: the HTTP API, and the page where the cluster runs inside of it. */
import { RedisTestClusterError } from '../../base/error.js';
import type { Cluster } from '../../topologies/cluster/cluster.js';
import { Handles } from '../rpc/handles.js';
import { type ApiEvent, apiEvent } from './api-event.js';
import { fromPlain, toPlain } from './plain-json.js';
import { methodFor, VERBS } from './verbs.js';

/** No parameter has more levels than that. */
const MOST_LEVELS = 20;

export class ApiSession {
  readonly #cluster: Cluster;
  readonly #handles = new Handles();
  readonly #listeners = new Set<(event: ApiEvent) => void>();
  readonly #stopListening: () => void;
  #lastNumber: number;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#lastNumber = cluster.events.length;
    this.#stopListening = cluster.parts.log.onEvent((entry) => {
      this.#lastNumber++;
      if (this.#listeners.size === 0) return;
      const event = apiEvent(this.#cluster, entry, this.#lastNumber);
      for (const listener of this.#listeners) listener(event);
    });
  }

  /**
   * @param params an object of parameters by name.
   * @returns plain JSON.
   * @throws RedisTestClusterError PROTOCOL_ERROR for a verb that there is not, and what the call throws.
   */
  async call(verb: string, params: unknown): Promise<unknown> {
    if (typeof params !== 'object' || params === null || Array.isArray(params))
      throw new RedisTestClusterError(
        'INVALID_ARGUMENT',
        `${verb} takes an object: parameters have names, as in { "duration": "15s" }`,
      );
    if (isDeeper(params, MOST_LEVELS))
      throw new RedisTestClusterError('INVALID_ARGUMENT', `${verb}: its parameters nest too deeply`);
    const methods = VERBS.get(verb);
    if (methods === undefined)
      throw new RedisTestClusterError('PROTOCOL_ERROR', `there is no verb ${JSON.stringify(verb)}`);
    const method = methodFor(verb, methods, params);
    const context = { cluster: this.#cluster, handles: this.#handles, hasNews: () => false };
    const result = await method.run(context, fromPlain(this.#cluster, method.takes, params));
    return toPlain(verb, this.#handles, result);
  }

  /**
   * Tells of every event from now on, and first of those after the one with that number, as far as they are still kept.
   * @returns a function that ends it.
   */
  listen(after: number, listener: (event: ApiEvent) => void): () => void {
    const { events } = this.#cluster;
    const missed = Math.max(0, Math.min(events.length, this.#lastNumber - after));
    const firstNumber = this.#lastNumber - missed + 1;
    for (const [index, entry] of events.slice(events.length - missed).entries())
      listener(apiEvent(this.#cluster, entry, firstNumber + index));
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  /** All that its callers hold ends. */
  async close(): Promise<void> {
    this.#stopListening();
    this.#listeners.clear();
    await this.#handles.end();
  }
}

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return levels === 0 || Object.values(value).some((item) => isDeeper(item, levels - 1));
}
