/**
 * Watches the commands that reach the nodes during a drill. They show which node the calls use, and whether
 * calls that succeed after the outage really reach Redis again.
 */

import { TOPOLOGIES } from '../../api/topologies.js';
import type { ByteString } from '../../server/resp/byte-string.js';
import { errorCodeIn } from '../testkit/faults/reply-summary.js';
import type { Kit } from '../testkit/kit.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import type { CommandCall } from '../testkit/types.js';

/** Handshakes, pings and topology queries, which clients send by themselves. */
const HOUSEKEEPING =
  /^(?:ASKING|AUTH|CLIENT|CLUSTER|COMMAND|HELLO|INFO|PING|QUIT|READONLY|READWRITE|ROLE|SELECT|SENTINEL)(?: |$)/;
/** These succeed on any node, even if it refuses the commands of the transaction. */
const TRANSACTION = /^(?:DISCARD|EXEC|MULTI|UNWATCH|WATCH)$/;

export function isDataCommand({ command }: CommandCall): boolean {
  return !HOUSEKEEPING.test(command) && !TRANSACTION.test(command);
}

interface ReceivedCommand extends Pick<CommandCall, 'node' | 'command' | 'slot'> {
  readonly number: number;
  isRefused: boolean;
}

export class DrillCommandWatcher implements Disposable {
  /** The slots of all commands so far. */
  readonly slots = new Set<number>();
  /** Whether a command like those of the first calls has succeeded since expectAgain(). */
  haveSucceededAgain = false;
  readonly #kit: Kit;
  readonly #watch: Disposable;
  readonly #byArgv = new WeakMap<readonly ByteString[], ReceivedCommand>();
  /** The commands of the first calls; null once the node has been chosen. */
  #first: ReceivedCommand[] | null = [];
  #count = 0;
  #expectedFrom = Number.POSITIVE_INFINITY;
  #isAlike: (received: ReceivedCommand) => boolean = () => false;

  constructor(kit: Kit) {
    this.#kit = kit;
    this.#watch = kit.clients.observe(
      ({ argv, call }) => this.#onCommand(argv, call),
      (argv, reply) => this.#onReply(argv, errorCodeIn(reply) !== null),
    );
  }

  /** How many data commands have arrived. */
  get count(): number {
    return this.#count;
  }

  /** The commands of the first calls, from the one with this number on, that got no error or redirect. */
  acceptedSince(number: number): ReceivedCommand[] {
    return (this.#first ?? []).slice(number).filter(({ isRefused }) => !isRefused);
  }

  /**
   * Ends the first calls, and remembers what their commands look like.
   * @returns the node to hit: the given one, or else the one that got most commands.
   */
  chooseNode(given: TestNode | undefined): TestNode {
    const accepted = this.acceptedSince(0);
    this.#first = null;
    const counts = new Map<TestNode, number>();
    for (const { node } of accepted) counts.set(node, (counts.get(node) ?? 0) + 1);
    const [busiest] = [...counts].reduce((most, next) => (next[1] > most[1] ? next : most));
    // The loss of a node that the calls do not use must leave them working on the node that they do use.
    const used = given !== undefined && counts.has(given) ? given : busiest;
    const names = new Set(accepted.filter(({ node }) => node === used).map(({ command }) => command));
    const { slots } = used.master ?? used;
    const { hasClusterMode } = TOPOLOGIES[this.#kit.topology.kind];
    this.#isAlike = ({ command, slot }) =>
      names.has(command) &&
      (slot === null || !hasClusterMode || slots.some(([from, to]) => from <= slot && slot <= to));
    return given ?? busiest;
  }

  /** Commands that arrive from now on count for `haveSucceededAgain`. */
  expectAgain(): void {
    this.#expectedFrom = this.#count;
  }

  [Symbol.dispose](): void {
    this.#watch[Symbol.dispose]();
  }

  #onCommand(argv: readonly ByteString[], call: CommandCall): void {
    const { node, command, slot } = call;
    if (!isDataCommand(call) || !this.#kit.topology.dataNodes.includes(node)) return;
    const received = { node, command, slot, number: this.#count++, isRefused: false };
    this.#byArgv.set(argv, received);
    this.#first?.push(received);
    if (slot !== null) this.slots.add(slot);
  }

  #onReply(argv: readonly ByteString[], isError: boolean): void {
    const received = this.#byArgv.get(argv);
    if (received === undefined) return;
    received.isRefused = isError;
    if (!isError && received.number >= this.#expectedFrom)
      this.haveSucceededAgain ||= this.#isAlike(received);
  }
}
