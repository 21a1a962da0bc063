/** The life of a handle on a cluster that somebody else runs: the cluster itself begins and ends elsewhere. */
import { FORMATION_LIMIT_MS, Lifecycle, type LifeOwner } from '../../testkit/lifecycle/lifecycle.js';

export class AttachedLife extends Lifecycle {
  readonly #cluster: LifeOwner;

  constructor(owner: LifeOwner) {
    super(owner);
    this.#cluster = owner;
  }

  /** Ends faults and deletes what tests left. Roles, slots and directives stay as they are. */
  override async reset(): Promise<void> {
    this.#cluster.running.assertUsable('reset()');
    this.#cluster.endFaults();
    for (const node of this.#cluster.nodes) node.forgetConnection();
    await this.#cluster.waitUntilOk(FORMATION_LIMIT_MS);
    for (const node of this.#cluster.nodes) {
      if (node.state !== 'running' || node.role !== 'master') continue;
      for (const command of [['FLUSHALL'], ['FUNCTION', 'FLUSH'], ['SCRIPT', 'FLUSH']])
        await node.command(...command);
    }
    this.#cluster.forgetThePast();
  }
}
