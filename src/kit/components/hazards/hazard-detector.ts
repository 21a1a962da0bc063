/** Watches the commands of clients for what a cluster would refuse or get wrong. It is loaded only with `hazards: true`. */

import type { ClusterHazard, HazardKind } from '../../../api/types/hazards.js';
import { keyOfOtherSlot } from '../../../server/cluster/slots/routing.js';
import {
  allowsSameSlotSortPatterns,
  hasDatabasesInCluster,
  isSortPatternRefused,
} from '../../../server/commands/cluster-limits.js';
import type { QueuedCommand, Session } from '../../../server/commands/session.js';
import { slotOfKey } from '../../../server/keyspace/slot-of-key.js';
import type { ScriptCommand } from '../../../server/node/clients/command-interceptor.js';
import { routedKeysOf } from '../../../server/node/execution/routed-keys.js';
import type { RedisVersion } from '../../../server/releases/releases.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { parseSafeInteger } from '../../../server/resp/integer.js';
import { commandNameOfCall } from '../faults/command-call.js';
import { crossSlotRemedy, hashTagRemedy } from './hash-tag-remedy.js';
import { exampleKeyText, HazardTally } from './hazard-tally.js';
import { HotSlotDetector } from './hot-slot.js';
import { PipelineHazards } from './pipelines.js';
import { SingleNodeHazards, type WatchedNode } from './single-node.js';

const ROLE_CHANGES = new Set(['REPLICAOF', 'SLAVEOF', 'FAILOVER']);
const ROLES_REMEDY = 'A cluster refuses it. Use CLUSTER REPLICATE or CLUSTER FAILOVER.';
const NO_CLUSTER_REMEDY =
  'A cluster refuses a script with the flag no-cluster. Keep its keys in one slot, and remove the flag.';

/**
 * The keys of a connection's WATCH and MULTI, at most two of each. They are tracked here because the proxy of
 * a real server does not know the transaction state.
 */
interface Transaction {
  watched: readonly ByteString[];
  /** The keys of the queued commands; null outside of MULTI. */
  queued: readonly ByteString[] | null;
}

export class HazardDetector {
  readonly #nodes: readonly WatchedNode[];
  readonly #clusterDatabases: number;
  readonly #transactions = new WeakMap<Session, Transaction>();
  readonly #pipelines = new PipelineHazards();
  #tally = new HazardTally();
  #hotSlot = new HotSlotDetector();
  #singleNode: SingleNodeHazards;
  #beforeReset: readonly ClusterHazard[] = [];

  /** @param clusterDatabases the value of the directive cluster-databases. */
  constructor(nodes: readonly WatchedNode[], clusterDatabases: number) {
    this.#nodes = nodes;
    this.#clusterDatabases = clusterDatabases;
    this.#singleNode = new SingleNodeHazards(nodes);
  }

  /** The hazards found since the last reset. */
  get entries(): ClusterHazard[] {
    return new HazardTally([this.#tally, this.#singleNode, this.#hotSlot].flatMap(({ entries }) => entries))
      .entries;
  }

  /** The hazards found since the start, across resets, for the report of a whole suite. */
  get sinceStart(): ClusterHazard[] {
    return new HazardTally([...this.#beforeReset, ...this.entries]).entries;
  }

  reset(): void {
    this.#beforeReset = this.sinceStart;
    this.#tally = new HazardTally();
    this.#hotSlot = new HotSlotDetector();
    this.#singleNode = new SingleNodeHazards(this.#nodes);
  }

  onCommand(node: WatchedNode, session: Session, argv: readonly ByteString[]): void {
    const command = node.backendNode.node.commands.resolve(argv);
    if (command?.acceptsArgumentCount(argv.length) !== true) return;
    const name = commandNameOfCall(command, argv);
    const keys = slotSamples(keysOf({ command, argv }));
    if (keys[0] !== undefined) this.#hotSlot.add(name, keys[0]);
    if (keys.length > 1) {
      this.#report('cross-slot', name, keys, (examples) => crossSlotRemedy(name, examples));
      return;
    }
    this.#followTransaction(session, name, keys);
    this.#followPipeline(node, session, name, keys);
    this.#inspect(node, { command, argv }, keys);
  }

  onScriptCall(node: WatchedNode, call: ScriptCommand): void {
    const declared = slotSamples(keysOf(call.script));
    // A script whose declared keys span slots has already been reported as cross-slot.
    if (declared.length > 1) return;
    const name = commandNameOfCall(call.script.command, call.script.argv);
    if (!call.runsInCluster) this.#report('standalone-only', name, declared, () => NO_CLUSTER_REMEDY);
    const keys = slotSamples(keysOf(call));
    const all = slotSamples([...declared, ...keys]);
    if (keys.length > 1 || keys.some((key) => call.isRefused(slotOfKey(key))))
      this.#report('cross-slot', name, all, hashTagRemedy);
    else this.#inspect(node, call, keys);
    if (all.length > declared.length)
      this.#report(
        'undeclared-key',
        name,
        all.slice(declared.length),
        () =>
          `The script uses a key that may be on another node. Pass it in KEYS.${all.length > 1 ? ` ${hashTagRemedy(all.map(exampleKeyText))}` : ''}`,
      );
  }

  #followTransaction(session: Session, name: string, keys: readonly ByteString[]): void {
    const state = this.#transactions.get(session) ?? { watched: [], queued: null };
    this.#transactions.set(session, state);
    const { watched, queued } = state;
    if (name === 'EXEC' && queued !== null) {
      const all = slotSamples([...watched, ...queued]);
      if (queued.length > 1) this.#report('cross-slot', name, queued, hashTagRemedy);
      // No node refuses this: the client sends WATCH to one master and the transaction to another.
      else if (all.length > 1)
        this.#report(
          'single-node',
          'WATCH',
          all,
          (examples) => `WATCH guards only transactions on the same master. ${hashTagRemedy(examples)}`,
        );
    }
    if (name === 'RESET' || (queued === null ? name === 'UNWATCH' : name === 'EXEC' || name === 'DISCARD'))
      this.#transactions.delete(session);
    else if (name === 'WATCH') state.watched = queued === null ? slotSamples([...watched, ...keys]) : watched;
    else if (queued !== null || name === 'MULTI') state.queued = slotSamples([...(queued ?? []), ...keys]);
  }

  /**
   * Reports a pipeline whose keys span slots, on standalone servers only. On a cluster the client has already
   * chosen the node, and a transaction is reported at its EXEC.
   */
  #followPipeline(node: WatchedNode, session: Session, name: string, [key]: readonly ByteString[]): void {
    if (key === undefined || node.backendNode.node.config.values['cluster-enabled']) return;
    if (name === 'WATCH' || this.#transactions.get(session)?.queued != null) return;
    const hazard = this.#pipelines.add(session, name, key);
    if (hazard !== null) this.#tally.add(hazard);
  }

  #inspect(node: WatchedNode, { command, argv }: QueuedCommand, keys: readonly ByteString[]): void {
    const name = commandNameOfCall(command, argv);
    const { version } = command;
    this.#singleNode.add(node, name, argv);
    const used = slotSamples(keysRoutedByFirst(name, argv));
    if (used.length > 1)
      this.#report(
        'cross-slot',
        name,
        used,
        (examples) =>
          `A cluster sends it to the master of the first key, where the others are missing. ${hashTagRemedy(examples)}`,
      );
    if (ROLE_CHANGES.has(name)) this.#report('standalone-only', name, [], () => ROLES_REMEDY);
    if (this.#needsDatabase(version, name, argv))
      this.#report('database', name, keys, () => databaseRemedy(version, name));
    const patterns = name === 'SORT' || name === 'SORT_RO' ? refusedSortPatterns(version, argv) : [];
    if (patterns.length > 0)
      this.#report('undeclared-key', name, patterns, () =>
        allowsSameSlotSortPatterns(version)
          ? 'Give the BY and GET patterns the hash tag of the sorted key.'
          : 'A cluster of this release refuses BY and GET patterns. Sort in the application.',
      );
  }

  #needsDatabase(version: RedisVersion, name: string, argv: readonly ByteString[]): boolean {
    const hasMany = hasDatabasesInCluster(version);
    const isMissing = (text = ''): boolean => {
      const index = parseSafeInteger(text) ?? 0;
      return index < 0 || index >= (hasMany ? this.#clusterDatabases : 1);
    };
    if (name === 'SELECT') return isMissing(argv[1]);
    if (name === 'MOVE') return !hasMany || isMissing(argv[2]);
    if (name === 'COPY')
      return argv.some((word, at) => at > 2 && word.toLowerCase() === 'db' && isMissing(argv[at + 1]));
    return name === 'SWAPDB';
  }

  #report(
    kind: HazardKind,
    command: string,
    keys: readonly ByteString[],
    remedy: (examples: readonly string[]) => string,
  ): void {
    const examples = keys.map(exampleKeyText);
    this.#tally.add({ kind, command, count: 1, keys: examples, remedy: remedy(examples) });
  }
}

function keysOf(call: QueuedCommand): readonly ByteString[] {
  return routedKeysOf([call], 0, 1).keys;
}

/**
 * Returns all keys of JSON.MGET and CMS.MERGE. They declare only their first key, so no cluster refuses them.
 */
function keysRoutedByFirst(name: string, argv: readonly ByteString[]): readonly ByteString[] {
  if (name === 'JSON.MGET') return argv.slice(1, -1);
  if (name !== 'CMS.MERGE') return [];
  return [...argv.slice(1, 2), ...argv.slice(3, 3 + (parseSafeInteger(argv[2] ?? '') ?? 0))];
}

/** The first key, and the first one in another slot if there is one. */
function slotSamples(keys: readonly ByteString[]): readonly ByteString[] {
  const other = keyOfOtherSlot(keys);
  return other === undefined ? keys.slice(0, 1) : [keys[0]!, other];
}

function refusedSortPatterns(
  version: RedisVersion,
  [, key = '', ...options]: readonly ByteString[],
): ByteString[] {
  return options.filter((pattern, at) => {
    const option = options[at - 1]?.toLowerCase();
    return (option === 'by' || option === 'get') && isSortPatternRefused(version, key, option, pattern);
  });
}

function databaseRemedy(version: RedisVersion, name: string): string {
  if (name === 'SWAPDB') return 'A cluster refuses SWAPDB. Switch between key prefixes instead.';
  return hasDatabasesInCluster(version)
    ? 'Raise the directive cluster-databases, or use key prefixes.'
    : 'A cluster has only database 0. Use key prefixes instead.';
}
