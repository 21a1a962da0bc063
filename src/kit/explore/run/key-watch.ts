/** Sees what the nodes execute for each command, also inside scripts and transactions, and which keys it finds gone. */
import type { Database } from '../../../server/keyspace/database.js';
import type { CallObserver } from '../../../server/node/execution/execution.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { commandName } from '../../testkit/faults/command-call.js';
import type { TestNode } from '../../testkit/nodes/test-node.js';
import type { Secrets } from '../secrets.js';
import type { Exchange, MissingKey } from '../trace.js';
import { wordText } from './command-facts.js';
import type { InterceptedConnection } from './intercepted-connection.js';
import type { Stage } from './stage.js';

/** A script that loops shows its kinds of call long before this. */
const MAX_CALLS = 256;
const RUNS_OTHERS = /^(?:EVAL|FCALL|EXEC$)/;

/** Makes a key expire when a command is about to use it. */
interface PlannedExpiry {
  readonly exchange: Exchange;
  readonly nthKey: number;
  onExpired(): void;
}

export class KeyWatch {
  /** The keys that expired and were then written again, and have no TTL now. */
  readonly keysWithoutTtl = new Set<ByteString>();
  plannedExpiry: PlannedExpiry | null = null;
  readonly #stage: Stage;
  readonly #secrets: Secrets;
  /** By the address of the client: its latest command, and the keys with a TTL that it has used. */
  readonly #running = new Map<string, { readonly exchange: Exchange; readonly seen: Set<string> }>();
  /** These three are by placeOf(). */
  readonly #deadlines = new Map<string, number>();
  readonly #expired = new Set<string>();
  readonly #lost = new Set<string>();

  constructor(stage: Stage, secrets: Secrets) {
    this.#stage = stage;
    this.#secrets = secrets;
  }

  /** Learns the TTLs of the setup, which may have bypassed the clients. */
  start(): void {
    for (const { database, key, atMs } of this.#stage.expiries())
      this.#deadlines.set(placeOf(database, key), atMs);
  }

  /** Call it before the node gets the command. */
  follow({ node, address }: InterceptedConnection, exchange: Exchange): void {
    if (!node.isRunning || exchange.isOnSentinel) return;
    this.#running.set(address, { exchange, seen: new Set() });
    node.process.node.executor.observer = this.#observe;
  }

  /** Call it before the node loses its data. */
  expectLoss(node: TestNode): void {
    for (const database of node.process.node.keyspace.databases)
      for (const key of database.keys()) this.#lost.add(placeOf(database, key));
  }

  readonly #observe: CallObserver = (client, database, { command, argv }) => {
    const running = this.#running.get(client.address);
    if (running === undefined || running.exchange.reply !== null) return undefined;
    const { exchange, seen } = running;
    const name = commandName(command, argv);
    const keys =
      name === 'EXEC'
        ? exchange.keys
        : command.keyPositions(argv).map((position) => argv[position] as ByteString);
    if (!exchange.isOnReplica) for (const key of keys) this.#beforeUse(exchange, seen, database, key);
    if (RUNS_OTHERS.test(name)) return undefined;
    return (hasChanged) => {
      if (!exchange.isOnReplica) for (const key of keys) this.#afterUse(database, key);
      if (exchange.calls.length >= MAX_CALLS) return;
      const isPublish = name.endsWith('PUBLISH');
      exchange.calls.push({
        name,
        keys: isPublish ? argv.slice(1, 2) : keys,
        isWrite: command.isWrite || isPublish,
        mayGrow: command.flags.has('denyoom'),
        hasChanged,
      });
    };
  };

  #beforeUse(exchange: Exchange, seen: Set<string>, database: Database, key: ByteString): void {
    const place = placeOf(database, key);
    if (seen.size >= MAX_CALLS || seen.has(place)) return;
    seen.add(place);
    const miss = (reason: MissingKey['reason']): void => {
      exchange.missing.push({ key, text: wordText(key, this.#secrets), reason });
      this.#deadlines.delete(place);
      if (reason === 'expired') this.#expired.add(place);
    };
    if (!database.isStored(key) || database.isExpired(key)) {
      if (this.#lost.delete(place)) miss('restart');
      else if ((this.#deadlines.get(place) ?? Number.POSITIVE_INFINITY) <= this.#stage.nodesNowMs)
        miss('expired');
    } else if (database.expiresAtMs(key) !== null) {
      const planned = this.plannedExpiry;
      if (++exchange.keysWithTtl !== planned?.nthKey || exchange !== planned.exchange) return;
      database.deleteExpired(key);
      miss('expired');
      planned.onExpired();
    }
  }

  #afterUse(database: Database, key: ByteString): void {
    const place = placeOf(database, key);
    const atMs = database.expiresAtMs(key);
    if (atMs === null) this.#deadlines.delete(place);
    else this.#deadlines.set(place, atMs);
    if (atMs === null && this.#expired.has(place) && database.isStored(key)) this.keysWithoutTtl.add(key);
    else this.keysWithoutTtl.delete(key);
  }
}

function placeOf({ index }: Database, key: ByteString): string {
  return `${index} ${key}`;
}
