/** Numbers the faults, migrations, recordings and messages that a caller in another process refers to. */

import type { HandleType, MoveProgress } from '../../api/protocol.js';
import { describeValue, throwInvalidArgument } from '../../base/arguments.js';
import { ClientFault } from '../components/faults/client-faults.js';
import { Fault } from '../components/faults/fault.js';
import { Hold, Partition } from '../components/faults/link-faults.js';
import type { HeldCall, InFlightMessage } from '../components/types.js';
import type { AtomicMove } from '../topologies/cluster/moves/atomic-move.js';
import type { SlotMove } from '../topologies/cluster/moves/slot-move.js';

export type Migration = SlotMove | AtomicMove;
type Held = InFlightMessage | HeldCall;

/** How many messages keep their number. Older ones can no longer be referred to. */
const MAX_MESSAGES = 100_000;

export class HandleRegistry {
  /** The active record() calls of this caller. */
  readonly recordings = new Set<object>();
  /** The handles that this caller created. They are disposed of when it disconnects. */
  readonly #own = new Set<object>();
  readonly #objects = new Map<number, object>();
  readonly #messages = new Map<number, Held>();
  readonly #ids = new WeakMap<object, number>();
  #lastId = 0;

  /**
   * Gives a fault, migration or similar resource an id, and returns its fields for the remote caller. The
   * resource is disposed of when that caller disconnects. Returns undefined if `value` is no such resource.
   */
  describe(value: object): { readonly id: number; readonly type: HandleType } | undefined {
    const fields = fieldsOf(value);
    if (fields === undefined) return undefined;
    this.#own.add(value);
    return { id: this.show(value), ...fields };
  }

  /**
   * Serializes a held message or command for a remote caller, with a `number` by which the caller can deliver
   * or drop it. Returns undefined for any other object.
   */
  describeMessage(value: object): object | undefined {
    const { deliver, drop: _, release, ...fields } = value as Partial<InFlightMessage & HeldCall>;
    return typeof (deliver ?? release) === 'function'
      ? { number: this.numberOf(value as Held), ...fields }
      : undefined;
  }

  /**
   * Returns an id by which the remote caller can refer to an object, such as a fault. Unlike describe(), this
   * does not cause the object to be disposed of when the caller disconnects.
   */
  show(object: object): number {
    const id = this.#idOf(object);
    this.#objects.set(id, object);
    return id;
  }

  numberOf(message: Held): number {
    const number = this.#idOf(message);
    this.#messages.set(number, message);
    if (this.#messages.size > MAX_MESSAGES)
      this.#messages.delete(this.#messages.keys().next().value as number);
    return number;
  }

  get(call: string, id: unknown): object {
    return (
      this.#objects.get(id as number) ??
      throwInvalidArgument(
        call,
        `there is no such handle: ${describeValue(id)}; it may belong to another connection`,
      )
    );
  }

  message(call: string, number: unknown): Held {
    return (
      this.#messages.get(number as number) ??
      throwInvalidArgument(
        call,
        `there is no message ${describeValue(number)}; list them again with inFlight or held`,
      )
    );
  }

  /** Disposes of the caller's handles, the latest first. */
  async end(): Promise<void> {
    const objects = [...this.#own].reverse();
    this.#own.clear();
    this.#objects.clear();
    this.#messages.clear();
    // Ignore errors: a migration cannot be rolled back while its nodes are down, and reset() repairs that.
    for (const object of objects) await endHandle(object).catch(() => undefined);
  }

  #idOf(object: object): number {
    const id = this.#ids.get(object) ?? ++this.#lastId;
    this.#ids.set(object, id);
    return id;
  }
}

export function migrationProgressOf(move: Migration): MoveProgress {
  const { state, isFinished } = move;
  return 'moved' in move
    ? { state, isFinished, moved: move.moved, movedKeys: move.movedKeys, left: move.left }
    : { state, isFinished };
}

export async function endHandle(object: object): Promise<void> {
  if (isMove(object)) await object[Symbol.asyncDispose]();
  else (object as Disposable)[Symbol.dispose]();
}

function isMove(value: object): value is Migration {
  return Symbol.asyncDispose in value && 'slot' in value;
}

function fieldsOf(
  value: object,
): { readonly type: HandleType; readonly [field: string]: unknown } | undefined {
  if (isMove(value))
    return {
      type: 'move',
      slot: value.slot,
      source: value.source,
      target: value.target,
      ...migrationProgressOf(value),
    };
  if (value instanceof Fault) return { type: typeOf(value), description: value.description };
  return Symbol.dispose in value ? { type: 'disposable' } : undefined;
}

function typeOf(fault: Fault): HandleType {
  if (fault instanceof Hold) return 'hold';
  if (fault instanceof Partition) return 'partition';
  return fault instanceof ClientFault ? 'client-fault' : 'fault';
}
