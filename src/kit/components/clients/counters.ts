/** Counts the commands, connections and redirections of a node's clients. The counts survive restarts. */

import { supportDiffCopies } from '../../../api/diff-copies.js';
import { INSPECT } from '../../../api/shown.js';
import type { ConnectionCounts, RedirectCounts } from '../../../api/types/clients.js';
import type { KnownCommand } from '../../../server/commands/known-command.js';
import { type ByteString, fromByteString } from '../../../server/resp/byte-string.js';

const TOPOLOGY_REQUESTS = [
  ...'SLOTS SHARDS NODES'.split(' ').map((name) => `CLUSTER ${name}`),
  ...'GET-MASTER-ADDR-BY-NAME GET-PRIMARY-ADDR-BY-NAME MASTER MASTERS PRIMARY PRIMARIES REPLICAS SLAVES SENTINELS'
    .split(' ')
    .map((name) => `SENTINEL ${name}`),
];

/**
 * Limits on the length and number of unknown command names that are counted separately. No real command is
 * that long, and no client uses that many.
 */
const LONGEST_NAME = 100;
const MAX_NAMES = 2000;

/** The client statistics of one node. Commands of `node.command()` are not counted. */
export class ClientCounters {
  /** Command counts, by the full name of a command, or by the first word of an unknown one. */
  readonly commands = new Map<ByteString, number>();
  opened = 0;
  closed = 0;
  refused = 0;
  moved = 0;
  ask = 0;

  countCommand(command: KnownCommand | undefined, argv: readonly ByteString[]): void {
    const { commands } = this;
    let name = command?.fullName ?? argv[0] ?? '';
    if (
      command === undefined &&
      !commands.has(name) &&
      (name.length > LONGEST_NAME || commands.size >= MAX_NAMES)
    )
      name = '(other)';
    commands.set(name, (commands.get(name) ?? 0) + 1);
  }

  reset(): void {
    this.commands.clear();
    // Connections that are still open stay counted.
    this.opened -= this.closed;
    this.closed = 0;
    this.refused = 0;
    this.moved = 0;
    this.ask = 0;
  }
}

/**
 * Counts of what clients did. They survive restarts and are cleared by reset(). `node.command()` is not counted. This object is a
 * live view: to compare before and after, keep the numbers that it returns.
 */
export class Counters {
  readonly #parts: () => readonly ClientCounters[];

  /** @internal */
  constructor(parts: () => readonly ClientCounters[]) {
    this.#parts = parts;
    supportDiffCopies(this);
  }

  /**
   * The number of commands that clients sent: all, or those with one name, such as `'GET'` or `'CLUSTER SLOTS'`. `'CLUSTER'`
   * includes all its subcommands.
   * @example
   * expect(cluster.counters.commands('CLUSTER SLOTS')).toBeLessThan(10); // no excessive refreshes
   */
  commands(name?: string): number {
    const wanted = name?.trim().toUpperCase().replace(/\s+/, ' ');
    let count = 0;
    for (const [command, times] of this.#all()) {
      if (wanted === undefined || command === wanted || command.startsWith(`${wanted} `)) count += times;
    }
    return count;
  }

  /** Counts by upper-case command name, the most frequent first. */
  get byCommand(): Readonly<Record<string, number>> {
    const sums = new Map<string, number>();
    for (const [command, times] of this.#all()) sums.set(command, (sums.get(command) ?? 0) + times);
    return Object.fromEntries([...sums].sort((one, other) => other[1] - one[1]));
  }

  /** The number of CLUSTER SLOTS, CLUSTER SHARDS and CLUSTER NODES commands, and of the SENTINEL commands that list addresses. */
  get topologyRequests(): number {
    return TOPOLOGY_REQUESTS.reduce((sum, name) => sum + this.commands(name), 0);
  }

  get connections(): ConnectionCounts {
    const opened = this.#sum('opened');
    const closed = this.#sum('closed');
    return { opened, closed, refused: this.#sum('refused'), open: opened - closed };
  }

  /** The number of MOVED and ASK replies, including injected ones. */
  get redirects(): RedirectCounts {
    return { moved: this.#sum('moved'), ask: this.#sum('ask') };
  }

  /** @internal The message of a failed assertion would otherwise show the property for copies. */
  [INSPECT](): string {
    return 'Counters {}';
  }

  #all(): (readonly [command: string, times: number])[] {
    return this.#parts().flatMap(({ commands }) =>
      [...commands].map(
        ([name, times]) => [fromByteString(name).replace('|', ' ').toUpperCase(), times] as const,
      ),
    );
  }

  #sum(field: 'opened' | 'closed' | 'refused' | 'moved' | 'ask'): number {
    return this.#parts().reduce((sum, part) => sum + part[field], 0);
  }
}
