/** The options of simulate(), checked and completed. */

import * as v from 'valibot';
import { checkFields, checkValue } from '../../api/check-value.js';
import {
  callback,
  duration,
  integer,
  nonEmpty,
  nullish,
  oneOf,
  optional,
  pair,
  type Schema,
} from '../../api/schema.js';
import { startOptions } from '../../api/start-options.js';
import { throwInvalidArgument } from '../../base/arguments.js';
import { type Duration, toMilliseconds } from '../../base/duration.js';
import { readEnvVariable } from '../../base/environment.js';
import { configWithPassword } from '../../base/password-option.js';
import { resolveStrict } from '../../base/strict.js';
import { Random } from '../../server/time/random.js';
import type { ClusterOptions } from '../start/cluster-options.js';
import { hasSecrets } from '../start/repeat-line.js';

/**
 * The faults that a simulation injects.
 *
 * - `crash`: kills a node, and restarts it with or without its data.
 * - `pause`: pauses and resumes a node. `suspend`: pauses all nodes for a few seconds.
 * - `partition`: partitions the network, in one or both directions. `reconnect`: breaks a node's connections.
 * - `failover`: sends CLUSTER FAILOVER, also with FORCE or TAKEOVER.
 * - `migrate`, or `migration` as in `explore()`: migrates slots. `config`: changes directives.
 * - `delay`, `drop`: delays or drops cluster bus messages.
 * - `clock`: sets a node's clock forward or back. `identity`: restarts a node without its nodes.conf.
 */
export type FaultKind = (typeof SIMULATION_FAULT_KINDS)[number];

const USUAL_FAULTS = [
  ...(['crash', 'pause', 'suspend', 'partition', 'reconnect'] as const),
  ...(['failover', 'migrate', 'config', 'delay', 'drop'] as const),
] as const;

export const SIMULATION_FAULT_KINDS = [...USUAL_FAULTS, 'clock', 'identity'] as const;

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
  readonly faults?: readonly (FaultKind | 'migration')[];
  /** cluster-node-timeout, default '2s'. */
  readonly nodeTimeout?: Duration;
  /** Virtual time within which the cluster must converge after the last fault. Default '120s'. */
  readonly bound?: Duration;
  /** Further cluster options. `bus: 'tcp'` opens sockets, so a seed no longer repeats a run exactly. */
  readonly cluster?: Pick<ClusterOptions, 'version' | 'modules' | 'config' | 'bus' | 'strict'>;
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
  /** The steps that have tried to start or end a random fault, including those for which no node was suitable. */
  readonly faults: number;
  readonly acknowledgedWrites: number;
  /** Acknowledged writes that were lost, by the reason that allowed it. */
  readonly lostWrites: Readonly<Record<string, number>>;
}

/** The resolved options for the run of one seed. */
export interface SimulationPlan {
  /** Whether the test passed its own workload function. */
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

const CALL = 'simulate()';
const SEED_VARIABLE = 'REDIS_SIM_SEED';

const seedCount = () => integer(1, 10_000_000);
const countOrRange = (count: Schema<number>) => nullish(v.union([count, pair(count)]));

const simulateOptions = (): Record<keyof SimulateOptions, Schema> => ({
  seeds: optional(
    v.union([seedCount(), nonEmpty(integer(0)), v.strictObject({ from: integer(0), count: seedCount() })]),
  ),
  // A failover needs at least three masters, so that a majority is left when one dies.
  masters: countOrRange(integer(3, 50)),
  replicas: countOrRange(integer(0, 10)),
  steps: nullish(integer(0, 100_000)),
  faults: nullish(nonEmpty(oneOf(...SIMULATION_FAULT_KINDS, 'migration'))),
  nodeTimeout: nullish(duration()),
  bound: nullish(duration()),
  cluster: nullish(v.omit(v.strictObject(startOptions()), ['layout'])),
  report: startOptions().report,
  onRun: nullish(callback()),
});

/**
 * Validates the options, and returns a plan for each seed.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function planSimulations(options: SimulateOptions, hasWorkload = false): SimulationPlan[] {
  checkFields(CALL, simulateOptions(), options);
  const masters = range('masters', options.masters ?? 3);
  const replicas = range('replicas', options.replicas ?? 1);
  const strict = resolveStrict(options.cluster?.strict);
  const shared = {
    hasWorkload,
    steps: options.steps ?? 14,
    faults: options.faults?.map((kind) => (kind === 'migration' ? 'migrate' : kind)) ?? USUAL_FAULTS,
    nodeTimeoutMs: toMilliseconds(options.nodeTimeout ?? '2s', 'nodeTimeout'),
    boundMs: toMilliseconds(options.bound ?? '120s', 'bound'),
    cluster: { ...options.cluster, ...(!strict && { strict }) },
    ...(options.report === undefined ? {} : { report: options.report }),
  };
  return seedsOf(options.seeds).map((seed) => {
    // Draw the node counts from a separate generator, so that passing the same counts explicitly repeats the
    // run.
    const random = new Random(seed ^ 0x51_2e);
    const draw = ([least, most]: readonly [number, number]): number => least + random.below(most - least + 1);
    return { seed, masters: draw(masters), replicas: draw(replicas), ...shared };
  });
}

/** What simulate() takes to repeat a run; plain JSON. */
export function replayOptionsOf(plan: SimulationPlan): SimulateOptions {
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
export function replayCallOf(plan: SimulationPlan): string {
  const parts = Object.entries(replayOptionsOf(plan)).map(([name, value]) =>
    name === 'cluster' && hasSecrets(configWithPassword(plan.cluster))
      ? 'cluster: options.cluster'
      : `${name}: ${JSON.stringify(value)}`,
  );
  return `simulate({ ${parts.join(', ')} }${plan.hasWorkload === true ? ', workload' : ''}) // or run the test with ${SEED_VARIABLE}=${plan.seed}`;
}

function seedsOf(seeds: SimulateOptions['seeds'] = 10): readonly number[] {
  // readEnvVariable() treats "0" as off, but 0 is a valid seed.
  const only = process.env[SEED_VARIABLE]?.trim() === '0' ? '0' : readEnvVariable(SEED_VARIABLE);
  if (only !== undefined) {
    checkValue(CALL, integer(0), Number.isNaN(Number(only)) ? only : Number(only), SEED_VARIABLE);
    return [Number(only)];
  }
  if (typeof seeds === 'number') return seedsOf({ from: 1, count: seeds });
  return 'from' in seeds ? Array.from({ length: seeds.count }, (_, index) => seeds.from + index) : seeds;
}

function range(name: string, given: CountOrRange): readonly [number, number] {
  const [least, most] = typeof given === 'number' ? [given, given] : given;
  if (most < least) throwInvalidArgument(CALL, `the range of ${name} is reversed: write [${most}, ${least}]`);
  return [least, most];
}
