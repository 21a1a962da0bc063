/** The options and results of explore(). */

import type { FakeTimers } from '../api/types/time.js';
import type { Duration } from '../base/duration.js';
import type { ClusterOptions } from '../kit/start/cluster-options.js';
import type { SentinelOptions } from '../kit/start/launch-sentinel.js';
import type { ServerOptions } from '../kit/start/start-server.js';
import type { Cluster } from '../kit/topologies/cluster/cluster.js';
import type { SentinelGroup } from '../kit/topologies/sentinel/sentinel-group.js';
import type { Server } from '../kit/topologies/standalone/server.js';
import type { ExploreFaultKind } from './schedule.js';

/** What `explore()` tries, and for how long. */
export interface ExploreSettings {
  /**
   * The faults to try, as a list or a set. A set leaves out those that are not possible, such as a `failover` without replicas.
   *
   * - Default: `lost-request`, `lost-reply`, `crash`, `failover`, `migration`, `stale-read`, `script-flush`, `reorder` and
   *   `sentinel-down`. Idempotent code with retries survives them.
   * - `'all'` adds `lost-write`, `stall`, `cluster-down`, `cut-reply`, `late-reply`, `outage`, `node-down`, `silent-connection`,
   *   `node-frozen`, `false-recovery`, `rolling-restart`, `key-expiry` and, with `virtualTime`, `slow-task`. `'latest'` is the
   *   same set.
   *
   * `app-crash`, `out-of-memory` and `empty-restart` are in no set: add them as in `['all', 'out-of-memory']`.
   * `migrate`, as in `simulate()`, means `migration`.
   */
  readonly faults?: readonly (ExploreFaultKind | 'migrate' | 'all' | 'latest')[] | 'all' | 'latest';
  /** Known findings, as in a library that you cannot change. They are listed in the result and do not fail the exploration. */
  readonly accept?: readonly AcceptedFinding[];
  /**
   * True: the exploration fails unless every schedule was covered. False: it passes with any coverage. Default: it fails if
   * the default of `maxRuns` or `timeout` has ended the search, or if no fault was tried, except in a replay.
   */
  readonly requireComplete?: boolean;
  /**
   * Runs the scenario as in `inVirtualTime()`, so that backoff, timeouts and leases take no real time. Default false.
   */
  readonly virtualTime?: boolean;
  /** The maximum number of faults in one run, from 1 to 10. Later faults also hit retries. Default 1. */
  readonly depth?: number;
  /**
   * The search stops after this many runs. The reruns that diagnose, simplify and confirm a failure do not
   * count. Default: 1000, after which the exploration fails as `incomplete`.
   */
  readonly maxRuns?: number;
  /**
   * The search tries no further faults after this much real time. The runs that confirm and explain a finding can go on
   * beyond it. Default: none with `virtualTime`; otherwise `'60s'`, after which the exploration fails as `incomplete`.
   */
  readonly timeout?: Duration;
  /**
   * Real time after which a run counts as hung. Default: 10 seconds for the first run and for a replay. Later runs get five
   * times as long as a run without faults (times `concurrency`), at least 5 seconds, and twice that to confirm a hang.
   * With `virtualTime` it is virtual: one hour at first, then at least 5 minutes. A run also ends after a real minute.
   */
  readonly runTimeout?: Duration;
  /** Chooses which schedules run when not all of them fit the limits, and seeds the cluster. Default 1. */
  readonly seed?: number;
  /**
   * The `replay` string of a finding. The scenario runs once, with just that schedule.
   *
   * If two clients send the same command at once, it can take up to 12 runs to hit the right one. A replay
   * does not test suspected causes in reruns, so the cause that it reports is only a guess.
   */
  readonly replay?: string | undefined;
  /** How many runs overlap, each on its own cluster, up to 64. Raise it only if runs share no state. Default 1. */
  readonly concurrency?: number;
  /** The virtual time that a `stall` takes. Default: one minute, or until every TTL of up to 10 minutes has expired. */
  readonly stallFor?: Duration;
  /** How long an `outage`, a `false-recovery` or a `rolling-restart` lasts. Default `'2s'`, or `'20s'` with `virtualTime` or fake timers. */
  readonly outageFor?: Duration;
  /** How long a `late-reply` takes. Set it above the client's timeout. Default `'2s'`, or `'12s'` with `virtualTime` or fake timers. */
  readonly delayFor?: Duration;
  /**
   * Fake timers to advance whenever the scenario is waiting, so that backoff takes no real time. Those of vitest, Jest and
   * sinon are detected automatically if they are installed before the call.
   */
  readonly timers?: FakeTimers;
  /**
   * Whether to print progress to stderr. Default: if stderr is a terminal and the exploration takes more than a second. The
   * coverage of an incomplete search is always printed.
   */
  readonly progress?: boolean;
  /** Stops the exploration, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** The settings of `explore()`, and the options of the cluster that each run gets. */
export interface ExploreOptions
  extends ExploreSettings,
    Omit<ClusterOptions, 'seed' | 'bus' | 'formed' | 'ownAddresses'> {
  /** Pass true for a standalone server: see ExploreServerOptions. */
  readonly standalone?: false;
  /** Pass true for a Sentinel group: see ExploreSentinelOptions. */
  readonly sentinel?: false;
}

/** The settings of `explore()`, and the options of the standalone server that each run gets. */
export interface ExploreServerOptions extends ExploreSettings, Omit<ServerOptions, 'seed' | 'ownAddresses'> {
  /** Each run gets a `server`, as from `startServer()`. */
  readonly standalone: true;
}

/** The settings of `explore()`, and the options of the Sentinel group that each run gets. */
export interface ExploreSentinelOptions
  extends ExploreSettings,
    Omit<SentinelOptions, 'seed' | 'ownAddresses'> {
  /** Each run gets a `group`, as from `startSentinel()`. */
  readonly sentinel: true;
}

/** What every scenario receives. */
export interface ScenarioTools {
  /** Runs `action` and returns its result. Faults happen only in here. When it settles, the nodes have the date of the application, and have healed, except after `node-down`, `node-frozen` and `sentinel-down`. */
  readonly withFaults: <T>(action: () => T) => Promise<Awaited<T>>;
  /** Registers cleanup for the end of the run, also if it fails or hangs. The last one registered runs first. If one does not end, the summary names it and its timers are dropped. */
  readonly defer: (cleanup: () => unknown) => void;
}

/** What a scenario on a cluster receives. */
export interface ExploreContext extends ScenarioTools {
  /** A new cluster for this run. */
  readonly cluster: Cluster;
}

/** What a scenario on a standalone server receives. */
export interface ExploreServerContext extends ScenarioTools {
  /** A new server for this run. */
  readonly server: Server;
}

/** What a scenario on a Sentinel group receives. */
export interface ExploreSentinelContext extends ScenarioTools {
  /** A new primary with its replicas and Sentinels for this run. */
  readonly group: SentinelGroup;
}

/** How many fault schedules were tried. `schedules` is the sum of `covered`, `notTriggered` and `notRun`. */
export interface ExploreCoverage {
  /**
   * The number of distinct fault schedules found. Those with several faults are found only by running the
   * shorter ones.
   */
  readonly schedules: number;
  /** Schedules that ran, and in which every fault triggered. */
  readonly covered: number;
  /** Schedules that ran, but in which a fault did not trigger, usually because its command was not sent. */
  readonly notTriggered: number;
  /** Schedules left out because of `maxRuns` or `timeout`, after 50 findings, or because more than 64 commands of a connection could overtake one. */
  readonly notRun: number;
  /** Further schedules that were skipped as duplicates: the lost request of a read, polling from one place in the code after its third equal round, an impossible order. */
  readonly equivalent: number;
  /** For each selected fault, the covered schedules that contain it. */
  readonly byFault: Readonly<Partial<Record<ExploreFaultKind, number>>>;
  /**
   * Whether the search was complete: there was at least one schedule, all were covered, no possible order was
   * left out, and no client hid commands with CLIENT REPLY.
   */
  readonly complete: boolean;
}

/** What an exploration did. */
export interface ExploreResult {
  /**
   * How often the scenario ran, including the runs without faults and the reruns that test suspected causes.
   */
  readonly runs: number;
  /** The number of commands inside `withFaults()` that faults can target. */
  readonly commands: number;
  /** How many fault schedules were tried. */
  readonly coverage: ExploreCoverage;
  /** Failures that did not repeat with the same schedule. They do not make `explore()` reject. */
  readonly unconfirmed: readonly Finding[];
  /** Failures that match the option `accept`. They are neither shrunk nor confirmed. */
  readonly accepted: readonly Finding[];
  /** The seed that chose the schedules and seeded the clusters. */
  readonly seed: number;
  /** The coverage in a few sentences. */
  readonly summary: string;
}

/** One fault of a finding. */
export interface FindingFault {
  /** The kind of fault. */
  readonly kind: ExploreFaultKind;
  /**
   * The name of the command that the fault hit, in capitals: `INCR`. For a `slow-task` at a timer it is
   * `TIMER`.
   */
  readonly command: string;
  /** The keys of the command that the fault hit. */
  readonly keys: readonly string[];
}

export const FINDING_CAUSES = [
  'ran-twice',
  'retry-saw-own-write',
  'lost-result',
  'lost-watch',
  'lost-message',
  'lost-write',
  'missing-script',
  'race',
  'stale-read',
  'stalled',
  'error-reply',
  'connection-error',
  'hang',
  'unhandled-error',
  'unknown',
  'partial-reply',
  'timeout',
  'outage',
  'no-reconnect',
  'silent-connection',
  'slow-recovery',
  'partial-update',
  'lost-data',
  'lost-select',
] as const;

/**
 * The kind of problem behind a finding. It is `'unknown'` if the commands and replies show no cause, or if
 * reruns have ruled out every suspected cause.
 */
export type FindingCause = (typeof FINDING_CAUSES)[number];

/** Matches the findings that have all given fields. `command`, `script` and `key` refer to the command in the title. */
export interface FindingPattern {
  /** The kind of problem. */
  readonly cause?: FindingCause;
  /** One of the faults of the run. */
  readonly fault?: ExploreFaultKind | 'migrate';
  /** The faults that may expose the finding. In a run with several faults, the last one counts. */
  readonly faults?: readonly (ExploreFaultKind | 'migrate')[];
  /**
   * The command's name, in upper or lower case. EVAL and EVALSHA match each other, and a transaction is EXEC.
   */
  readonly command?: string;
  /** The SHA1 of the script, or its beginning. */
  readonly script?: string;
  /** One of the keys or channels, as a pattern of KEYS: `'session:*'`. */
  readonly key?: string;
  /** Every key of the command or transaction must match one of these patterns. */
  readonly keys?: readonly string[];
  /** A part of the error message. */
  readonly error?: string;
  /**
   * The id of the failure, from the finding's `accept`. It keeps the entry from matching another assertion or another error, and
   * changes when you edit the line of the assertion. Numbers in the message, the position in the file, the terminal and the
   * release of Node.js do not count.
   */
  readonly failure?: string;
}

/**
 * A known finding: a whole cause, or a pattern.
 *
 * In a pattern, `key` has to match one key of the command, and `keys` have to cover all of them. Of a run with several
 * faults, only the last is compared with `faults`.
 */
export type AcceptedFinding = FindingCause | FindingPattern;

/**
 * Matches the findings of `redis-test-cluster run --explore` that have all given fields. `key` and `keys`
 * must match every write that the finding's line of code sends.
 */
export interface RunFindingPattern
  extends Pick<FindingPattern, 'cause' | 'command' | 'script' | 'key' | 'keys'> {
  /**
   * The file that the finding prints after `Sent at`, relative to the working directory and with `/`, as a
   * pattern of KEYS: `'node_modules/bullmq/*'`.
   */
  readonly file?: string;
  /** Names one line of the file by its text, as the `Accept` entry of a finding prints it. It stays the same when lines move. */
  readonly place?: string;
}

/** One way to break one assertion of the scenario, with the smallest schedule that does it. */
export interface Finding {
  /** The kind of problem. */
  readonly cause: FindingCause;
  /** The problem in one sentence. */
  readonly title: string;
  /** The faults that cause the failure. Without any one of them the scenario passes. */
  readonly faults: readonly FindingFault[];
  /** What the scenario threw, unchanged. For a hang, a RedisTestClusterError with the code TIMEOUT. */
  readonly error: unknown;
  /** `file:line` of the call that sent the command in the title. Null if it is unknown, as in a replay. */
  readonly source: string | null;
  /** The relevant commands, replies and faults, one per line. */
  readonly story: readonly string[];
  /**
   * A sentence about the rerun that confirmed the cause: "The scenario passes if ...". Null if the cause was
   * inferred from the commands and replies alone.
   */
  readonly proof: string | null;
  /** The usual fix for this cause. Empty if the run does not show what would help. */
  readonly remedy: string;
  /** The finding's schedule as a string. Pass it as the option `replay` to run just this schedule. */
  readonly replay: string;
  /** The entries for the option `accept` that match this finding. */
  readonly accept: readonly FindingPattern[];
  /** How many schedules failed for this cause, including this one. */
  readonly schedules: number;
}
