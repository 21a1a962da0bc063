/** A few of the commands that clients sent while a fault matched none. It keeps those that resemble the filter most. */
import { describeValue, escapeControlCharacters } from '../../../base/arguments.js';
import type { CallFilter, CommandCall } from '../types.js';
import { toArray } from './message-filter.js';

const MAX_KEPT = 5;
const LONGEST_COMMAND = 40;
/** More of a name is kept than is printed, so that describeValue() can recognise a password in it. */
const LONGEST_NAME = 2000;

interface Sent {
  readonly command: string;
  readonly key: string | undefined;
  readonly node: string;
  /** The client's name. It is kept only if the filter selects clients. */
  readonly client: string | undefined;
  readonly likeness: number;
}

export class UnmatchedCommands {
  readonly #kept: Sent[] = [];

  get isEmpty(): boolean {
    return this.#kept.length === 0;
  }

  /** One line for each command, the most similar first. */
  get lines(): string[] {
    return this.#kept
      .toSorted((one, other) => other.likeness - one.likeness)
      .map(({ command, key, node, client }) => {
        const from =
          client === undefined ? '' : `, from ${client ? describeValue(client) : 'a client without a name'}`;
        return `${escapeControlCharacters(command)}${key === undefined ? '' : ` ${describeValue(key)}`} to ${node}${from}`;
      });
  }

  /** Returns a function that records the commands which this filter has not matched. */
  recorderFor(filter: CallFilter): (call: CommandCall) => void {
    const likenessOf = comparerFor(filter);
    return (call) => {
      const command = call.command.slice(0, LONGEST_COMMAND);
      const key = call.keys[0]?.slice(0, LONGEST_NAME);
      const node = call.node.name;
      if (this.#kept.some((one) => one.command === command && one.key === key && one.node === node)) return;
      const client = filter.client === undefined ? undefined : call.client.name.slice(0, LONGEST_NAME);
      this.#kept.push({ command, key, node, client, likeness: likenessOf(command, key) });
      if (this.#kept.length > MAX_KEPT) this.#dropOne();
    };
  }

  /** Drops the least similar command. Among equals, it drops the latest whose name is listed twice, or else the latest. */
  #dropOne(): void {
    const worths = this.#kept.map(({ command, likeness }, index, all) =>
      all.findIndex((one) => one.command === command) === index ? likeness + 0.5 : likeness,
    );
    this.#kept.splice(worths.lastIndexOf(Math.min(...worths)), 1);
  }
}

/**
 * Returns a function that rates how much a command resembles the filter. Its name and its key each count most
 * if they are equal, and less if they have a part in common. Any key counts more than none, as in a handshake.
 */
function comparerFor(filter: CallFilter): (command: string, key: string | undefined) => number {
  const names = toArray(filter.command ?? []).map((name) => name.toUpperCase());
  const wanted = filter.key ?? '';
  const words = new Set(wordsOf(typeof wanted === 'string' ? wanted : wanted.source));
  const ofCommand = (command: string): number =>
    names.includes(command)
      ? 2
      : Number(names.some((name) => name.includes(command) || command.includes(name)));
  const ofKey = (key: string): number => {
    if (filter.key === undefined) return 0;
    const fits = typeof wanted === 'string' ? wanted === key : key.search(wanted) >= 0;
    return fits ? 3 : 2 * Number(wordsOf(key).some((word) => words.has(word)));
  };
  return (command, key) => ofCommand(command) + (key === undefined ? 0 : 1 + ofKey(key));
}

function wordsOf(name: string): string[] {
  return name.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
}
