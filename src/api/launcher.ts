/** What the library needs to know when `redis-test-cluster run` has started this process. */
import { perThread } from '../runtime/thread.js';
import type { TopologyKind } from './capabilities.js';

export interface Launcher {
  /** The address for connectCluster() and its siblings: that of the first deployment of this kind, or else of the first of all. */
  addressOf(kind: TopologyKind): string | undefined;
  /** This thread starts nodes of its own. */
  noteOwnNodes(): void;
}

/** Empty without a launcher. Every copy of the package in the thread shares it. */
export const launchers = perThread('launchers', (realm) => new realm.Array<Launcher>());
