/**
 * A map that is ordered by stream ID, for the pending entries lists (PEL) of groups and consumers. It uses no `Map`: V8 hashes
 * only the lowest 64 bits of a bigint, which are 0 in most IDs, so that each lookup would compare all keys.
 */
import type { StreamId } from './stream-id.js';

/** A page with more IDs is cut in two. */
const MAX_PAGE = 128;

/** Ascending IDs, at least one, and their items. */
interface Page<T> {
  readonly ids: StreamId[];
  readonly items: T[];
}

export class StreamIdMap<T> {
  readonly #pages: Page<T>[] = [];
  #size = 0;
  /** Counts additions and deletions, after which an iteration has to find its place again. */
  #changes = 0;

  get size(): number {
    return this.#size;
  }

  get firstId(): StreamId | undefined {
    return this.#pages[0]?.ids[0];
  }

  get lastId(): StreamId | undefined {
    return this.#pages.at(-1)?.ids.at(-1);
  }

  get(id: StreamId): T | undefined {
    const page = this.#pages[this.#pageOf(id)];
    if (page === undefined) return undefined;
    const place = placeIn(page.ids, id);
    return page.ids[place] === id ? page.items[place] : undefined;
  }

  has(id: StreamId): boolean {
    return this.get(id) !== undefined;
  }

  set(id: StreamId, item: T): void {
    if (this.#size === 0) this.#pages.push({ ids: [], items: [] });
    const index = this.#pageOf(id);
    const { ids, items } = this.#pages[index]!;
    const place = placeIn(ids, id);
    if (place === ids.length) {
      ids.push(id);
      items.push(item);
    } else if (ids[place] === id) {
      items[place] = item;
      return;
    } else {
      ids.splice(place, 0, id);
      items.splice(place, 0, item);
    }
    this.#size++;
    this.#changes++;
    if (ids.length > MAX_PAGE)
      this.#pages.splice(index + 1, 0, { ids: ids.splice(MAX_PAGE / 2), items: items.splice(MAX_PAGE / 2) });
  }

  delete(id: StreamId): boolean {
    const index = this.#pageOf(id);
    const page = this.#pages[index];
    if (page === undefined) return false;
    const place = placeIn(page.ids, id);
    if (page.ids[place] !== id) return false;
    if (page.ids.length === 1) {
      this.#pages.splice(index, 1);
    } else {
      page.ids.splice(place, 1);
      page.items.splice(place, 1);
    }
    this.#size--;
    this.#changes++;
    return true;
  }

  ids(): StreamId[] {
    return this.#pages.flatMap(({ ids }) => ids);
  }

  /** Iterates from `start` on. The map may change meanwhile. */
  *from(start: StreamId): IterableIterator<[StreamId, T]> {
    let index = this.#pageOf(start);
    let place = placeIn(this.#pages[index]?.ids ?? [], start);
    for (let page = this.#pages[index]; page !== undefined; page = this.#pages[index]) {
      if (place === page.ids.length) {
        index++;
        place = 0;
        continue;
      }
      const id = page.ids[place]!;
      const changes = this.#changes;
      yield [id, page.items[place++]!];
      if (changes !== this.#changes) {
        index = this.#pageOf(id);
        place = placeIn(this.#pages[index]?.ids ?? [], id + 1n);
      }
    }
  }

  /** The index of the last page that begins with at most `id`, or else 0. */
  #pageOf(id: StreamId): number {
    const pages = this.#pages;
    let low = 0;
    let high = pages.length - 1;
    // Most IDs are new, and so belong at the end.
    if (high > 0 && pages[high]!.ids[0]! <= id) return high;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (pages[middle]!.ids[0]! <= id) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** The index of the first ID that is at least `id`. */
function placeIn(ids: readonly StreamId[], id: StreamId): number {
  let low = 0;
  let high = ids.length;
  if (high > 0 && ids[high - 1]! < id) return high;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ids[middle]! < id) low = middle + 1;
    else high = middle;
  }
  return low;
}
