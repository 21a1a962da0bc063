/** The places that write. A place is one line of code with one command, script or transaction, whatever its keys. */
import { escaped } from '../../../base/arguments.js';
import { familyOf, hashOf } from '../run/command-facts.js';
import { type Frame, placeOf } from '../stack-frames.js';
import { keyPatternOf } from '../trace.js';
import { fileOf, type Sender, type Senders } from './senders.js';
import type { Write } from './wire.js';

/** A repeat of these changes no data, and code seldom looks at their reply. */
const MILD = /^(?:HSET|[SZ]ADD|DEL|UNLINK|HDEL|M?SET|HMSET|P?SETEX|P?EXPIRE(?:AT)?)$/;

export interface Place {
  /** For a replay. It stays the same when lines move. */
  id: string;
  readonly frame: Frame | null;
  readonly writes: [Write, ...Write[]];
  /** Other code sends writes that only their order tells from its own. */
  isShared: boolean;
}

/** `file:line`. */
export function sourceOf({ frame }: Place): string | null {
  return frame === null ? null : escaped(placeOf(frame));
}

export function isHarmless({ writes }: Place): boolean {
  return writes.every(({ isBlind }) => isBlind);
}

export function isMild({ writes }: Place): boolean {
  return writes.every(
    ({ name, kind, calls, isBlind }) =>
      !/EVAL|FCALL/.test(kind) && (name !== 'SET' || isBlind) && calls.every((call) => MILD.test(call.name)),
  );
}

export class Places {
  /** Those that are most likely to have a bug come first. */
  readonly all: readonly Place[];
  /** The number of places in test files. */
  readonly inTests: number;
  readonly #byKey = new Map<string, Place>();
  readonly #byWrite = new Map<Write, Place>();
  /** For each description, the places of the writes that it fits, in order. Null: a test, or an unknown line. */
  readonly #owners = new Map<string, (Place | null)[]>();

  constructor(writes: readonly Write[], senders: Senders) {
    const sent = writes.map((write) => [write, senders.of(write.position)] as const);
    const located = new Set(sent.flatMap(([{ kind }, sender]) => (sender === null ? [] : kind)));
    const inTests = new Set<string>();
    for (const [write, sender] of sent) {
      if (sender?.isTest) inTests.add(keyOf(write, sender));
      // Without a line, it most likely comes from one of the known places, or from a test.
      const isLeftOut = sender === null ? located.has(write.kind) : sender.isTest;
      const place = isLeftOut ? null : this.#add(write, sender);
      for (const description of descriptionsOf(write))
        if (!this.#owners.get(description)?.push(place)) this.#owners.set(description, [place]);
    }
    this.inTests = inTests.size;
    for (const [description, owners] of this.#owners) {
      const distinct = new Set(owners);
      if (distinct.size === 1) continue;
      for (const place of distinct) if (place !== null) place.isShared = true;
      // A random key has a digit in one run and none in the next, so the order within a pattern means nothing.
      if (description.startsWith('pattern ')) this.#owners.delete(description);
    }
    const all = [...this.#byKey.values()];
    nameAll(all);
    this.all = all.sort((one, other) => rankOf(one) - rankOf(other));
  }

  /** For a write of the recorded run. */
  of(write: Write): Place | undefined {
    return this.#byWrite.get(write);
  }

  /** How often the same bytes had an effect in the recorded run. */
  countOf(write: Write): number {
    return this.#owners.get(descriptionsOf(write)[0] as string)?.length ?? 0;
  }

  /** For a write of a later run that has noted its senders. */
  at(write: Write, sender: Sender): Place | undefined {
    return this.#byKey.get(keyOf(write, sender));
  }

  /**
   * For one later run, which has to decide before any stack is known. Call the result with each first attempt that had an effect.
   * The most specific description that was recorded decides, and among equal writes their order.
   */
  recognizer(): (write: Write) => Place | null {
    const counts = new Map<string, number>();
    return (write) => {
      let found: Place | null | undefined;
      for (const description of descriptionsOf(write)) {
        const owners = this.#owners.get(description);
        if (owners === undefined) continue;
        const nth = counts.get(description) ?? 0;
        counts.set(description, nth + 1);
        if (found === undefined) found = owners[Math.min(nth, owners.length - 1)];
      }
      return found ?? null;
    };
  }

  #add(write: Write, sender: Sender | null): Place {
    const key = keyOf(write, sender);
    let place = this.#byKey.get(key);
    if (place === undefined) {
      place = { id: '', frame: sender?.frame ?? null, writes: [write], isShared: false };
      this.#byKey.set(key, place);
    } else place.writes.push(write);
    this.#byWrite.set(write, place);
    return place;
  }
}

/** Without a line, the prefix of the key has to tell places apart. */
function keyOf(write: Write, sender: Sender | null): string {
  return `${write.kind} ${sender === null ? prefixOf(write) : placeOf(sender.frame)}`;
}

export function prefixOf(write: Pick<Write, 'keys'>): string {
  return keyPatternOf(write).replace(/:.*/s, ':');
}

/** The most specific comes first. */
function descriptionsOf(write: Write): string[] {
  const { kind, fingerprint, signatures } = write;
  return [
    `=${fingerprint}`,
    `key ${signatures[0]}`,
    `pattern ${keyPatternOf(write)}`,
    `prefix ${prefixOf(write)}`,
    '',
  ].map((part) => `${part} ${kind}`);
}

function nameAll(places: readonly Place[]): void {
  const counts = new Map<string, number>();
  for (const place of places.toSorted((one, other) => (one.frame?.line ?? 0) - (other.frame?.line ?? 0))) {
    const [write] = place.writes;
    const hash = hashOf([write.kind, place.frame === null ? prefixOf(write) : fileOf(place.frame)]);
    const nth = (counts.get(hash) ?? 0) + 1;
    counts.set(hash, nth);
    place.id = `${familyOf(write.name).replace(/\W/g, '_')}.${hash}.${nth}`;
  }
}

function rankOf(place: Place): number {
  return (isMild(place) ? 2 : 0) + (place.frame?.library === null ? 0 : 1);
}
