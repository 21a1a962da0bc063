/**
 * Draws a fault story: one fault makes a replica lag, another affects the primary, and then the primary crashes, is
 * replaced or comes back. Every wait is either much shorter or much longer than the timeouts that it could race with.
 */
import { Random } from '../../../../src/server/time/random.js';

export const TOPOLOGIES = ['standalone', 'cluster', 'sentinel'] as const;
export type Topology = (typeof TOPOLOGIES)[number];

/** The node timeout of a cluster, and down-after-milliseconds. */
export const DETECTION_MS = 6000;
const SHORT_LAG_MS = 2000;
const LONG_LAG_MS = 40_000;
/** A restarted cluster master refuses writes for two seconds, and clients need a moment to reconnect. */
const CALM_MS = 4000;
/** By then an old master that is cut off has noticed it, and node-redis has refreshed its slots. */
const CLUSTER_CALM_MS = 9000;

/** The nodes of the one shard that a story is about, by their first roles. Faults on a replica hit `replica`, never `spare`. */
export type Member = 'primary' | 'replica' | 'spare';

export type Fault =
  | { readonly kind: 'lag'; readonly ms: number }
  | { readonly kind: 'pauseReplication' }
  | { readonly kind: 'pause' | 'blackhole' | 'isolate'; readonly node: Member }
  /** The partition is between the primary and `replica`, or around the primary and one Sentinel. */
  | { readonly kind: 'partition'; readonly with: 'replica' | 'sentinel' };

export type FailoverMode = 'graceful' | 'force' | 'takeover';

export type Step =
  /** Each client writes a key with this name. */
  | { readonly kind: 'write'; readonly name: string }
  | { readonly kind: 'begin' | 'end'; readonly fault: Fault }
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: 'failover'; readonly mode: FailoverMode }
  /** `replaced` waits for an automatic failover, and `settled` until there is one primary that all follow. */
  | { readonly kind: 'kill' | 'restart' | 'replaced' | 'settled' };

export interface Plan {
  readonly topology: Topology;
  readonly replicas: 1 | 2;
  readonly steps: readonly Step[];
  /**
   * Whether an undisturbed primary is replaced by force. It learns of that within moments, in which a write may or
   * may not arrive.
   */
  readonly racesWithStream: boolean;
  /** A blackhole holds writes of the primary when it dies, and ends before the replica is promoted. */
  readonly healsAfterCrash: boolean;
}

type Event = 'recovery' | 'crash' | 'restart' | 'replacement' | 'failover';

export function drawPlan(topology: Topology, seed: number): Plan {
  const random = new Random(seed * TOPOLOGIES.length + TOPOLOGIES.indexOf(topology));
  const pick = <T>(...choices: readonly T[]): T => choices[random.below(choices.length)] as T;
  const event = pick<Event>(
    'recovery',
    'crash',
    'crash',
    'crash',
    'restart',
    'replacement',
    'replacement',
    'failover',
    'failover',
  );
  const behind = pick<Fault | null>(
    null,
    null,
    { kind: 'lag', ms: SHORT_LAG_MS },
    { kind: 'lag', ms: LONG_LAG_MS },
    { kind: 'pauseReplication' },
    { kind: 'partition', with: 'replica' },
    { kind: 'pause', node: 'replica' },
    { kind: 'blackhole', node: 'replica' },
  );
  const isShortLag = behind?.kind === 'lag' && behind.ms === SHORT_LAG_MS;
  const cuts: Fault[] = [
    { kind: 'isolate', node: 'primary' },
    { kind: 'blackhole', node: 'primary' },
    ...(topology === 'sentinel' ? [{ kind: 'partition', with: 'sentinel' } as const] : []),
  ];
  const freeze: Fault = { kind: 'pause', node: 'primary' };
  const hit = {
    recovery: () => pick(...cuts, freeze),
    replacement: () => pick(...cuts, freeze),
    // The time that a write waits for a frozen primary would use up half of a short lag.
    crash: () => (isShortLag ? null : pick(null, null, ...cuts, freeze)),
    failover: () => pick(null, null, ...cuts),
    restart: () => null,
  }[event]();
  // Of two replicas with the same data, either may win. The same holds for SENTINEL FAILOVER, which uses offsets that
  // are 10 s old.
  const isTie = behind === null || isShortLag || (topology === 'sentinel' && event === 'failover');
  const replicas = !isTie && random.below(topology === 'cluster' ? 6 : 3) === 0 ? 2 : 1;
  const isGentle = hit === null && (behind === null || isShortLag);
  const mode = pick<FailoverMode>(
    'force',
    ...(topology === 'cluster' ? (['takeover'] as const) : []),
    ...(isGentle && topology !== 'sentinel' ? (['graceful', 'graceful'] as const) : []),
  );
  const catchesUp = isShortLag && random.below(3) === 0;
  const steps = stepsOf({ topology, replicas, event, behind, hit, mode, catchesUp });
  const isHeirBehind = behind !== null && replicas === 1 && !('node' in behind);
  const isForced = event === 'failover' && mode !== 'graceful' && topology !== 'sentinel';
  const racesWithStream = isForced && hit === null && !isHeirBehind;
  const healsAfterCrash = event === 'crash' && behind?.kind === 'blackhole' && replicas === 1;
  return { topology, replicas, steps, racesWithStream, healsAfterCrash };
}

interface Choices extends Pick<Plan, 'topology' | 'replicas'> {
  readonly event: Event;
  readonly behind: Fault | null;
  readonly hit: Fault | null;
  readonly mode: FailoverMode;
  /** The replica gets the first lagging write before anything else happens. */
  readonly catchesUp: boolean;
}

function stepsOf({ topology, replicas, event, behind, hit, mode, catchesUp }: Choices): Step[] {
  const steps: Step[] = [{ kind: 'write', name: 'healthy' }, { kind: 'settled' }];
  const active = new Set<Fault>();
  const begin = (fault: Fault, name: string): void => {
    active.add(fault);
    steps.push({ kind: 'begin', fault }, { kind: 'write', name });
  };
  const end = (fault: Fault): void => {
    if (active.delete(fault)) steps.push({ kind: 'end', fault });
  };
  if (behind !== null) begin(behind, 'behind');
  if (catchesUp) steps.push({ kind: 'wait', ms: 2 * SHORT_LAG_MS });
  if (hit !== null) begin(hit, 'hit');
  if (event === 'crash' || event === 'restart') steps.push({ kind: 'kill' });
  if (event === 'crash' && hit?.kind === 'pause') active.delete(hit);
  if (event === 'restart') steps.push({ kind: 'restart' });
  else if (event !== 'recovery') {
    // The only replica has to be reachable to be promoted.
    if (behind !== null && 'node' in behind && replicas === 1) {
      end(behind);
      steps.push({ kind: 'wait', ms: SHORT_LAG_MS });
    }
    if (event === 'crash' && topology !== 'sentinel') steps.push({ kind: 'write', name: 'dead' });
    if (event === 'failover') steps.push({ kind: 'failover', mode });
    else steps.push(topology === 'standalone' ? { kind: 'failover', mode: 'force' } : { kind: 'replaced' });
    const ms = topology === 'cluster' ? CLUSTER_CALM_MS : CALM_MS;
    steps.push({ kind: 'wait', ms }, { kind: 'write', name: 'replaced' });
  }
  for (const fault of [...active]) end(fault);
  if (event === 'crash') steps.push({ kind: 'restart' });
  steps.push({ kind: 'settled' }, { kind: 'wait', ms: CALM_MS }, { kind: 'write', name: 'settled' });
  return steps;
}

export function faultsOf({ steps }: Plan): Fault[] {
  return steps.flatMap((step) => (step.kind === 'begin' ? step.fault : []));
}

export function titleOf(step: Step): string {
  if ('fault' in step) return `${step.kind} ${Object.values(step.fault).join(' ')}`;
  return Object.values(step).join(' ');
}
