/** Hands the application's addresses and its clock to explore(), whose runs each have nodes of their own. */
import type { TopologyKind } from '../api/capabilities.js';
import { RedisTestClusterError } from '../base/error.js';
import type { ExplorationHost, ExploreRedirect } from '../explore/exploration-host.js';
import type { Deployment } from '../index.js';
import { setupEntryDeployments } from '../kit/start/current-deployment.js';
import type { Deployments } from '../project/deployments.js';
import type { FileVirtualTime } from '../test-lifecycle/file-time.js';

/** What the application may rely on. Ports, the clock and the seed belong to each run. */
const INHERITED = new Set([
  ...['masters', 'replicas', 'nodeTimeout', 'tls', 'version', 'modules', 'zones', 'config', 'mapAddresses'],
  ...['password', 'layout'],
  ...['sentinels', 'quorum', 'name', 'downAfter', 'failoverTimeout', 'sentinelConfig'],
  'strict',
]);

export class SetupExplorationHost implements ExplorationHost {
  readonly #deployments: Deployments;
  readonly #time: FileVirtualTime;
  /** Settles when every redirection so far has ended. */
  #returned: Promise<void> = Promise.resolve();
  #cancellation = new AbortController();

  constructor(deployments: Deployments, time: FileVirtualTime) {
    this.#deployments = deployments;
    this.#time = time;
  }

  optionsOf(kind: TopologyKind): object | null {
    const own = this.#deployments.startOptions.get(this.#handleOf(kind) as Deployment);
    if (own === undefined) return null;
    const inherited = Object.entries(own).filter(([name]) => INHERITED.has(name));
    return { ...Object.fromEntries(inherited), virtualTime: this.#time.scope !== null };
  }

  async redirect(kind: TopologyKind, withClock: boolean): Promise<ExploreRedirect> {
    const { signal } = this.#cancellation;
    const earlier = this.#returned;
    let giveBack = (): void => undefined;
    this.#returned = new Promise((resolve) => {
      giveBack = resolve;
    });
    await earlier;
    const own = this.#handleOf(kind) as Deployment;
    const deployments = this.#deployments;
    const index = setupEntryDeployments.indexOf(own);
    const connections = own.kit.members.reduce((sum, node) => sum + node.connectionCount, 0);
    const use = (handle: Deployment | null): void => {
      deployments.standIns.replace(own, handle);
      setupEntryDeployments[index] = handle ?? own;
    };
    use(null);
    // A test may have stopped it.
    if (!own.kit.isStopped) own.resetConnections();
    const clock = withClock ? (this.#time.scope?.handOverClock(own.kit) ?? null) : null;
    return {
      signal,
      clock,
      connections,
      use,
      end: async () => {
        deployments.standIns.restore();
        await clock?.end().finally(giveBack);
        giveBack();
      },
    };
  }

  /** Stops an exploration whose test has ended, so that the next test finds its nodes. */
  async cancel(): Promise<void> {
    this.#cancellation.abort(
      new RedisTestClusterError('CANCELLED', 'explore() was stopped because its test has ended.'),
    );
    this.#cancellation = new AbortController();
    await this.#returned;
  }

  #handleOf(kind: TopologyKind): Deployment | undefined {
    this.#deployments.onFirstUse?.();
    return this.#deployments.handles.find(({ kit }) => kit.topology.kind === kind);
  }
}
