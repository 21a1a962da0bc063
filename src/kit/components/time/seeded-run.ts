/** Makes a run depend only on its seed: not on the date, on how long the start took, or on what happened before reset(). */
import { restartBusHeartbeats } from '../../../server/cluster/index.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';

// Forming the deployment and running a test use separate random sequences, so that no id is drawn twice.
// Sequence 0 has given the first nodes their ids.
const FORMATION_STREAM = 1;
const RUN_STREAM = 2;
/** The age that the links between nodes are given after the start or a reset, whatever their real age. */
const AGE_MS = 11_000;

/** Reseeds the random generator, and resets the ephemeral ports, before all nodes start together. */
export function reseedForStart({ clock }: ClockController, processes: readonly NodeProcess[]): void {
  const [first] = processes;
  if (first === undefined || processes.some(({ isRunning }) => isRunning)) return;
  clock.beginRun();
  first.random.restart(FORMATION_STREAM);
  first.network.restartEphemeralPorts();
}

/**
 * Reseeds the nodes and restarts their heartbeats. Call it when the nodes are handed to a test: at the end of
 * the start and of reset().
 */
export function reseedForTest(clockController: ClockController, processes: readonly NodeProcess[]): void {
  const running = processes.filter(({ isRunning }) => isRunning);
  if (running.length === 0) return;
  clockController.input(() => {
    clockController.clock.beginRun();
    running[0]?.random.restart(RUN_STREAM);
    for (const process of running) process.beginRun(clockController.clock.nowMs() - AGE_MS);
    const states = running.flatMap(({ node }) => node.cluster?.state ?? []);
    if (states.length > 0) restartBusHeartbeats(states, -1);
  });
}
