/**
 * When the cron checks each node: on every tick while it has a pending ping or no link, otherwise by the time that its
 * next ping is due. A node is identified by its place, which is its index in `NodeTable.list`.
 */
export class NodeCheckSchedule {
  /** The Unix time of each node's next check, in ms. 0 means on every tick. */
  #atMs = new Float64Array(0);
  /** The nodes that are due on every tick. An entry is outdated if its time is no longer 0. */
  #everyTick: number[] = [];
  /** No node outside `#everyTick` is due before this time. */
  #nextMs = 0;

  /** Starts over with this number of nodes, which are all due. */
  begin(places: number): void {
    if (this.#atMs.length === places) this.#atMs.fill(0);
    else this.#atMs = new Float64Array(places);
    this.#everyTick = Array.from(this.#atMs.keys());
    this.#nextMs = Number.POSITIVE_INFINITY;
  }

  /** Schedules a node's next check. A time of 0 means the next tick. */
  set(place: number, timeMs: number): void {
    if (timeMs > 0) this.#nextMs = Math.min(this.#nextMs, timeMs);
    else if (this.#atMs[place] !== 0) this.#everyTick.push(place);
    this.#atMs[place] = timeMs;
  }

  /** Returns the nodes that are due, in ascending order. The caller must schedule each again with set(). */
  take(nowMs: number): readonly number[] {
    const due = this.#nextMs > nowMs ? this.#takeEveryTick() : this.#takeAll(nowMs);
    // A time other than 0 makes set(place, 0) add the node to `#everyTick` again.
    for (const place of due) this.#atMs[place] = TAKEN;
    return due;
  }

  #takeEveryTick(): readonly number[] {
    if (this.#everyTick.length === 0) return NONE;
    const places: number[] = [];
    let isAscending = true;
    let last = -1;
    for (const place of this.#everyTick) {
      if (this.#atMs[place] !== 0) continue;
      this.#atMs[place] = TAKEN;
      places.push(place);
      isAscending &&= place > last;
      last = place;
    }
    this.#everyTick = [];
    return isAscending ? places : places.sort((one, other) => one - other);
  }

  #takeAll(nowMs: number): readonly number[] {
    const places: number[] = [];
    let nextMs = Number.POSITIVE_INFINITY;
    for (let place = 0; place < this.#atMs.length; place++) {
      const atMs = this.#atMs[place] as number;
      if (atMs <= nowMs) places.push(place);
      else if (atMs < nextMs) nextMs = atMs;
    }
    this.#everyTick = [];
    this.#nextMs = nextMs;
    return places;
  }
}

const TAKEN = -1;
const NONE: readonly number[] = [];
