/** The state of a cluster as far as the choice of the next step depends on it. Each running node reports its own view. */
import { WATCHED_SLOTS } from './data.js';
import type { Side } from './side.js';

export interface Member {
  readonly node: number;
  readonly isMaster: boolean;
  /** Null for a master, and for a replica whose master is unknown or was reset. */
  readonly master: number | null;
  readonly hasSlots: boolean;
  /** The watched slots that it owns. */
  readonly owned: readonly number[];
  readonly migratingTo: ReadonlyMap<number, number | null>;
  readonly importingFrom: ReadonlyMap<number, number | null>;
  /** The nodes that it knows under their current ids, without itself. */
  readonly known: readonly number[];
  /** The masters with slots in its view, running or not. Null stands for an id that is no longer in use. */
  readonly voters: readonly (number | null)[];
}

export function membersOf(side: Side): Promise<Member[]> {
  return Promise.all(side.running.map((node) => memberOf(side, node)));
}

async function memberOf(side: Side, node: number): Promise<Member> {
  const text = side.withNames(String(await side.send(node, 'CLUSTER NODES')));
  const rows = text
    .trim()
    .split('\n')
    .map((line) => {
      const [name = '', , flags = '', master = '', , , , , ...slots] = line.split(' ');
      const ranges = slots
        .filter((slot) => !slot.startsWith('['))
        .map((range) => range.split('-').map(Number));
      return { node: indexOf(name), flags: flags.split(','), master: indexOf(master), ranges, slots };
    });
  const own = rows.find(({ flags }) => flags.includes('myself'));
  if (own === undefined) throw new Error(`n${node} answers CLUSTER NODES with ${text}`);
  const open = (arrow: string): Map<number, number | null> =>
    new Map(
      own.slots
        .map((slot) => slot.slice(1, -1).split(arrow))
        .flatMap(([slot, peer]) => (peer === undefined ? [] : [[Number(slot), indexOf(peer)] as const])),
    );
  return {
    node,
    isMaster: own.flags.includes('master'),
    master: own.master,
    hasSlots: own.ranges.length > 0,
    owned: WATCHED_SLOTS.map(({ slot }) => slot).filter((slot) =>
      own.ranges.some(([first = 0, last = first]) => first <= slot && slot <= last),
    ),
    migratingTo: open('->-'),
    importingFrom: open('-<-'),
    known: rows.flatMap((row) => (row === own || row.node === null ? [] : [row.node])),
    voters: rows.filter(({ ranges }) => ranges.length > 0).map((row) => row.node),
  };
}

function indexOf(name: string): number | null {
  return /^n\d$/.test(name) ? Number(name.slice(1)) : null;
}
