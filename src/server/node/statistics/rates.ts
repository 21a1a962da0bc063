/** The instantaneous_ fields of INFO: means over the cron's last 16 samples (trackInstantaneousMetric in server.c). */
import { CRON_PERIOD_MS } from '../../cluster/constants.js';
import type { InstantaneousRates } from '../../commands/context.js';
import type { ServerStats } from './stats.js';

const SAMPLES = 16;

type Counter =
  | 'totalCommandsProcessed'
  | 'totalNetInputBytes'
  | 'totalNetOutputBytes'
  | 'replicationInputBytes'
  | 'replicationOutputBytes'
  | 'cycles'
  | 'heldUs';
/** The counters at the first of `ticks` consecutive cron ticks, between which the node had no input. */
type Sample = Readonly<Record<Counter | 'atMs' | 'ticks', number>>;

export class NodeRates implements InstantaneousRates {
  readonly #samples: Sample[] = [];

  sample(stats: ServerStats, atMs: number, ticks = 1): void {
    if (this.#samples.length > SAMPLES) this.#samples.shift();
    this.#samples.push({
      atMs,
      ticks,
      totalCommandsProcessed: stats.totalCommandsProcessed,
      totalNetInputBytes: stats.totalNetInputBytes,
      totalNetOutputBytes: stats.totalNetOutputBytes,
      replicationInputBytes: stats.replicationInputBytes,
      replicationOutputBytes: stats.replicationOutputBytes,
      cycles: stats.cycles,
      heldUs: stats.heldUs,
    });
  }

  /** Samples the ticks of skipped time, which ended before `nextTickMs`. */
  skip(stats: ServerStats, nextTickMs: number, ticks: number): void {
    const kept = Math.min(ticks, SAMPLES + 1);
    if (kept > 0) this.sample(stats, nextTickMs - kept * CRON_PERIOD_MS, kept);
  }

  get commandsPerSecond(): number {
    return this.#mean('totalCommandsProcessed');
  }

  get inputBytesPerSecond(): number {
    return this.#mean('totalNetInputBytes');
  }

  get outputBytesPerSecond(): number {
    return this.#mean('totalNetOutputBytes');
  }

  get replicationInputBytesPerSecond(): number {
    return this.#mean('replicationInputBytes');
  }

  get replicationOutputBytesPerSecond(): number {
    return this.#mean('replicationOutputBytes');
  }

  get cyclesPerSecond(): number {
    return this.#mean('cycles');
  }

  get cycleDurationUs(): number {
    return this.#mean('heldUs', 'cycles', 1);
  }

  /**
   * The mean rate of a counter. Within one sample's ticks the node had no input, so only `cycles` grew then.
   */
  #mean(counter: Counter, base: 'atMs' | 'cycles' = 'atMs', factor = 1000): number {
    const samples = this.#samples;
    const baseStep = base === 'atMs' ? CRON_PERIOD_MS : 1;
    let sum = 0;
    let left = SAMPLES;
    for (let index = samples.length - 1; index >= 0 && left > 0; index--) {
      const sample = samples[index] as Sample;
      const within = Math.min(left, sample.ticks - 1);
      // Each tick within a sample is one cycle of the event loop.
      if (counter === 'cycles') sum += within * Math.floor(factor / baseStep);
      left -= within;
      const before = samples[index - 1];
      if (before === undefined || left-- === 0) break;
      const passed = sample[base] - before[base] - (before.ticks - 1) * baseStep;
      const grown = sample[counter] - before[counter] - (counter === 'cycles' ? before.ticks - 1 : 0);
      if (passed > 0 && grown > 0) sum += Math.floor((grown * factor) / passed);
    }
    return Math.floor(sum / SAMPLES);
  }
}
