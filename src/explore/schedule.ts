/** A schedule is plain data: which faults happen at which commands. A replay string is its serialized form. */
import { describeValue, throwInvalidArgument } from '../base/arguments.js';

/** All fault kinds, simplest first: a finding is reported with the first kind that causes it. */
export const EXPLORE_FAULT_KINDS = [
  'reorder',
  'slow-task',
  'lost-request',
  'lost-reply',
  'script-flush',
  'stale-read',
  'failover',
  'migration',
  'crash',
  'lost-write',
  'key-expiry',
  'stall',
  'cluster-down',
  'cut-reply',
  'late-reply',
  'outage',
  'node-down',
  'silent-connection',
  'sentinel-down',
  'node-frozen',
  'false-recovery',
  'rolling-restart',
  'app-crash',
  'out-of-memory',
  'empty-restart',
] as const;

/**
 * What `explore()` can do at a command. The option `faults` says which sets have which.
 *
 * - `lost-request`: the connection closes before the command runs.
 * - `lost-reply`: the command runs, and the connection closes before its reply.
 * - `script-flush`: the script cache is empty when EVALSHA arrives.
 * - `reorder`: commands of other connections on the same key run first.
 * - `stale-read`: a write reaches the replicas only after the next read from one of them.
 * - `failover`: a graceful failover happens just before the command. With Sentinel it is SENTINEL FAILOVER, after which the
 *   old primary still accepts writes.
 * - `migration`: the command's slot is migrating (ASK, TRYAGAIN) or has just moved (MOVED). If you select it by name or
 *   with `'all'`, the slot also moves to a master that has just joined.
 * - `crash`: the command runs and is replicated, the master dies before it replies, and a replica takes over.
 * - `lost-write`: the write is acknowledged but not replicated, the master dies, and a replica takes over. If you select it
 *   by name or with `'all'`, the master also dies later, after it has served further commands.
 * - `stall`: the command is delayed while virtual time passes and other connections continue.
 * - `cluster-down`: a network partition makes the node answer CLUSTERDOWN.
 * - `cut-reply`: the command runs, and the connection closes in the middle of its reply.
 * - `late-reply`: the command runs, and its reply arrives after `delayFor`.
 * - `outage`: all connections close before the command runs, and new ones are refused for `outageFor`.
 * - `node-down`: the node dies before the command runs and stays down, and the cluster elects a replica.
 * - `silent-connection`: the connection stays open, but carries nothing from this command on.
 * - `sentinel-down`: the Sentinel that the client uses dies and stays down, and the connection closes before the command runs.
 * - `node-frozen`: the node freezes with its sockets open, and a replica is elected.
 * - `false-recovery`: an outage in which new connections are accepted and then closed, as behind a proxy.
 * - `rolling-restart`: the nodes, or the Sentinels, go down one after the other until none is left, and return with their data.
 * - `key-expiry`: a key with a TTL of any length is gone when the command uses it, and so is every key with an earlier or equal
 *   deadline. If the scenario reads TIME, the date moves past that deadline. Otherwise no clock moves.
 * - `slow-task`: one timer, or the code that awaits one reply, runs late, so that others overtake it. It needs `virtualTime`.
 * - `app-crash`: from this command on nothing of the action reaches Redis, and `withFaults()` resolves with undefined. The
 *   crash also comes after a write, before the action gets its reply.
 * - `out-of-memory`: the write is refused with OOM.
 * - `empty-restart`: the node restarts without data, scripts or consumer groups before the command runs, or after its last one.
 */
export type ExploreFaultKind = (typeof EXPLORE_FAULT_KINDS)[number];

/** Identifies a command across runs: the `nth` with this signature inside withFaults(). */
export interface CommandId {
  /** The command's name, which only makes a replay string readable. The signature already covers it. */
  readonly name: string;
  readonly signature: string;
  readonly nth: number;
}

/**
 * How far a slot migration is when the command arrives, named after the error that the command gets. With
 * `-new`, the target master has just joined. With `unnamed`, all keys have moved except those in the
 * command's arguments.
 */
export type MigrationStage = 'moved' | 'ask' | 'tryagain' | 'moved-new' | 'ask-new' | 'unnamed';

/**
 * How far a SENTINEL FAILOVER is when the command arrives: a replica is promoted, the Sentinels have announced it, or the old
 * primary has become a replica.
 */
export const FAILOVER_STAGES = ['promoted', 'announced', 'demoted'] as const;
export type FailoverStage = (typeof FAILOVER_STAGES)[number];

/**
 * The stage of a `rolling-restart` that restarts the Sentinels. Without a stage it restarts the data nodes.
 */
export type RestartStage = 'sentinels';

/**
 * The variants of faults that delay replication.
 * - `later`: the master of a `lost-write` serves further commands before it dies.
 * - `unnamed`: a `stale-read` on a key that the write or the read uses without having it as an argument.
 */
export type LagStage = 'later' | 'unnamed';

/**
 * The stage of an `app-crash`, `empty-restart` or `silent-connection` that happens after its command has run.
 */
export type AfterCommandStage = 'after';

/**
 * The value of `wait.commands` that lets all commands overtake until the time is up. It also limits the wait
 * if other clients never stop sending.
 */
export const MAX_OVERTAKING_COMMANDS = 500;

export interface PlannedFault {
  readonly kind: ExploreFaultKind;
  readonly at: CommandId;
  readonly stage?: MigrationStage | FailoverStage | RestartStage | LagStage | AfterCommandStage;
  /** For `key-expiry`: which of the command's keys with a TTL, counted from 1. */
  readonly nthKey?: number;
  /** For `key-expiry`, in place of `nthKey`: this many keys with the earliest deadlines are gone before the command begins. */
  readonly earliest?: number;
  /**
   * Whether a `key-expiry` fault with `earliest` also advances the date past the deadlines of the expired
   * keys.
   */
  readonly movesDate?: true;
  /** For `lost-request` at a MULTI: which of the commands after it is lost instead, counted from 1. */
  readonly nthQueued?: number;
  /** For `stale-read`: only the node with this number falls behind. */
  readonly replica?: number;
  /** For `reorder` and `stall`: the command waits for this many conflicting commands, but at most `ms`. For `slow-task` any command counts. */
  readonly wait?: {
    readonly commands: number;
    readonly ms: number;
    /**
     * If set, the wait counts commands with this signature instead of commands on the same key, because the
     * keys that a script derives are unknown until it runs.
     */
    readonly signature?: string;
    /**
     * For `reorder`: this many conflicting commands are delayed too, so that a later client overtakes them
     * all.
     */
    readonly companions?: number;
    /**
     * For `reorder`: whether no other schedule waits for more commands. It guides the search, and is not part
     * of a replay.
     */
    readonly isLongest?: boolean;
  };
}

export interface FaultSchedule {
  readonly seed: number;
  readonly faults: readonly PlannedFault[];
  /** Concurrent clients run one after the other, so that only faults interleave them. */
  readonly isSerial: boolean;
  /** Whether the `--exec` program sends marker commands that say where faults may happen. */
  readonly hasMarkers: boolean;
  /** The option `strict`, which decides the order of KEYS and the pages of scans, and so the keys of later commands. */
  readonly isStrict: boolean;
  /** Which command goes first, each time that several arrive together. */
  readonly order: readonly string[];
  /**
   * The command signatures of the first run, used to recognize random keys later. Null during the first run.
   */
  readonly known: readonly string[] | null;
}

export function needsNewMaster({ stage }: PlannedFault): boolean {
  return stage?.endsWith('-new') === true;
}

export function failoverStageOf({ stage }: Pick<PlannedFault, 'stage'>): FailoverStage | undefined {
  return FAILOVER_STAGES.find((one) => one === stage);
}

export function commandIdText({ name, signature, nth }: CommandId): string {
  return `${name}.${signature}.${nth}`;
}

function faultsText(faults: readonly PlannedFault[]): string {
  return faults
    .map(({ kind, at, stage, nthKey, earliest, movesDate, replica, nthQueued, wait }) => {
      const keys = earliest === undefined ? nthKey : `${movesDate ? 'date' : 'first'}${earliest}`;
      const companions = wait?.companions === undefined ? '' : `with${wait.companions}`;
      const detail =
        wait === undefined
          ? (stage ?? keys ?? replica ?? nthQueued)
          : `${wait.commands}x${wait.ms}${companions}`;
      return `${[kind, detail, wait?.signature].filter((part) => part !== undefined).join('.')}@${commandIdText(at)}`;
    })
    .join('+');
}

/** Serializes a schedule as a replay string, which has no keys or values and needs no quoting in a shell. */
export function toReplayString(schedule: FaultSchedule): string {
  const { seed, faults, isSerial, hasMarkers, isStrict, order, known } = schedule;
  const implied = new Set(faults.map(({ at }) => at.signature));
  const others = (known ?? []).filter((signature) => !implied.has(signature));
  const mode = `${seed}${isSerial ? 's' : ''}${hasMarkers ? 'm' : ''}${isStrict ? 'v' : ''}`;
  return [faultsText(faults), mode, order.join('.'), others.join('.')].join(':').replace(/:+$/, '');
}

const REPLAY = /^([^:]+):(-?\d{1,16})(s?)(m?)(v?)(?::([\w.]*))?(?::([\w.]+))?$/;
const FAULT =
  /^([a-z-]+)(?:\.((?:moved|ask)(?:-new)?|tryagain|promoted|announced|demoted|sentinels|later|unnamed|after)|\.(\d{1,6})x(\d{1,9})(?:with([1-9]\d{0,5}))?(?:\.(\w+))?|\.(first|date)?([1-9]\d{0,5}))?@(\w+)\.(\w+)\.([1-9]\d{0,8})$/;

/** What the optional number after the name of a fault stands for. */
const NUMBERED = new Map<string | undefined, keyof PlannedFault>([
  ['stale-read', 'replica'],
  ['lost-request', 'nthQueued'],
]);

/**
 * Parses a replay string.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function parseReplayString(replay: string): FaultSchedule {
  const refuse = (): never =>
    throwInvalidArgument(
      'explore()',
      `replay must be the complete replay string of a finding, got ${describeValue(replay)}`,
    );
  const [, list = '', seed, serial, markers, varies, orderText = '', knownText = ''] =
    REPLAY.exec(replay.trim()) ?? refuse();
  const faults = list.split('+').map((text): PlannedFault => {
    const [, word, stage, commands, ms, companions, rival, first, keys, name = '', signature = '', nth] =
      FAULT.exec(text) ?? refuse();
    if (word !== 'failover' && FAILOVER_STAGES.some((one) => one === stage)) refuse();
    if (
      (stage === 'later' && word !== 'lost-write') ||
      (stage === 'unnamed' && word !== 'stale-read' && word !== 'migration')
    )
      refuse();
    if (stage === 'after' && word !== 'app-crash' && word !== 'empty-restart' && word !== 'silent-connection')
      refuse();
    if ((rival ?? companions) !== undefined && word !== 'reorder') refuse();
    const numbered = first === undefined ? NUMBERED.get(word) : undefined;
    if (numbered === undefined && (word === 'key-expiry') !== (keys !== undefined)) refuse();
    if (word === 'slow-task' ? commands === undefined : stage === 'sentinels' && word !== 'rolling-restart')
      refuse();
    return {
      kind: EXPLORE_FAULT_KINDS.find((kind) => kind === word) ?? refuse(),
      at: { name, signature, nth: Number(nth) },
      ...(stage !== undefined && { stage: stage as NonNullable<PlannedFault['stage']> }),
      ...(keys !== undefined &&
        (first === undefined ? { [numbered ?? 'nthKey']: Number(keys) } : { earliest: Number(keys) })),
      ...(first === 'date' && { movesDate: true }),
      ...(commands !== undefined && {
        wait: {
          commands: Number(commands),
          ms: Number(ms),
          ...(rival !== undefined && { signature: rival }),
          ...(companions !== undefined && { companions: Number(companions) }),
        },
      }),
    };
  });
  const order = orderText.split('.').filter(Boolean);
  const known = [...knownText.split('.').filter(Boolean), ...faults.map(({ at }) => at.signature)];
  return {
    seed: Number(seed),
    faults,
    isSerial: serial === 's',
    hasMarkers: markers === 'm',
    isStrict: varies === 'v',
    order,
    known,
  };
}
