/** What is fixed about each kind of fault: which sets have it, what it needs, and where it can hit. */
import { throwInvalidArgument } from '../base/arguments.js';
import { EXPLORE_FAULT_KINDS, type ExploreFaultKind } from './schedule.js';

/** The sets of faults. Each set includes those before it. */
const SETS = ['default', 'all', 'by name'] as const;

/** What a deployment or a scenario must have for a fault to be possible. */
export type FaultRequirement =
  | 'replicas'
  | 'shards'
  | 'elections'
  | 'spare Sentinel'
  | 'virtual time'
  | 'own timers';

interface FaultFacts {
  /** The smallest preset of the option `faults` that includes this fault, or `by name` if none does. */
  readonly set: (typeof SETS)[number];
  readonly needs?: readonly FaultRequirement[];
  /**
   * When the fault acts. `before`: before the command runs, so for a transaction it is tried at MULTI.
   * `command`: on the command itself. `reply`: on what the node sends.
   */
  readonly when: 'before' | 'command' | 'reply';
  /**
   * The fault needs a new request, so it skips commands that block or subscribe since before withFaults().
   */
  readonly needsRequest?: true;
  /** The fault also applies to what clients send to a Sentinel. */
  readonly atSentinel?: true;
  /**
   * The fault replaces or restarts the primary. It is not tried on an old primary, because it would first
   * complete the running failover, which closes that connection.
   */
  readonly changesPrimary?: true;
  /** The fault makes all nodes, or the client's node, unreachable for about `outageFor`. */
  readonly isOutage?: true;
  /** The command that the fault hits still reaches the node, so it can overtake a delayed command. */
  readonly mayOvertake?: true;
  /**
   * Whether the fault needs concurrent clients to run one after the other, so that only the fault reorders
   * their commands.
   */
  readonly needsSerial?: true;
}

export const FAULTS: Readonly<Record<ExploreFaultKind, FaultFacts>> = {
  reorder: { set: 'default', needsSerial: true, when: 'before', needsRequest: true, mayOvertake: true },
  'slow-task': { set: 'all', needs: ['virtual time'], when: 'command', mayOvertake: true },
  'lost-request': { set: 'default', when: 'command', atSentinel: true },
  'lost-reply': { set: 'default', when: 'reply', atSentinel: true, mayOvertake: true },
  'script-flush': { set: 'default', when: 'before', needsRequest: true, mayOvertake: true },
  'stale-read': {
    set: 'default',
    needs: ['replicas'],
    when: 'command',
    needsRequest: true,
    mayOvertake: true,
  },
  failover: { set: 'default', needs: ['replicas'], when: 'before', changesPrimary: true },
  migration: { set: 'default', needs: ['shards'], when: 'before' },
  crash: { set: 'default', when: 'command', changesPrimary: true, mayOvertake: true },
  'lost-write': {
    set: 'all',
    needs: ['replicas'],
    when: 'command',
    needsRequest: true,
    changesPrimary: true,
    mayOvertake: true,
  },
  'key-expiry': { set: 'all', when: 'command', needsRequest: true, mayOvertake: true },
  stall: { set: 'all', needsSerial: true, when: 'before', needsRequest: true, mayOvertake: true },
  'cluster-down': { set: 'all', needs: ['shards'], when: 'before' },
  'cut-reply': { set: 'all', when: 'reply', atSentinel: true, mayOvertake: true },
  'late-reply': { set: 'all', when: 'reply', atSentinel: true, mayOvertake: true },
  outage: { set: 'all', when: 'before', atSentinel: true, isOutage: true },
  'node-down': {
    set: 'all',
    needs: ['elections', 'replicas'],
    when: 'before',
    changesPrimary: true,
    isOutage: true,
  },
  'silent-connection': { set: 'all', when: 'before', atSentinel: true },
  'sentinel-down': { set: 'default', needs: ['spare Sentinel'], when: 'before', atSentinel: true },
  'node-frozen': {
    set: 'all',
    needs: ['elections', 'replicas'],
    when: 'before',
    changesPrimary: true,
    isOutage: true,
  },
  'false-recovery': { set: 'all', when: 'before', atSentinel: true, isOutage: true },
  'rolling-restart': {
    set: 'all',
    when: 'before',
    atSentinel: true,
    changesPrimary: true,
    isOutage: true,
  },
  'app-crash': { set: 'by name', needs: ['own timers'], when: 'before', needsRequest: true },
  'out-of-memory': { set: 'by name', when: 'before', needsRequest: true, mayOvertake: true },
  'empty-restart': { set: 'by name', when: 'before', changesPrimary: true },
};

/** The fault names that options accept. `migrate` is the name that simulate() has for `migration`. */
export const FAULT_NAMES = [...EXPLORE_FAULT_KINDS, 'migrate'] as const;
type FaultName = (typeof FAULT_NAMES)[number];
type SetName = 'all' | 'latest';

export function faultKindOf(name: FaultName): ExploreFaultKind {
  return name === 'migrate' ? 'migration' : name;
}

export function needsSerialRun(kind: ExploreFaultKind): boolean {
  return FAULTS[kind].needsSerial === true;
}

export function faultKindsInSet(set: (typeof SETS)[number]): ExploreFaultKind[] {
  return EXPLORE_FAULT_KINDS.filter((kind) => SETS.indexOf(FAULTS[kind].set) <= SETS.indexOf(set));
}

/**
 * The fault kinds that the option `faults` selects. An impossible fault is an error if the user named it, and
 * is left out if it comes from a set.
 * @param missing for each requirement, what the user would have to pass; null if it is met.
 */
export function selectedFaultKinds(
  faults: readonly (FaultName | SetName)[] | SetName | undefined,
  missing: Readonly<Record<FaultRequirement, string | null>>,
): ExploreFaultKind[] {
  const names = [faults ?? []].flat();
  const named = names.flatMap((name) => (name === 'all' || name === 'latest' ? [] : faultKindOf(name)));
  const hasSet = faults === undefined || named.length < names.length;
  const inSet = hasSet ? faultKindsInSet(faults === undefined ? 'default' : 'all') : [];
  return EXPLORE_FAULT_KINDS.filter((kind) => {
    if (!inSet.includes(kind) && !named.includes(kind)) return false;
    const lack = FAULTS[kind].needs?.map((need) => missing[need]).find(Boolean);
    if (lack && !inSet.includes(kind))
      throwInvalidArgument('explore()', `the fault '${kind}' needs ${lack}.`);
    return !lack;
  });
}
