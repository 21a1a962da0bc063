/** Random writes and faults for the properties of failover() and lostWrites(). */
import type { Cluster, Server, TestNode } from '../../src/index.js';
import { Random } from '../../src/server/time/random.js';

/** All keys have this hash tag, so that they are in one shard. */
export const TAG = '{shard}';

export function pick<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T;
}

export function listedLostWrites(handle: Cluster | Server): string[] {
  return handle.lostWrites().map(({ command, args }) => [command, ...args].join(' '));
}

/**
 * Writes one key after the other while replication lags, stalls and recovers. Writes are whole seconds apart and lags end in
 * between, so the milliseconds that an election takes decide nothing.
 */
export async function writeUnderFaults(
  seed: number,
  handle: Cluster | Server,
  master: TestNode,
  lags: readonly number[],
): Promise<void> {
  const random = new Random(seed);
  const replica = master.replicas[0] as TestNode;
  let fault: Disposable | null = null;
  for (let step = 0; step < 8; step++) {
    await handle.advance(1000 * random.below(2));
    if (random.below(3) === 0) {
      fault?.[Symbol.dispose]();
      const kind = random.below(6);
      if (kind === 0) fault = null;
      else if (kind === 1) fault = replica.pauseReplication();
      else if (kind === 2) fault = handle.partition([master], [replica], { scope: 'replication' });
      else fault = replica.lag(pick(random, lags));
    }
    await master.command('SET', `${TAG}${step}`, step);
  }
}

interface Acknowledged {
  readonly db: number;
  readonly argv: readonly [command: string, key: string, value?: string];
}

/** A client that can tell from the final data which of its writes survived, because each write leaves its own trace. */
export class SurvivalCheckingClient {
  readonly #random: Random;
  readonly #databases: readonly number[];
  readonly #writes: Acknowledged[] = [];
  /** Keys from the initial data, so that a DEL can be undone. Each is written at most once. */
  readonly #initial: string[] = [];

  constructor(random: Random, databases: readonly number[]) {
    this.#random = random;
    this.#databases = databases;
  }

  async fill(master: TestNode, count: number): Promise<void> {
    for (let index = 0; index < count; index++) this.#initial.push(`${TAG}old${index}`);
    for (const db of this.#databases) {
      await master.command('SELECT', db);
      await master.command('MSET', ...this.#initial.flatMap((key) => [key, 7]));
    }
  }

  /** Sends one write, alone or in a transaction. A node may refuse it. */
  async write(node: TestNode): Promise<void> {
    const random = this.#random;
    const db = pick(random, this.#databases);
    const id = String(this.#writes.length);
    const command = pick(random, ['SET', 'RPUSH', 'SADD', 'INCR', 'DEL']);
    const key = command === 'INCR' || command === 'DEL' ? this.#initial.pop() : undefined;
    const argv: Acknowledged['argv'] =
      key !== undefined
        ? [command, key]
        : command === 'RPUSH' || command === 'SADD'
          ? [command, `${TAG}${command}`, id]
          : ['SET', `${TAG}new${id}`, id];
    const isQueued = random.below(4) === 0;
    try {
      await node.command('SELECT', db);
      if (isQueued) await node.command('MULTI');
      const reply = await node.command(...(argv as readonly string[]));
      if (isQueued) await node.command('EXEC');
      if (reply !== 0) this.#writes.push({ db, argv });
    } catch {
      node.forgetConnection();
    }
  }

  /** The writes whose effect the master lacks, in the form of listedLostWrites(). */
  async missingOn(master: TestNode): Promise<string[]> {
    const missing: string[] = [];
    for (const { db, argv } of this.#writes) {
      await master.command('SELECT', db);
      if (!(await survives(master, argv))) missing.push(argv.join(' '));
    }
    return missing;
  }
}

async function survives(
  master: TestNode,
  [command, key, value = '']: Acknowledged['argv'],
): Promise<boolean> {
  if (command === 'RPUSH') return (await master.command('LPOS', key, value)) !== null;
  if (command === 'SADD') return (await master.command('SISMEMBER', key, value)) === 1;
  const stored = await master.command('GET', key);
  if (command === 'DEL') return stored === null;
  return stored === (command === 'INCR' ? '8' : value);
}
