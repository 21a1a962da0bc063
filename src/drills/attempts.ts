/** Watches the attempts of clients to connect. The nodes cannot count those that a closed port refuses. */

import { joinRouter } from '../interception/routing/router.js';
import type { Kit } from '../kit/components/kit.js';
import { AttemptStreaks } from './attempt-streaks.js';
import { isUp } from './outages.js';
import type { Storm } from './retry-storm.js';

/** Where a client tries to connect to. */
interface Target {
  readonly port: number;
  /** Whether a rule leads that address to a node. */
  readonly isRouted: boolean;
}

/** The attempts of another process, which reports them only once they are a storm. */
export interface ReportedStorm extends Target {
  readonly storm: Storm;
}

interface AttemptListener {
  onAttempt(atMs: number): void;
  onStorm(storm: Storm): void;
}

const watches = new Set<AttemptWatch>();

/** Shows it to the drills that are running. */
export function reportStorm(report: ReportedStorm): void {
  for (const watch of watches) watch.onReport(report);
}

export class AttemptWatch implements Disposable {
  readonly #kit: Kit;
  readonly #listener: AttemptListener;
  readonly #leaveRouter: () => void;
  readonly #streaks = new AttemptStreaks(() => this.#kit.time.now());
  /** When all nodes of a cluster were last seen down. */
  #downAtMs = Number.NEGATIVE_INFINITY;

  constructor(kit: Kit, listener: AttemptListener) {
    this.#kit = kit;
    this.#listener = listener;
    watches.add(this);
    this.#leaveRouter = joinRouter({
      rulesFor: () => [],
      onAttempt: (socket, { port }, isRouted) => {
        if (!this.#counts({ port: Number(port), isRouted })) return;
        listener.onAttempt(kit.time.now());
        const storm = this.#streaks.add(socket);
        if (storm !== null) listener.onStorm(storm);
      },
    });
  }

  onInterval(): void {
    if (this.#isClusterDown) this.#downAtMs = this.#kit.time.now();
  }

  onReport({ storm, ...target }: ReportedStorm): void {
    const startMs = this.#kit.time.now() - storm.durationMs;
    if (this.#counts(target) && startMs > this.#downAtMs) this.#listener.onStorm(storm);
  }

  [Symbol.dispose](): void {
    watches.delete(this);
    this.#leaveRouter();
    this.#streaks[Symbol.dispose]();
  }

  /** With its defaults, the subscriber of an ioredis Cluster tries one node after another while all are down. */
  get #isClusterDown(): boolean {
    const { kind, dataNodes } = this.#kit.topology;
    return kind === 'cluster' && !dataNodes.some(isUp);
  }

  #counts({ port, isRouted }: Target): boolean {
    const { members, topology } = this.#kit;
    return (
      (isRouted || [...members, topology.endpoint].some((one) => one?.port === port)) && !this.#isClusterDown
    );
  }
}
