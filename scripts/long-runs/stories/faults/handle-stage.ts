/** The servers of a fault story, controlled through this package's handle: built-in nodes, or an engine. */
import {
  type Cluster,
  type RedisVersion,
  type SentinelGroup,
  type Server,
  startCluster,
  startSentinel,
  startServer,
  type TestNode,
} from '../../../../src/index.js';
import { DETECTION_MS, type FailoverMode, type Fault, type Member, type Plan } from './plan.js';
import { CONFIG, FAILOVER_TIMEOUT_MS, GROUP_NAME, SENTINELS, type Stage, TAG } from './stage.js';

type Handle = Cluster | Server | SentinelGroup;

type Backend =
  | { readonly engine: string }
  | {
      readonly engine: 'built-in';
      readonly version: RedisVersion;
      readonly seed: number;
      readonly clock: 'manual';
    };

export class HandleStage implements Stage {
  readonly handle: Handle;
  readonly members = new Map<Member, TestNode>();
  readonly sentinels: readonly TestNode[];
  readonly seeds: Stage['seeds'];

  static async start({ topology, replicas }: Plan, backend: Backend): Promise<HandleStage> {
    const options = { ...backend, replicas, config: CONFIG };
    if (topology === 'standalone') return new HandleStage(await startServer(options));
    if (topology === 'cluster')
      return new HandleStage(await startCluster({ ...options, nodeTimeout: DETECTION_MS }));
    const timeouts = { downAfter: DETECTION_MS, failoverTimeout: FAILOVER_TIMEOUT_MS };
    return new HandleStage(
      await startSentinel({ ...options, ...timeouts, name: GROUP_NAME, sentinels: SENTINELS }),
    );
  }

  private constructor(handle: Handle) {
    this.handle = handle;
    const primary = 'primary' in handle ? handle.primary : handle.nodeForKey(TAG);
    this.members.set('primary', primary);
    for (const [index, node] of primary.replicas.entries())
      this.members.set(index === 0 ? 'replica' : 'spare', node);
    this.sentinels = 'sentinels' in handle ? handle.sentinels : [];
    this.seeds = handle.nodes.map(({ address }) => address);
  }

  begin(fault: Fault): () => void {
    if (fault.kind === 'pause') {
      const node = this.#node(fault.node);
      node.pause();
      return () => node.resume();
    }
    const active = this.#inject(fault);
    return () => active[Symbol.dispose]();
  }

  killPrimary(): Promise<void> {
    return this.#node('primary').kill();
  }

  restartPrimary(): Promise<void> {
    return this.#node('primary').restart();
  }

  async failover(member: Member, mode: FailoverMode): Promise<void> {
    const { handle } = this;
    const to = this.#node(member);
    if ('sentinels' in handle) await handle.failover({ mode: 'force' });
    else if ('primary' in handle) await handle.failover({ to, mode: mode === 'graceful' ? mode : 'force' });
    else await handle.failover(to, { mode });
  }

  log(): string {
    return this.handle.timeline();
  }

  stop(): Promise<void> {
    return this.handle.stop();
  }

  #inject(fault: Fault): Disposable {
    const [primary, replica] = [this.#node('primary'), this.#node('replica')];
    if (fault.kind === 'lag') return replica.lag(fault.ms);
    if (fault.kind === 'pauseReplication') return replica.pauseReplication();
    if (fault.kind === 'partition') {
      return fault.with === 'replica'
        ? this.handle.partition([primary], [replica])
        : this.handle.partition([primary, ...this.sentinels.slice(0, 1)]);
    }
    const node = this.#node(fault.node);
    return fault.kind === 'isolate' ? this.handle.isolate(node) : node.blackhole();
  }

  #node(member: Member): TestNode {
    return this.members.get(member) as TestNode;
  }
}
