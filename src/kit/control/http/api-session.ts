/** Calls endpoints with plain JSON, for the HTTP API and for the playground. */

import { endpointOf, remoteParamSchemas } from '../../../api/endpoints.js';
import type { ClusterLogEntry } from '../../../api/types/events.js';
import { isPlainObject, throwInvalidArgument } from '../../../base/arguments.js';
import { BoundedLog } from '../../../base/bounded-log.js';
import { withCallSiteAsync } from '../../../base/call-site.js';
import { type ApiEvent, apiEvent } from '../../report/api-event.js';
import type { Deployment } from '../../topologies/deployment.js';
import { controlMethodOf, dispatch } from '../dispatch.js';
import { HandleRegistry } from '../handle-registry.js';
import { decodeJsonParams, encodeJsonResult } from './plain-json.js';

export class ApiSession {
  readonly #cluster: Deployment;
  readonly #handles = new HandleRegistry();
  readonly #listeners = new Set<(event: ApiEvent) => void>();
  readonly #stopListening: () => void;
  /** The latest command for each node. */
  readonly #commands = new WeakMap<object, Promise<unknown>>();
  /** A reset clears the cluster's own log, maybe before a page has polled for its events. */
  readonly #recent = new BoundedLog<ClusterLogEntry>({ entries: 10_000, bytes: 32_000_000 });
  #lastNumber: number;

  constructor(cluster: Deployment) {
    this.#cluster = cluster;
    this.#lastNumber = cluster.events.length;
    for (const entry of cluster.events) this.#recent.add(entry);
    this.#stopListening = cluster.kit.log.onEvent((entry) => {
      this.#lastNumber++;
      this.#recent.add(entry);
      if (this.#listeners.size === 0) return;
      const event = apiEvent(this.#cluster, entry, this.#lastNumber);
      for (const listener of this.#listeners) listener(event);
    });
  }

  /**
   * Calls an endpoint by its name.
   * @param signal aborts when the caller disconnects.
   * @returns plain JSON.
   */
  call(short: string, given: unknown, signal?: AbortSignal): Promise<unknown> {
    const cluster = this.#cluster;
    return withCallSiteAsync(`${short}()`, this.call, async () => {
      if (!isPlainObject(given))
        throwInvalidArgument(
          `${short}()`,
          'takes an object: parameters have names, as in { "duration": "15s" }',
        );
      const endpoint = endpointOf(short);
      const name = ('node' in given ? endpoint?.nodeVariant : undefined) ?? endpoint?.name ?? short;
      const method = controlMethodOf(cluster, name, 'http');
      const params = decodeJsonParams(cluster, remoteParamSchemas(name, method), given);
      const eventsAfter = (number: number): ApiEvent[] => this.#eventsAfter(number);
      const context = { cluster, handles: this.#handles, signal, hasUpdates: () => false, eventsAfter };
      const run = (): unknown =>
        method.isVariadic && signal?.aborted ? null : dispatch(context, name, method, params);
      return encodeJsonResult(
        this.#handles,
        await (method.isVariadic ? this.#enqueue(Object(params['node']), run) : run()),
      );
    });
  }

  /**
   * Runs a node's commands one at a time. They wait in this queue instead of being pipelined, because the
   * connection to the node is closed when a caller abandons its command.
   */
  #enqueue(node: object, run: () => unknown): Promise<unknown> {
    const result = Promise.resolve(this.#commands.get(node)).then(run);
    this.#commands.set(
      node,
      result.then(
        () => null,
        () => null,
      ),
    );
    return result;
  }

  /** Reports the retained events with numbers above `after`, then every new one. @returns a function that stops it. */
  listen(after: number, listener: (event: ApiEvent) => void): () => void {
    for (const event of this.#eventsAfter(after)) listener(event);
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  /** @param after with 0, the events begin at the last reset. */
  #eventsAfter(after: number): ApiEvent[] {
    const entries = after === 0 ? this.#cluster.events : this.#recent.entries;
    const missed = Math.max(0, Math.min(entries.length, this.#lastNumber - after));
    const firstNumber = this.#lastNumber - missed + 1;
    return entries
      .slice(entries.length - missed)
      .map((entry, index) => apiEvent(this.#cluster, entry, firstNumber + index));
  }

  /** Ends the event streams, and disposes of the faults and other handles that callers have created. */
  async close(): Promise<void> {
    this.#stopListening();
    this.#listeners.clear();
    await this.#handles.end();
  }
}
