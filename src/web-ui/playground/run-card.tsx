/** Replays a run of simulate(), one fault at a time, up to the violation. */

import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { Simulation } from '../../kit/simulation/simulation.js';
import { SimulationFailure } from '../../kit/simulation/simulation-failure.js';
import {
  planSimulations,
  replayCallOf,
  type SimulateOptions,
  type SimulationPlan,
} from '../../kit/simulation/simulation-options.js';
import { FullMessage } from '../parts/failure.js';
import { connectSource, dataSource, refresh } from '../store.js';
import { localSource } from './local-source.js';

const plan = signal<SimulationPlan | null>(null);
/** The number of faults injected so far. */
const faults = signal(0);
const state = signal<'waits' | 'runs' | 'over'>('runs');
const failure = signal<string | null>(null);

let goOn: () => void = () => undefined;
/** Runs to the end without pausing again. */
const isInHurry = signal(false);

/** @param text the options of simulate(), as JSON. */
export async function replaySimulation(text: string): Promise<void> {
  const [planned] = planSimulations(JSON.parse(text) as SimulateOptions) as [SimulationPlan];
  if (planned.cluster.bus === 'tcp')
    throw new Error('This run needs sockets, which a browser does not provide.');
  plan.value = planned;
  const simulation = await Simulation.start(planned);
  // Advancing the clock manually would change the run.
  connectSource(localSource(simulation.cluster, false));
  try {
    await simulation.run(async (sim) => {
      for (; faults.value < planned.steps; faults.value++) {
        await pause();
        await sim.step();
      }
      await pause();
    });
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    failure.value = error.message;
  }
  state.value = 'over';
  if (dataSource.value !== null) dataSource.value = { ...dataSource.value, isAlive: true };
  await refresh();
}

async function pause(): Promise<void> {
  await refresh();
  if (isInHurry.value) return;
  state.value = 'waits';
  await new Promise<void>((resolve) => {
    goOn = resolve;
  });
  state.value = 'runs';
}

export function SimulationCard(): JSX.Element | null {
  const planned = plan.value;
  if (planned === null) return null;
  return (
    <section class="card scene" aria-label="Run">
      <h2>{`Run of simulate() with seed ${planned.seed}`}</h2>
      <code class="repeat">{replayCallOf(planned)}</code>
      {state.value === 'over' ? <Outcome /> : <Steps planned={planned} />}
    </section>
  );
}

function Steps({ planned }: { readonly planned: SimulationPlan }): JSX.Element {
  const isAtEnd = faults.value === planned.steps;
  return (
    <>
      <p aria-live="polite">
        {isAtEnd
          ? 'All faults have been injected. Next they are healed, and the cluster must converge.'
          : `${faults.value} of ${planned.steps} faults have been injected. The timeline shows their effects.`}
      </p>
      <div class="controls">
        <button type="button" data-repeats disabled={state.value === 'runs'} onClick={() => goOn()}>
          {isAtEnd ? 'Heal' : 'Next fault'}
        </button>
        <button
          type="button"
          class="primary"
          disabled={isInHurry.value}
          onClick={() => {
            isInHurry.value = true;
            goOn();
          }}
        >
          Run to the failure
        </button>
      </div>
    </>
  );
}

function Outcome(): JSX.Element {
  if (failure.value === null)
    return <p>No invariant was violated. A seed repeats a run only in the same version of this package.</p>;
  const [first, ...rest] = failure.value.split('\n');
  return (
    <>
      <p class="broken" role="alert">
        {first}
      </p>
      <FullMessage lines={rest} />
      <p>This is the cluster at the time of the failure. You can advance its clock and send commands.</p>
    </>
  );
}
