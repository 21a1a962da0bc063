/** Where a page has its cluster from: an address, a file, or the page itself. */
import type { ApiEvent } from '../report/api-event.js';

export interface Source {
  /** False: what is shown is over, and nothing can be done to it. */
  readonly isAlive: boolean;
  /** Calls a verb of the API. @throws Error with the words of the cluster. */
  call<T>(verb: string, params?: object): Promise<T>;
  /** Tells of all events that are kept, then of each as it comes. */
  listen(onEvents: (events: readonly ApiEvent[]) => void): void;
}
