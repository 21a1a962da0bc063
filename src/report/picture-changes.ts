/** What is new in the picture of a cluster since somebody looked last: of 200 nodes mostly a few. */
import type { Deployment } from '../topologies/deployment.js';
import type { NodePicture, Picture } from './picture.js';

/** What is not in it is as it was. */
export interface PictureChanges extends Partial<Omit<Picture, 'nodes'>> {
  /** Counts the pictures: what is asked for next time is what changed after this one. */
  readonly number: number;
  /** All nodes by name, in their order; left out while these are the same. */
  readonly names?: readonly string[];
  /** Those that changed. */
  readonly nodes: readonly NodePicture[];
}

/** Before the names of nodes, among the parts. */
const NODE = 'node ';

interface Part {
  readonly json: string;
  /** The picture in which it changed. */
  readonly number: number;
}

/** However many look at a cluster: each part is kept once, with the number of its last change. */
class ChangeBook {
  readonly #parts = new Map<string, Part>();
  #number = 0;

  changesIn({ nodes, ...others }: Picture, since: number): PictureChanges {
    this.#number++;
    const isNew = (name: string, value: unknown): boolean => {
      const json = JSON.stringify(value);
      const known = this.#parts.get(name);
      const number = known?.json === json ? known.number : this.#number;
      if (known?.number !== number) this.#parts.set(name, { json, number });
      return number > since;
    };
    const names = nodes.map(({ name }) => name);
    const hasNames = isNew('names', names);
    // One that comes back is news, whatever it was.
    for (const part of hasNames ? this.#parts.keys() : [])
      if (part.startsWith(NODE) && !names.includes(part.slice(NODE.length))) this.#parts.delete(part);
    return {
      number: this.#number,
      ...(hasNames ? { names } : {}),
      nodes: nodes.filter((node) => isNew(NODE + node.name, node)),
      ...Object.fromEntries(Object.entries(others).filter(([name, value]) => isNew(name, value))),
    };
  }
}

const books = new WeakMap<Deployment, ChangeBook>();

/** @param since the number of the picture that is known; 0: none is. */
export function changesOf(cluster: Deployment, picture: Picture, since: number): PictureChanges {
  const book = books.get(cluster) ?? new ChangeBook();
  books.set(cluster, book);
  return book.changesIn(picture, since);
}

/** The whole picture again. */
export function withChanges(
  known: Picture | null,
  { number: _, names, nodes, ...others }: PictureChanges,
): Picture {
  const byName = new Map([...(known?.nodes ?? []), ...nodes].map((node) => [node.name, node]));
  const order = names ?? known?.nodes.map(({ name }) => name) ?? [];
  return { ...(known as Picture), ...others, nodes: order.map((name) => byName.get(name) as NodePicture) };
}
