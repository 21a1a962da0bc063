/**
 * Keys that have reached the target of a slot migration are read there only while the source sends ASK and the target is importing.
 * Redis does not replicate either state, so a failover on one side strands the keys until the migration is repaired.
 */
import type { Node } from '../../../server/node/node.js';
import { Contents, idOf } from './contents.js';
import type { Write } from './recorded-write.js';

/** A slot whose keys are on a master that does not own it. */
export interface Stranding {
  readonly slot: number;
  readonly holder: Node;
}

/** The migrations that the promotion of `winner` has interrupted. @param masters the running ones. */
export function strandingsAfter(winner: Node, formerId: string, masters: readonly Node[]): Stranding[] {
  return masters.flatMap((other) => {
    const slots = other.cluster?.state.slots;
    if (slots === undefined || other === winner) return [];
    const peerIds = [formerId, winner.cluster?.state.myself.id];
    return [
      ...[...slots.importingFrom].flatMap(([slot, { id }]) =>
        peerIds.includes(id) ? { slot, holder: other } : [],
      ),
      ...[...slots.migratingTo].flatMap(([slot, { id }]) =>
        peerIds.includes(id) ? { slot, holder: winner } : [],
      ),
    ];
  });
}

/** Whether the holder has a key of the write, and no client is sent to it. */
export function isStranded(write: Write, { slot, holder }: Stranding, masters: readonly Node[]): boolean {
  const owner = masters.find(({ cluster }) => cluster?.state.myself.slots.has(slot) === true);
  const own = holder.cluster?.state;
  if (own === undefined || own.myself.slots.has(slot)) return false;
  if (own.slots.importingFrom.has(slot) && owner?.cluster?.state.slots.migratingTo.has(slot) !== false)
    return false;
  const contents = new Contents(holder);
  const { command, argv, db } = write;
  return [...command.keyPositions(argv)].some((position) => contents.has(idOf(db, argv[position] ?? '')));
}
