/** Chooses at random what the clients of a simulation do, and with which keys. */
import { hashTagForSlot } from '../../../../fixtures/keys.js';
import type { SimulationContext } from '../context.js';
import { oneChanceIn, pick } from '../pick.js';
import { BlockedClients } from './blocked-clients.js';
import { readAndCheckKey, writeAcrossSlots, writeInTransaction, writeKey } from './key-clients.js';
import { ShardSubscribers } from './shard-subscribers.js';
import { CLIENT_ADDRESS } from './wire-connection.js';

/** One action in this many is not a plain write. */
const OTHERS_ONCE_IN = 4;
const KEYS_TO_READ = 50;

export class RandomClients {
  readonly #run: SimulationContext;
  readonly #others: readonly (() => void)[];
  readonly #recent: string[] = [];
  #keys = 0;

  constructor(run: SimulationContext) {
    const { monitor, random, slotsInUse } = run;
    const blocked = new BlockedClients(run);
    const subscribers = new ShardSubscribers(run);
    monitor.add(blocked);
    monitor.add(subscribers);
    this.#run = run;
    this.#others = [
      () =>
        readAndCheckKey(
          run,
          this.#recent.length === 0 ? this.#newKey(0) : pick(this.#recent, random),
          oneChanceIn(2, random),
        ),
      () => {
        const slot = pick(slotsInUse, random);
        writeInTransaction(run, [this.#newKey(slot), this.#newKey(slot)]);
      },
      () => writeAcrossSlots(run, this.#newKey(), this.#newKey(), oneChanceIn(2, random)),
      () => blocked.wait(`${this.#newKey()}:list`),
      () => subscribers.subscribe(this.#newKey()),
    ];
  }

  /** Writes a new key, which later reads may choose. */
  write(): void {
    const key = this.#newKey();
    if (this.#recent.length < KEYS_TO_READ) this.#recent.push(key);
    else this.#recent[this.#run.random.below(KEYS_TO_READ)] = key;
    writeKey(this.#run, key);
  }

  /** Starts one action, mostly a write. */
  act(): void {
    if (oneChanceIn(OTHERS_ONCE_IN, this.#run.random)) pick(this.#others, this.#run.random)();
    else this.write();
  }

  /**
   * Disconnects all clients, and checks invariant L9: every retried request has succeeded, and the nodes keep
   * no session.
   */
  leave(): void {
    const { cluster, router, report } = this.#run;
    if (router.pendingRetries > 0)
      report(
        'L9',
        `${router.pendingRetries} commands are still being retried, although the cluster is healthy`,
      );
    router.closeAll();
    for (const { isRunning, name, process } of cluster.nodes) {
      if (isRunning && [...process.node.sessions.values()].some(({ address }) => address === CLIENT_ADDRESS))
        report('L9', `${name} still has sessions of clients that disconnected`);
    }
  }

  #newKey(slot = pick(this.#run.slotsInUse, this.#run.random)): string {
    return `{${hashTagForSlot(slot)}}:${this.#keys++}`;
  }
}
