/** Sees what the nodes execute for each command, also inside scripts and transactions, and which keys it finds gone. */

import { commandNameOfCall } from '../../kit/components/faults/command-call.js';
import type { TestNode } from '../../kit/components/nodes/test-node.js';
import type { Session } from '../../server/commands/session.js';
import type { Database } from '../../server/keyspace/database.js';
import type { StoredValue } from '../../server/keyspace/values/stored-value.js';
import type { CallObserver } from '../../server/node/execution/execution.js';
import type { ByteString } from '../../server/resp/byte-string.js';
import { globMatches } from '../../server/structures/glob.js';
import type { PlannedFault } from '../schedule.js';
import type { Secrets } from '../secrets.js';
import type { TracedCommand } from '../trace.js';
import { recordUndeclaredKeys } from '../undeclared-keys.js';
import { argumentText } from './command-facts.js';
import type { FaultActions } from './fault-actions.js';
import type { InterceptedConnection } from './intercepted-connection.js';

/**
 * How many calls and keys are recorded per command. A looping script shows all its kinds of call long before.
 */
const MAX_CALLS = 256;
export const SCRIPT_OR_EXEC = /^(?:EVAL|FCALL|EXEC$)/;
const ENDS_WATCH = /^(?:EXEC|DISCARD|UNWATCH|RESET)$/;

interface KeyIn {
  readonly database: Database;
  readonly key: ByteString;
}

/** Makes a key expire when a command is about to use it. */
interface PlannedExpiry {
  readonly tracedCommand: TracedCommand;
  readonly fault: PlannedFault;
  onExpired(keys: number): void;
}

/**
 * Decides whether an expired or lost key is restored before a command uses it. A rerun does that to test
 * whether the missing key caused a failure.
 * @returns the minimum TTL of the restored key in milliseconds, or undefined if the key stays missing.
 */
type LifeMsOf = (tracedCommand: TracedCommand, key: ByteString) => number | undefined;

/** The latest command of a client. */
interface Running {
  readonly tracedCommand: TracedCommand;
  /** For a command on a replica: its master, if that is running. */
  readonly master: TestNode | null;
  /** The keys that the command has used, each prefixed with its database index. */
  readonly seen: Set<string>;
  /** The earliest expiry time among the keys that the command has used. */
  earliestMs: number;
  /**
   * How many of the keys that the command has named had a TTL. Replay strings refer to a key by this count.
   */
  expiring: number;
}

export class KeyTracker {
  /** The keys that expired and were then written again, and have no TTL now. */
  readonly keysWithoutTtl = new Set<ByteString>();
  plannedExpiry: PlannedExpiry | null = null;
  readonly #stage: FaultActions;
  readonly #secrets: Secrets;
  /** The latest command of each client, by its address. */
  readonly #running = new Map<string, Running>();
  /**
   * The keys that each client watches. They are tracked here, because a node forgets them as soon as one
   * changes.
   */
  readonly #watched = new WeakMap<Session, readonly KeyIn[]>();
  /** The keys that had a TTL when they were last used, by database index and key. */
  readonly #expiring = new Map<string, KeyIn>();
  /** The expiry time of each key. Like the next two fields, it is keyed by database index and key. */
  readonly #deadlines = new Map<string, number>();
  readonly #expired = new Set<string>();
  readonly #lost = new Set<string>();
  /**
   * Each key's last seen value and remaining TTL. A rerun restores a missing key from these, to test whether
   * its absence caused a failure.
   */
  readonly #values = new Map<string, { readonly value: StoredValue; readonly ttlMs: number | null }>();
  #lifeMsOf: LifeMsOf | null = null;

  constructor(stage: FaultActions, secrets: Secrets) {
    this.#stage = stage;
    this.#secrets = secrets;
  }

  /**
   * Starts to remember the values of keys, so that expired or lost keys can be restored during this run.
   * @param lifeMsOf decides which keys are restored, and for how long.
   */
  keepValues(lifeMsOf: LifeMsOf): void {
    this.#lifeMsOf = lifeMsOf;
  }

  /** Reads the TTLs that exist when withFaults() begins. The setup may have set them without a client. */
  start(): void {
    for (const { database, key, atMs } of this.#stage.expiries()) {
      this.#deadlines.set(keyIdOf(database, key), atMs);
      this.#expiring.set(keyIdOf(database, key), { database, key });
      this.#remember(database, key);
    }
  }

  /** Starts to observe what the node executes for a command. Call it before the node gets the command. */
  follow({ node, address }: InterceptedConnection, tracedCommand: TracedCommand): void {
    if (!node.isRunning || tracedCommand.isOnSentinel) return;
    this.#running.set(address, {
      tracedCommand,
      master: tracedCommand.isOnReplica && node.master?.isRunning ? node.master : null,
      seen: new Set(),
      earliestMs: Number.POSITIVE_INFINITY,
      expiring: 0,
    });
    node.process.node.executor.observer = this.#observe;
  }

  /** Marks all keys of the node as lost. Call it before the node restarts without its data. */
  expectLoss(node: TestNode): void {
    for (const database of node.process.node.keyspace.databases)
      for (const key of database.keys()) {
        this.#lost.add(keyIdOf(database, key));
        this.#remember(database, key);
      }
  }

  /**
   * The nth earliest expiry time of all keys, or the last if there are fewer. Undefined if no key has a TTL.
   */
  nthDeadlineMs(nth: number): number | undefined {
    const deadlines = this.#stage.expiries().map(({ atMs }) => atMs);
    return deadlines
      .sort((one, other) => one - other)
      .slice(0, nth)
      .at(-1);
  }

  readonly #observe: CallObserver = (client, database, call) => {
    const { command, argv } = call;
    const running = this.#running.get(client.address);
    if (running === undefined || running.tracedCommand.reply !== null) return undefined;
    const { tracedCommand } = running;
    tracedCommand.database ??= database.index;
    this.#expireEarliest(tracedCommand, database);
    const name = commandNameOfCall(command, argv);
    const keys =
      name === 'EXEC'
        ? tracedCommand.keys
        : command.keyPositions(argv).map((position) => argv[position] as ByteString);
    for (const key of keys) this.#offerExpiry(running, database, key);
    for (const key of keys) this.#noteIfMissing(client, tracedCommand, database, key);
    const watched = this.#watched.get(client) ?? [];
    if (name === 'EXEC') {
      recordUndeclaredKeys(
        tracedCommand,
        { name, argv, isWrite: false },
        watched.map(({ key }) => key),
      );
      this.#useUnnamed(client, running, watched);
    }
    if (name === 'WATCH') this.#watched.set(client, [...watched, ...keys.map((key) => ({ database, key }))]);
    if (ENDS_WATCH.test(name)) this.#watched.delete(client);
    if (SCRIPT_OR_EXEC.test(name)) return undefined;
    const knownPatterns = tracedCommand.patterns.length;
    recordUndeclaredKeys(tracedCommand, { name, argv, isWrite: command.isWrite }, keys);
    for (const { glob, writes, isForChannels } of tracedCommand.patterns.slice(knownPatterns)) {
      if (writes || isForChannels) continue;
      const original = running.master?.process.node.keyspace.database(database.index) ?? database;
      const read = [...this.#expiring.values()]
        .filter((one) => one.database === original && globMatches(glob, one.key))
        .map(({ key }) => ({ database, key }));
      this.#useUnnamed(client, running, read);
    }
    const noteDeadlines = (): void => {
      for (const key of keys)
        running.earliestMs = Math.min(running.earliestMs, database.expiresAtMs(key) ?? running.earliestMs);
    };
    noteDeadlines();
    return (hasChanged) => {
      noteDeadlines();
      if (!tracedCommand.isOnReplica) for (const key of keys) this.#afterUse(database, key);
      recordExecutedCall(tracedCommand, call, keys, hasChanged);
    };
  };

  /**
   * Records the key as a possible target of a `key-expiry` fault, and expires it if this run's fault targets
   * it.
   */
  #offerExpiry(running: Running, database: Database, key: ByteString): void {
    const { tracedCommand, seen, earliestMs } = running;
    const keyId = keyIdOf(database, key);
    if (seen.size >= MAX_CALLS || seen.has(keyId)) return;
    seen.add(keyId);
    const atMs = database.isExpired(key) ? null : database.expiresAtMs(key);
    if (atMs === null || (tracedCommand.isOnReplica && running.master === null)) return;
    const nthKey = ++running.expiring;
    const countUntil = (): number => this.#stage.expiries().filter((one) => one.atMs <= atMs).length;
    // Record how a fault can expire this key. Keys expire in the order of their deadlines, and time stands
    // still in a script. So if the script has already used a key that expires no later than this one, both
    // keys must expire before the script begins.
    tracedCommand.expirable.push(earliestMs <= atMs ? { earliest: countUntil() } : { nthKey });
    if (this.plannedExpiry?.tracedCommand === tracedCommand && this.plannedExpiry.fault.nthKey === nthKey)
      this.#expireUntil(atMs, database);
  }

  /**
   * Handles the keys that a command uses indirectly, through a pattern or an earlier WATCH. Records which of
   * them have expired, and which a `key-expiry` fault could expire before the command begins.
   */
  #useUnnamed(client: Session, { tracedCommand, seen }: Running, keys: readonly KeyIn[]): void {
    if (tracedCommand.phase !== 'during') return;
    let deadlines: number[] | undefined;
    for (const { database, key } of keys.slice(0, MAX_CALLS)) {
      const keyId = keyIdOf(database, key);
      if (seen.has(keyId)) continue;
      const atMs = database.isExpired(key) ? null : database.expiresAtMs(key);
      if (atMs !== null) {
        deadlines ??= this.#stage.expiries().map((one) => one.atMs);
        const earliest = deadlines.filter((one) => one <= atMs).length;
        if (!tracedCommand.expirable.some((one) => one.earliest === earliest))
          tracedCommand.expirable.push({ earliest });
      } else if (
        this.#isDue(keyId) &&
        !this.#revive(client, tracedCommand, database, key) &&
        (tracedCommand.isOnReplica || this.#expiring.delete(keyId))
      )
        tracedCommand.missing.push({
          key,
          text: argumentText(key, this.#secrets),
          reason: 'expired',
          isUnnamed: true,
        });
    }
  }

  #isDue(keyId: string): boolean {
    return (this.#deadlines.get(keyId) ?? Number.POSITIVE_INFINITY) <= this.#stage.nodesNowMs;
  }

  #noteIfMissing(client: Session, tracedCommand: TracedCommand, database: Database, key: ByteString): void {
    if (tracedCommand.missing.length >= MAX_CALLS || (database.isStored(key) && !database.isExpired(key)))
      return;
    const keyId = keyIdOf(database, key);
    const isLost = !tracedCommand.isOnReplica && this.#lost.delete(keyId);
    if (!(isLost || this.#isDue(keyId)) || this.#revive(client, tracedCommand, database, key)) return;
    tracedCommand.missing.push({
      key,
      text: argumentText(key, this.#secrets),
      reason: isLost ? 'restart' : 'expired',
    });
    // After a read from a replica, keep the deadline, so that the master's next command reports the key as
    // missing too.
    if (tracedCommand.isOnReplica) return;
    this.#deadlines.delete(keyId);
    if (!isLost) this.#expired.add(keyId);
  }

  #remember(database: Database, key: ByteString): void {
    const value = this.#lifeMsOf === null ? undefined : database.peekStored(key);
    if (value === undefined) return;
    const atMs = database.expiresAtMs(key);
    const ttlMs = atMs === null ? null : atMs - this.#stage.nodesNowMs;
    this.#values.set(keyIdOf(database, key), { value, ttlMs });
  }

  #revive(client: Session, tracedCommand: TracedCommand, database: Database, key: ByteString): boolean {
    const kept = this.#values.get(keyIdOf(database, key));
    const lifeMs = kept && this.#lifeMsOf?.(tracedCommand, key);
    if (kept === undefined || lifeMs === undefined) return false;
    database.delete(key);
    database.load(
      key,
      kept.value,
      kept.ttlMs === null ? null : this.#stage.nodesNowMs + Math.ceil(Math.max(kept.ttlMs, lifeMs)),
    );
    // The expiry has also marked the watched key as changed. Undo that, or EXEC would abort.
    if (this.#watched.get(client)?.some((one) => one.key === key)) client.watchedKeyChanged = false;
    return true;
  }

  #expireEarliest(tracedCommand: TracedCommand, database: Database): void {
    const count =
      this.plannedExpiry?.tracedCommand === tracedCommand ? this.plannedExpiry.fault.earliest : undefined;
    const last = count === undefined ? undefined : this.nthDeadlineMs(count);
    if (last !== undefined) this.#expireUntil(last, database);
  }

  /**
   * Expires all keys up to this deadline, because a key cannot expire before those with earlier deadlines.
   */
  #expireUntil(deadlineMs: number, busy: Database): void {
    const due = this.#stage.expiries().filter(({ atMs }) => atMs <= deadlineMs);
    for (const { database, key } of due) this.#deadlines.set(keyIdOf(database, key), 0);
    this.#stage.expireUntil(deadlineMs, busy);
    if (this.plannedExpiry?.tracedCommand.isOnReplica) hideUntil(busy, deadlineMs);
    this.plannedExpiry?.onExpired(due.length);
    this.plannedExpiry = null;
  }

  #afterUse(database: Database, key: ByteString): void {
    const keyId = keyIdOf(database, key);
    const atMs = database.expiresAtMs(key);
    this.#remember(database, key);
    if (atMs === null) this.#deadlines.delete(keyId);
    else this.#deadlines.set(keyId, atMs);
    if (atMs === null) this.#expiring.delete(keyId);
    else this.#expiring.set(keyId, { database, key });
    if (atMs === null && this.#expired.has(keyId) && database.isStored(key)) this.keysWithoutTtl.add(key);
    else this.keysWithoutTtl.delete(key);
  }
}

/**
 * Marks a replica's keys up to this deadline as expired. A replica hides an expired key, but only its master
 * deletes it.
 */
function hideUntil(database: Database, deadlineMs: number): void {
  for (const key of [...database.keys()])
    if ((database.expiresAtMs(key) ?? Number.POSITIVE_INFINITY) <= deadlineMs) database.setExpiry(key, 1);
}

function keyIdOf({ index }: Database, key: ByteString): string {
  return `${index} ${key}`;
}

export function recordExecutedCall(
  { calls }: Pick<TracedCommand, 'calls'>,
  { command, argv }: Parameters<CallObserver>[2],
  keys: readonly ByteString[],
  hasChanged: boolean,
): void {
  if (calls.length >= MAX_CALLS) return;
  const name = commandNameOfCall(command, argv);
  const isPublish = name.endsWith('PUBLISH');
  calls.push({
    name,
    keys: isPublish ? argv.slice(1, 2) : keys,
    isWrite: command.isWrite || isPublish,
    mayGrow: command.flags.has('denyoom'),
    isNoAck:
      name === 'XREADGROUP' &&
      /^noack$/i.test(argv.slice(4).find((word) => /^(?:noack|streams)$/i.test(word)) ?? ''),
    hasChanged,
  });
}
