/**
 * The fast path of reset(): a node that has only served data is emptied, and its counters are restored. The checks are an allow
 * list, and a node that fails them is replaced. So forgetting a new command group costs time, not correctness.
 */
import type { CommandStats } from '../../commands/context.js';
import { LatencyHistogram } from '../../structures/latency-histogram.js';
import type { Node } from '../node.js';
import { NodeRates } from '../statistics/rates.js';
import { resetSessionUsage } from './client-handover.js';

/** A node can be rewound after commands of these groups, with the exceptions in isDataCommand(). */
const DATA_GROUPS = new Set(
  'generic string list set sorted-set hash stream geo bitmap hyperloglog transactions pubsub connection'.split(
    ' ',
  ),
);
/** Other harmless commands that replicas and client libraries send. */
const ROUTINE_COMMANDS = new Set(
  'psync replconf info time dbsize flushall flushdb command asking readonly readwrite cluster|slots cluster|shards cluster|nodes cluster|info'.split(
    ' ',
  ),
);

type Part = {
  [Name in keyof Node]: Node[Name] extends (...args: never[]) => unknown ? never : Name;
}[keyof Node];

/** The parts of a node where data and routine commands leave no state, except that of connected clients. */
type Unaffected =
  | (
      | 'version'
      | 'runId'
      | 'config'
      | 'configFile'
      | 'commands'
      | 'context'
      | 'saysValkey'
      | 'advertisedAddresses'
    )
  | (
      | 'storage'
      | 'processId'
      | 'clock'
      | 'random'
      | 'hashSeed'
      | 'hasOwnScanOrder'
      | 'shutdown'
      | 'slotMigrations'
      | 'migrationLinks'
      | 'pause'
    )
  | ('hotKeys' | 'scripting' | 'functions' | 'debugSwitches' | 'propagation' | 'executor' | 'pendingPushes')
  | (
      | 'loading'
      | 'asyncLoading'
      | 'replaying'
      | 'halted'
      | 'interceptor'
      | 'refusalOf'
      | 'onKeyAdded'
      | 'isReplica'
      | 'isStarting'
      | 'isInScript'
    )
  | (
      | 'sessions'
      | 'masterClient'
      | 'pubSub'
      | 'keyspaceEvents'
      | 'monitors'
      | 'waiting'
      | 'unread'
      | 'limits'
    );
/** The parts of a node that rewind() or the following restartTiming() resets. */
type Rewound =
  | 'cron'
  | 'keyspace'
  | 'tracking'
  | 'memory'
  | 'rates'
  | 'cluster'
  | 'clients'
  | 'nextSessionId';

/**
 * Every other part of a node must pass a check. A new part of Node does not compile until it is here or in one of the two lists
 * above.
 */
const IS_CLEAN: Readonly<Record<Exclude<Part, Unaffected | Rewound>, (node: Node) => boolean>> = {
  sentinel: ({ sentinel }) => sentinel === null,
  hasRestoredSettings: ({ hasRestoredSettings }) => !hasRestoredSettings,
  stats: (node) => [...node.stats.commands.keys()].every((name) => isDataCommand(node, name)),
  acl: ({ stats }) => Object.values(stats.aclDenied).every((count) => count === 0),
  modules: ({ modules }) => !modules.hasState,
  // A client blocked in XREAD with `$` must resolve that ID again, which only replacing the node does.
  blockedOnKeys: ({ blockedOnKeys }) =>
    blockedOnKeys.waiters.every(({ wait }) => wait.sentArgv === undefined),
  slowLog: ({ slowLog }) => slowLog.length === 0,
  commandLogs: ({ commandLogs }) => Object.values(commandLogs).every(({ length }) => length === 0),
  latency: ({ config }) => config.values['latency-monitor-threshold'] === 0,
  persistence: ({ config }) => !config.values.appendonly && config.values.save.length === 0,
  // The replication offset is not reset, since heartbeats advance it too.
  replication: ({ replication }) => !replication.isReplica || replication.isMasterLinkUp(),
};

export class ResetCheckpoint {
  readonly #node: Node;
  readonly #wasEmpty: boolean;
  readonly #nextSessionId: number;
  readonly #keyspaceCounters: object;
  readonly #statsCounters: object;
  readonly #commands: readonly (readonly [string, CommandStats])[];
  readonly #errors: readonly (readonly [string, number])[];

  constructor(node: Node) {
    this.#node = node;
    this.#wasEmpty = node.keyspace.totalKeys === 0;
    this.#nextSessionId = node.nextSessionId;
    this.#keyspaceCounters = numbersOf(node.keyspace);
    this.#statsCounters = numbersOf(node.stats);
    this.#commands = [...node.stats.commands].map(([name, counters]) => [name, { ...counters }]);
    this.#errors = [...node.stats.errors];
  }

  get canRewind(): boolean {
    return this.#wasEmpty && Object.values(IS_CLEAN).every((isClean) => isClean(this.#node));
  }

  /**
   * Empties the node and restores its counters. Call it inside Node.handle(). Nothing is replicated: replicas are rewound at the
   * same instant.
   */
  rewind(): void {
    const node = this.#node;
    const { keyspace, stats } = node;
    keyspace.flush(null);
    if (node.blockedOnKeys.hasReadyKeys) node.blockedOnKeys.serve();
    Object.assign(keyspace, this.#keyspaceCounters);
    Object.assign(stats, this.#statsCounters);
    stats.commands.clear();
    for (const [name, counters] of this.#commands) stats.commands.set(name, copyOf(counters));
    stats.errors.clear();
    for (const [code, count] of this.#errors) stats.errors.set(code, count);
    node.rates = new NodeRates();
    for (const session of node.sessions.values()) resetSessionUsage(node, session);
    node.replication.emptyBacklog();
    node.memory.reset();
    node.cluster?.state.slots.usage.reset();
    node.clients.restartIds(this.#nextSessionId);
  }
}

function isDataCommand({ commands }: Node, name: string): boolean {
  if (ROUTINE_COMMANDS.has(name)) return true;
  const command = commands.original.resolve(name.split('|'));
  if (command === undefined || command.flags.has('admin')) return false;
  // MIGRATE keeps its connection open, and the cluster bus counts what is published.
  return DATA_GROUPS.has(command.declaration.group) && !['migrate', 'publish', 'spublish'].includes(name);
}

function numbersOf(part: object): object {
  return Object.fromEntries(Object.entries(part).filter(([, value]) => typeof value === 'number'));
}

/** Copies a command's counters. Startup commands take no virtual time, so the histogram holds only zeros. */
function copyOf(counters: CommandStats): CommandStats {
  const histogram = counters.histogram && new LatencyHistogram();
  for (let call = 0; call < counters.calls; call++) histogram?.record(0);
  return { ...counters, histogram };
}
