/** The options of simulate(), checked and completed. */

import { checkOptions, type OptionNames, show } from '../base/arguments.js';
import { type Duration, toMilliseconds } from '../base/duration.js';
import { variable } from '../base/environment.js';
import { RedisTestClusterError } from '../base/error.js';
import type { ClusterOptions } from '../start/cluster-options.js';
import { hasSecrets } from '../start/repeat-line.js';
import { Random } from '../time/random.js';

/**
 * The faults that a simulation injects.
 *
 * - `crash`: kills a node, and restarts it with or without its data.
 * - `pause`: pauses and resumes a node. `suspend`: pauses all nodes for a few seconds.
 * - `partition`: partitions the network, in one or both directions. `reconnect`: breaks a node's connections.
 * - `failover`: sends CLUSTER FAILOVER, also with FORCE or TAKEOVER.
 * - `migrate`: migrates slots. `config`: changes directives.
 * - `delay`, `drop`: delays or drops cluster bus messages.
 * - `clock`: sets a node's clock forward or back. `identity`: restarts a node without its nodes.conf.
 */
export type FaultKind =
  | 'crash'
  | 'pause'
  | 'suspend'
  | 'partition'
  | 'reconnect'
  | 'failover'
  | 'migrate'
  | 'config'
  | 'delay'
  | 'drop'
  | 'clock'
  | 'identity';

const USUAL_FAULTS: readonly FaultKind[] = [
  'crash',
  'pause',
  'suspend',
  'partition',
  'reconnect',
  'failover',
  'migrate',
  'config',
  'delay',
  'drop',
];

export const FAULT_KINDS: readonly FaultKind[] = [...USUAL_FAULTS, 'clock', 'identity'];

/** A number, or a range, both ends inclusive, from which each seed draws one. */
export type CountOrRange = number | readonly [least: number, most: number];

export interface SimulateOptions {
  /**
   * A number of seeds starting at 1, an array, or a range. Default 10. The variable REDIS_SIM_SEED overrides it.
   * @example
   * await simulate({ seeds: 100 });
   * await simulate({ seeds: [7, 42] });
   * await simulate({ seeds: { from: 1000, count: 50 } });
   */
  readonly seeds?:
    | number
    | readonly number[]
    | {
        /** The first seed. */
        readonly from: number;
        /** The number of seeds. */
        readonly count: number;
      };
  /**
   * The number of masters, 3 to 50. Default 3.
   * @example
   * await simulate({ masters: [3, 5], replicas: [0, 2] });
   */
  readonly masters?: CountOrRange;
  /** Replicas per master, 0 to 10. Default 1. */
  readonly replicas?: CountOrRange;
  /** How often the default workload starts or ends a fault. Default 14. */
  readonly steps?: number;
  /** The faults to draw from. Default: all except `clock` and `identity`, which can need an operator's repair. */
  readonly faults?: readonly FaultKind[];
  /** cluster-node-timeout, default '2s'. */
  readonly nodeTimeout?: Duration;
  /** Virtual time within which the cluster must converge after the last fault. Default '120s'. */
  readonly bound?: Duration;
  /** Further cluster options. `bus: 'tcp'` opens sockets, so a seed no longer repeats a run exactly. */
  readonly cluster?: Pick<ClusterOptions, 'version' | 'config' | 'bus'>;
  /** A directory for HTML reports of failed runs. */
  readonly report?: string;
  /** Called after each run that passed. */
  readonly onRun?: (run: SimulationRun) => void;
}

/** The summary of one run. */
export interface SimulationRun {
  readonly seed: number;
  readonly masters: number;
  readonly replicas: number;
  /** Virtual time that passed, ms. */
  readonly virtualMs: number;
  readonly faults: number;
  readonly acknowledgedWrites: number;
  /** Acknowledged writes that were lost, by the reason that allowed it. */
  readonly lostWrites: Readonly<Record<string, number>>;
}

/** One seed with everything decided. */
export interface RunPlan {
  /** A function of the test drives the run. */
  readonly hasWorkload?: boolean;
  readonly seed: number;
  readonly masters: number;
  readonly replicas: number;
  readonly steps: number;
  readonly faults: readonly FaultKind[];
  readonly nodeTimeoutMs: number;
  readonly boundMs: number;
  readonly cluster: NonNullable<SimulateOptions['cluster']>;
  readonly report?: string;
}

const OPTIONS: OptionNames<SimulateOptions> = {
  seeds: true,
  masters: true,
  replicas: true,
  steps: true,
  faults: true,
  nodeTimeout: true,
  bound: true,
  cluster: true,
  report: true,
  onRun: true,
};
const SEED_VARIABLE = 'REDIS_SIM_SEED';
/** A majority needs three masters. */
const FEWEST_MASTERS = 3;
const MOST_MASTERS = 50;
const MOST_REPLICAS = 10;

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function planRuns(options: SimulateOptions, hasWorkload = false): RunPlan[] {
  checkOptions('simulate()', options, OPTIONS);
  const masters = range('masters', options.masters ?? 3, FEWEST_MASTERS, MOST_MASTERS);
  const replicas = range('replicas', options.replicas ?? 1, 0, MOST_REPLICAS);
  const faults = options.faults ?? USUAL_FAULTS;
  const unknown = faults.find((kind) => !FAULT_KINDS.includes(kind));
  if (unknown !== undefined || faults.length === 0)
    fail(`faults must be some of ${FAULT_KINDS.join(', ')}, got ${unknown ?? 'none'}`);
  const shared = {
    hasWorkload,
    steps: integer('steps', options.steps ?? 14, 0, 100_000),
    faults,
    nodeTimeoutMs: toMilliseconds(options.nodeTimeout ?? '2s', 'nodeTimeout'),
    boundMs: toMilliseconds(options.bound ?? '120s', 'bound'),
    cluster: options.cluster ?? {},
    ...(options.report === undefined ? {} : { report: options.report }),
  };
  return seedsOf(options.seeds).map((seed) => {
    // The size is drawn apart: a run with the same numbers given is the same run.
    const random = new Random(seed ^ 0x51_2e);
    const draw = ([least, most]: readonly [number, number]): number => least + random.below(most - least + 1);
    return { seed, masters: draw(masters), replicas: draw(replicas), ...shared };
  });
}

/** What simulate() takes to repeat a run; plain JSON. */
export function repeatingOptions(plan: RunPlan): SimulateOptions {
  const { seed, masters, replicas, steps, nodeTimeoutMs, boundMs, faults, cluster } = plan;
  return {
    seeds: [seed],
    masters,
    replicas,
    steps,
    nodeTimeout: nodeTimeoutMs,
    bound: boundMs,
    ...(faults.join() === USUAL_FAULTS.join() ? {} : { faults }),
    ...(Object.keys(cluster).length > 0 ? { cluster } : {}),
  };
}

/** The call that repeats a run. */
export function repeatLine(plan: RunPlan): string {
  const parts = Object.entries(repeatingOptions(plan)).map(([name, value]) =>
    name === 'cluster' && hasSecrets(plan.cluster.config)
      ? 'cluster: options.cluster'
      : `${name}: ${JSON.stringify(value)}`,
  );
  return `simulate({ ${parts.join(', ')} }${plan.hasWorkload === true ? ', workload' : ''}) // or run the test with ${SEED_VARIABLE}=${plan.seed}`;
}

function seedsOf(seeds: SimulateOptions['seeds'] = 10): readonly number[] {
  // 0 is a seed here, not a switch.
  const only = process.env[SEED_VARIABLE]?.trim() === '0' ? '0' : variable(SEED_VARIABLE);
  if (only !== undefined)
    return [
      Number.isNaN(Number(only))
        ? fail(`${SEED_VARIABLE} must be an integer, got ${show(only)}`)
        : seed(Number(only)),
    ];
  if (Array.isArray(seeds)) {
    if (seeds.length === 0) fail('seeds needs at least one seed, got an empty list');
    return seeds.map(seed);
  }
  const { from, count } =
    typeof seeds === 'number' ? { from: 1, count: seeds } : (seeds as { from: number; count: number });
  const first = seed(from);
  return Array.from({ length: integer('seeds', count, 1, 10_000_000) }, (_, index) => first + index);
}

function seed(value: number): number {
  return integer('seeds: a seed', value, 0, Number.MAX_SAFE_INTEGER);
}

function range(name: string, given: CountOrRange, min: number, max: number): readonly [number, number] {
  const [least, most] = typeof given === 'number' ? [given, given] : given;
  return [integer(name, least, min, max), integer(name, most, least, max)];
}

function integer(name: string, value: number, min: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  return fail(`${name} must be an integer from ${min} to ${max}, got ${String(value)}`);
}

function fail(message: string): never {
  throw new RedisTestClusterError('INVALID_ARGUMENT', `simulate(): ${message}`);
}
