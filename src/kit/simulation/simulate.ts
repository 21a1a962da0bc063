/** simulate(): whole clusters under random faults, one for each seed, and the invariants of Redis Cluster checked all the way. */

import { withCallSiteAsync } from '../../base/call-site.js';
import { configWithPassword } from '../../base/password-option.js';
import { attachReport } from '../report/failure-report.js';
import { hasSecrets } from '../start/repeat-line.js';
import type { Simulation } from './simulation.js';
import { SimulationFailure } from './simulation-failure.js';
import {
  planSimulations,
  replayCallOf,
  replayOptionsOf,
  type SimulateOptions,
  type SimulationPlan,
  type SimulationRun,
} from './simulation-options.js';

/** Drives one run. The default workload calls `sim.step()` `steps` times. */
export type Workload = (sim: Simulation) => Promise<void> | void;

/**
 * Runs one cluster for each seed, on virtual time and without sockets, under random faults and random client commands. The
 * safety invariants of Redis Cluster (S1 to S23) are checked throughout. At the end all faults are healed, and the cluster must
 * converge within `bound` (L1 to L10).
 *
 * Safety invariants are checked throughout the run.
 *
 * | Name | Invariant |
 * | --- | --- |
 * | S1 | A master votes at most once per epoch, and saves the vote to disk before sending it. |
 * | S2 | A replica is promoted only with timely votes from a majority of masters, unless it was sent `TAKEOVER`. |
 * | S3 | An epoch has at most one election winner. |
 * | S4 | Only masters with slots vote, only for an up-to-date replica of a failed master or in a manual failover, and not too soon after their last vote. |
 * | S5 | Epochs never decrease, and no config epoch exceeds the current epoch. |
 * | S6 | A claim with an older epoch does not take a slot from its owner. |
 * | S7 | No two masters claim a slot in the same epoch. |
 * | S8 | PFAIL needs a node timeout of silence. FAIL needs recent reports from a majority. |
 * | S9 | A node serves no keys while it reports the cluster as down. |
 * | S10 | A master in a minority partition stops accepting writes in time. |
 * | S11 | A master that restarted or left a minority waits for the required delay before it serves. |
 * | S12 | An acknowledged write is lost only for a reason that Redis allows. `lostWrites` in the result counts these. |
 * | S13 | The replicas that `WAIT` counted have the write. |
 * | S14 | A graceful failover loses no write. |
 * | S15 | A replica whose data is older than the validity factor allows does not win an election. |
 * | S16 | A key is on one master only, and a master keeps no keys of other masters' slots. |
 * | S17 | `MOVED`, `ASK` and `TRYAGAIN` match the sender's view of the slots. |
 * | S18 | Replicas accept no writes, and serve reads only after `READONLY`. |
 * | S19 | A transaction runs completely on one node, or not at all. |
 * | S20 | Replies arrive in request order, and none arrives without a request. |
 * | S21 | A blocked client is released when its node stops serving the key. |
 * | S22 | Shard subscribers are unsubscribed when their slot moves. |
 * | S23 | A node ignores gossiped pong times that are in its future. |
 *
 * Liveness invariants must hold within `bound` (default 120 virtual seconds) after the last fault.
 *
 * | Name | Invariant |
 * | --- | --- |
 * | L1 | All nodes know each other and agree on the owner of every slot. |
 * | L2 | Masters have distinct config epochs. |
 * | L3 | All nodes have the same current epoch. |
 * | L4 | Every node reports `cluster_state:ok`, and a dead master is replaced within the time that the specification allows. |
 * | L5 | Every node without slots replicates a live master. |
 * | L6 | No running node is marked PFAIL or FAIL. |
 * | L7 | Replicas have their masters' data. |
 * | L8 | No master lacks a replica while another has one to spare. |
 * | L9 | Retried commands have finished, and no session of a disconnected client remains. |
 * | L10 | No node mistakes a node that lost its nodes.conf for its former identity. |
 *
 * In three cases the rules of the real servers leave slots without an owner. The simulation then assigns them, as
 * `redis-cli --cluster fix` would:
 *
 * - Their master lost its nodes.conf.
 * - In Redis, a node that still sees a replica as a master credits it with the epoch of its new shard, and tells the owner of its old
 *   slots to give them up.
 * - In Valkey 9, the source of an atomic migration gets a higher epoch just as it releases the slots, and each side yields to the other.
 *
 * @param options by default seeds 1 to 10, three masters with one replica each, and 14 steps.
 * @param workload replaces the default steps. It can use `sim.step()`, `sim.client`, `sim.cluster` and `sim.random`.
 * @returns a summary of each run.
 * @throws SimulationFailure for the first seed that violates an invariant, with the call that repeats it; INVALID_ARGUMENT.
 * @example
 * await simulate({ seeds: 100, masters: 3, replicas: 1 });
 * await simulate({ seeds: { from: 1, count: 20 } }, async (sim) => {
 *   await sim.client.command('SET', 'key', 'value');
 *   for (let fault = 0; fault < 5; fault++) await sim.step();
 * });
 */
export function simulate(options: SimulateOptions = {}, workload?: Workload): Promise<SimulationRun[]> {
  return withCallSiteAsync('simulate()', simulate, async () => {
    const runs: SimulationRun[] = [];
    for (const plan of planSimulations(options, workload !== undefined)) {
      const { run } = await simulateSeed(plan, workload);
      runs.push(run);
      options.onRun?.(run);
    }
    return runs;
  });
}

/** Runs the simulation of one seed. The returned `record` lists all its events, for checkDeterminism(). */
export async function simulateSeed(
  plan: SimulationPlan,
  workload?: Workload,
): Promise<{ run: SimulationRun; record: readonly string[] }> {
  const { Simulation } = await import('./simulation.js');
  const simulation = await Simulation.start(plan);
  try {
    const run = await simulation.run(workload ?? defaultWorkload(plan.steps));
    return { run, record: simulation.record };
  } catch (error) {
    if (error instanceof SimulationFailure)
      await attachReport(simulation.cluster, error, {
        repeat: replayCallOf(plan),
        run: whyNotInPlayground(plan, workload) ?? replayOptionsOf(plan),
      });
    throw error;
  } finally {
    await simulation.cluster.stop();
  }
}

/** Why the playground cannot replay this run, or null. */
function whyNotInPlayground({ cluster }: SimulationPlan, workload: Workload | undefined): string | null {
  if (workload !== undefined) return 'a function of the test drove this run, and only the test has it';
  if (hasSecrets(configWithPassword(cluster))) return 'its configuration contains a password';
  return cluster.bus === 'tcp' ? 'its nodes talked to each other over sockets' : null;
}

function defaultWorkload(steps: number): Workload {
  return async (sim) => {
    for (let step = 0; step < steps; step++) await sim.step();
  };
}
