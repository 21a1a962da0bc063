/** The options of explore(), checked and completed. */
import * as v from 'valibot';
import { checkFields, firstOptionAccepts } from '../api/check-value.js';
import {
  customSchema,
  duration,
  flag,
  integer,
  list,
  nonEmpty,
  oneOf,
  optional,
  text,
  withMetadata,
} from '../api/schema.js';
import { sentinelOptions, startOptions } from '../api/start-options.js';
import { checkOptions, throwInvalidArgument } from '../base/arguments.js';
import { type Duration, toMilliseconds } from '../base/duration.js';
import { RedisTestClusterError } from '../base/error.js';
import { resolveStrict } from '../base/strict.js';
import { type ClusterOptions, resolveClusterOptions } from '../kit/start/cluster-options.js';
import type { SentinelOptions } from '../kit/start/launch-sentinel.js';
import { checkLayoutSize } from '../kit/start/layout/layout.js';
import type { Deployment } from '../kit/topologies/deployment.js';
import { currentNowMs, timerImplementationId } from '../runtime/natives.js';
import { EARLIEST_START_MS } from '../server/io/clock-controller.js';
import { FakeTimerStepper } from '../server/io/fake-timers.js';
import { acceptedFindingSchema } from './accept.js';
import type { ExploreRedirect } from './exploration-host.js';
import { FAULT_NAMES, faultKindsInSet, selectedFaultKinds } from './faults.js';
import { type FaultSchedule, failoverStageOf, parseReplayString } from './schedule.js';
import type { SearchLimits } from './search.js';
import { Secrets } from './secrets.js';
import {
  EXPLORED_CLUSTER,
  EXPLORED_SENTINEL,
  EXPLORED_STANDALONE,
  type ExploredTopology,
} from './topologies.js';
import type { AcceptedFinding, ExploreSettings } from './types.js';

const CALL = 'explore()';
const DEFAULT_TIMEOUT_MS = { scenario: 60_000, program: 600_000 };

export interface ResolvedExploreOptions extends SearchLimits {
  readonly topology: ExploredTopology;
  /** Every run has the same address, so clients can live across runs. */
  readonly sharesClients: boolean;
  /**
   * The node addresses and the clock of the test file, which every run reuses. Null unless the file's nodes
   * come from this package's test setup and their addresses can be reused.
   */
  readonly redirection: ExploreRedirect | null;
  readonly accept: readonly AcceptedFinding[];
  readonly requireComplete: boolean | undefined;
  readonly seed: number;
  readonly isStrict: boolean;
  /** Infinite by default in virtual time, so that the verdict does not depend on the machine. */
  readonly timeoutMs: number;
  /** Whether a search that this limit has ended can pass. A default limit needs `requireComplete: false`. */
  readonly mayStopAt: Readonly<Record<'maxRuns' | 'timeout', boolean>>;
  readonly runTimeoutMs: number | null;
  readonly stallForMs: number | null;
  readonly outageForMs: number | null;
  readonly delayForMs: number | null;
  readonly replay: FaultSchedule | null;
  readonly virtualTime: boolean;
  readonly timers: FakeTimerStepper | null;
  readonly progress: boolean | undefined;
  readonly signal: AbortSignal | undefined;
  readonly reportFolder: string | null;
  readonly secrets: Secrets;
  start(seed: number, defaults?: ClusterOptions): Promise<Deployment>;
}

/** The schemas of the options of explore(). The command line derives its flags from them. */
export const exploreOptionSchemas = () => ({
  faults: optional(
    v.union([oneOf('all', 'latest'), nonEmpty(oneOf('all', 'latest', ...FAULT_NAMES))]),
    `The faults to try. Default: ${faultKindsInSet('default').join(', ')}.`,
  ),
  accept: optional(list(acceptedFindingSchema()), 'Findings that are listed but do not fail.'),
  requireComplete: optional(flag(), 'Fail unless every schedule was covered.'),
  depth: optional(integer(1, 10), 'The maximum number of faults in one run. Default 1.'),
  maxRuns: optional(integer(1), 'Stop searching after this many runs. Default: fail after 1000.'),
  timeout: optional(duration(), 'Stop searching after this much real time. Default: fail after 10m.'),
  runTimeout: optional(duration(), 'Real time after which a run counts as hung.'),
  seed: optional(integer(Number.MIN_SAFE_INTEGER), 'Chooses the sample and seeds the cluster. Default 1.'),
  replay: optional(text(), 'Run only the schedule of this finding.'),
  concurrency: optional(integer(1, 64), 'How many runs overlap. Default 1.'),
  stallFor: optional(duration(), 'The virtual time that a stall takes.'),
  outageFor: optional(duration(), 'How long an outage lasts. Default 2s.'),
  delayFor: optional(duration(), 'How long a late reply takes. Default 2s.'),
  progress: optional(flag(), 'Print progress even if stderr is not a terminal.'),
  standalone: optional(flag(), 'Use a server without cluster mode.'),
  sentinel: optional(flag(), 'Use a primary, by default with 2 replicas, and Sentinels that monitor it.'),
});

type Given = ExploreSettings &
  ClusterOptions &
  Pick<SentinelOptions, 'sentinels' | 'quorum' | 'sentinelConfig'> & {
    readonly standalone?: boolean;
    readonly sentinel?: boolean;
  };

/**
 * Validates the options and fills in their defaults.
 * @throws RedisTestClusterError INVALID_ARGUMENT, UNSUPPORTED; before anything is started.
 */
export function resolveExploreOptions(options: unknown, isProgram = false): ResolvedExploreOptions {
  const own = {
    ...exploreOptionSchemas(),
    virtualTime: optional(flag()),
    timers: optional(
      customSchema('timers', 'fake timers, such as vi or jest', (value) => value === Object(value)),
    ),
    signal: optional(
      withMetadata(
        v.custom((value) => 'throwIfAborted' in Object(value)),
        { expects: 'an AbortSignal' },
      ),
    ),
  } satisfies Record<keyof ExploreSettings, unknown>;
  const { bus: _bus, formed: _formed, ...shared } = startOptions();
  const ofSentinel = sentinelOptions();
  checkOptions(
    CALL,
    options,
    Object.keys({ ...own, ...shared, ...ofSentinel }),
    firstOptionAccepts(own, options),
  );
  checkLayoutSize(CALL, Object(options).layout);
  checkFields(CALL, { ...shared, ...ofSentinel, ...own }, options);
  const given = options as Given;
  const { seed = 1, concurrency = 1 } = given;
  const topology = topologyOf(given, Object.keys(ofSentinel));
  const without = (names: object): ClusterOptions =>
    Object.fromEntries(
      Object.entries(given).filter(([name, value]) => !(name in names) && value !== undefined),
    );
  const forNodes = without({ ...own, ...ofSentinel });
  const forStart = topology.facts.hasSentinels ? without(own) : forNodes;
  const { fixedShape } = topology;
  const { engine, shards, config, report } = resolveClusterOptions(
    { ...forNodes, ...(fixedShape && { ...fixedShape, replicas: given.replicas ?? fixedShape.replicas }) },
    () => seed,
    CALL,
  );
  if (engine !== null)
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      `${CALL} needs built-in nodes, because it starts a cluster for each run and controls its time. Pass engine: 'built-in', which also overrides REDIS_TEST_CLUSTER_ENGINE.`,
    );

  const timers = given.timers ?? (timerImplementationId() as { readonly clock?: object }).clock;
  if (given.virtualTime === true && timers !== undefined)
    throwInvalidArgument(CALL, 'virtualTime runs the real timers in virtual time. Turn the fake timers off.');
  if (concurrency > 1 && (timers !== undefined || given.port !== undefined))
    throwInvalidArgument(
      CALL,
      `overlapping runs cannot share ${timers === undefined ? 'a port' : 'fake timers'}. Leave out concurrency.`,
    );
  const replay = given.replay === undefined ? null : parseReplayString(given.replay);
  // A replay string that does not say that the order varied was recorded in insertion order, unless the user asks for `strict`.
  const isStrict = replay?.isStrict || resolveStrict(given.strict, replay === null);
  const faults = replay?.faults.map(({ kind }) => kind) ?? given.faults;
  if (
    !topology.facts.hasSentinels &&
    replay?.faults.some((one) => failoverStageOf(one) ?? one.stage === 'sentinels')
  )
    throwInvalidArgument(CALL, 'this replay string is from a Sentinel group. Pass sentinel: true.');
  // A master without slots has no vote, and no command reaches it.
  const owners = shards.filter(({ slots }) => slots?.length !== 0);
  const masters = owners.length === shards.length ? 'masters' : 'masters that have slots';
  const kinds = selectedFaultKinds(faults, {
    replicas: owners.some(({ replicas }) => replicas > 0) ? null : 'replicas: 1 or more',
    shards: owners.length > 1 ? null : `a cluster with at least 2 ${masters}`,
    elections: topology.holdsElections(owners.length) ? null : `a cluster with at least 3 ${masters}`,
    'spare Sentinel': topology.missingForSpareSentinel(given),
    'virtual time': given.virtualTime === true ? null : 'virtualTime: true',
    'own timers': isProgram
      ? 'a scenario in this process'
      : timers === undefined
        ? null
        : 'the fake timers to be off',
  });
  return {
    topology,
    sharesClients: given.port !== undefined,
    redirection: null,
    accept: given.accept ?? [],
    requireComplete: given.requireComplete,
    seed: replay?.seed ?? seed,
    isStrict,
    kinds,
    depth: given.depth ?? 1,
    maxRuns: given.maxRuns ?? 1000,
    concurrency,
    timeoutMs: positiveMs('timeout', given.timeout) ?? defaultTimeoutMs(given, isProgram),
    mayStopAt: {
      maxRuns: given.maxRuns !== undefined || given.requireComplete === false,
      timeout: given.timeout !== undefined || given.requireComplete === false,
    },
    runTimeoutMs: positiveMs('runTimeout', given.runTimeout),
    stallForMs: positiveMs('stallFor', given.stallFor),
    outageForMs: positiveMs('outageFor', given.outageFor),
    delayForMs: positiveMs('delayFor', given.delayFor),
    replay,
    virtualTime: given.virtualTime === true,
    timers: timers === undefined ? null : new FakeTimerStepper(timers),
    progress: given.progress,
    signal: given.signal,
    reportFolder: report,
    secrets: new Secrets(config, given.sentinelConfig ?? {}),
    start: (runSeed, defaults = {}) => {
      const complete: ClusterOptions = {
        ...(timers !== undefined && {
          clock: 'manual',
          startTime: Math.max(EARLIEST_START_MS, currentNowMs()),
        }),
        ...defaults,
        ...forStart,
        seed: runSeed,
        strict: isStrict,
        // With the default sync delay, every crash would age all TTLs by five more seconds.
        config: { 'repl-diskless-sync-delay': 0, ...given.config },
      };
      return topology.start(complete);
    },
  };
}

function defaultTimeoutMs({ virtualTime }: Given, isProgram: boolean): number {
  return virtualTime === true
    ? Number.POSITIVE_INFINITY
    : DEFAULT_TIMEOUT_MS[isProgram ? 'program' : 'scenario'];
}

function topologyOf(given: Given, sentinelOptionNames: readonly string[]): ExploredTopology {
  if (given.layout != null && (given.sentinel === true || given.standalone === true))
    throwInvalidArgument(CALL, 'layout needs a cluster. Leave out standalone and sentinel.');
  if (given.sentinel === true)
    return given.standalone === true
      ? throwInvalidArgument(CALL, 'sentinel cannot be combined with standalone.')
      : EXPLORED_SENTINEL;
  const stray = sentinelOptionNames.find((name) => given[name as keyof Given] !== undefined);
  if (stray !== undefined) throwInvalidArgument(CALL, `${stray} needs sentinel: true.`);
  return given.standalone === true ? EXPLORED_STANDALONE : EXPLORED_CLUSTER;
}

function positiveMs(name: string, value: Duration | undefined): number | null {
  if (value === undefined) return null;
  return toMilliseconds(value, name) || throwInvalidArgument(CALL, `${name} must be greater than 0.`);
}
