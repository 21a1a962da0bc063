/** What the page knows, as signals; every part draws itself from these. */
import { computed, signal } from '@preact/signals';
import type { ApiEvent } from '../report/api-event.js';
import type { NodePicture, Picture } from '../report/picture.js';
import { type PictureChanges, withChanges } from '../report/picture-changes.js';
import type { Source } from './source.js';

export interface Notice {
  readonly text: string;
  readonly isError: boolean;
}

/** A move of a slot that was stopped on its way. */
export interface SlotMove {
  readonly handle: number;
  readonly slot: number;
  readonly source: string;
  readonly target: string;
  readonly state: string;
  readonly left: number;
}

/** Events that the page keeps. */
const MOST_EVENTS = 20_000;
const LOOK_EVERY_MS = 1000;
const LOOK_SOON_MS = 60;
/** A great cluster takes long to be looked at: so much of the time at most it is looked at. */
const LARGEST_SHARE = 0.2;

export const source = signal<Source | null>(null);
export const picture = signal<Picture | null>(null);
export const events = signal<readonly ApiEvent[]>([]);
/** Name of the node that is looked at closely. */
export const selected = signal<string | null>(null);
export const notice = signal<Notice | null>(null);
/** A call is under way. */
export const isBusy = signal(false);
export const move = signal<SlotMove | null>(null);

export const isAlive = computed(() => source.value?.isAlive === true);
export const isStandalone = computed(() => picture.value?.topology === 'standalone');
export const selectedNode = computed<NodePicture | null>(
  () => picture.value?.nodes.find(({ name }) => name === selected.value) ?? null,
);
/** Zero of the timeline. */
export const startMs = computed(() => picture.value?.startMs ?? 0);
/** As one text: whoever needs the names alone is left in peace while these are the same. */
const allNames = computed(() => (picture.value?.nodes ?? []).map(({ name }) => name).join(' '));
export const nodeNames = computed<readonly string[]>(() => allNames.value.split(' ').filter(Boolean));
/** What nodes are called on the page: by their ports, where these tell them apart. */
export const shortNames = computed<ReadonlyMap<string, string>>(() => {
  const names = nodeNames.value;
  const portOf = (name: string): string => name.slice(name.lastIndexOf(':') + 1);
  const isClear = new Set(names.map(portOf)).size === names.length;
  return new Map(names.map((name) => [name, isClear ? portOf(name) : name]));
});

export function shortName(name: string | null): string {
  return name === null ? 'none' : (shortNames.value.get(name) ?? name);
}

let isLooking = false;
let looksAgain = false;
/** The picture that is known. */
let pictureNumber = 0;
let restUntilMs = 0;

/** Brings the picture up to date; a second wish while it does so is one more look. */
export async function look(): Promise<void> {
  if (isLooking) {
    looksAgain = true;
    return;
  }
  isLooking = true;
  try {
    do {
      looksAgain = false;
      await new Promise((resolve) => setTimeout(resolve, restUntilMs - performance.now()));
      const beginMs = performance.now();
      const changes = await source.value?.call<PictureChanges>('pictureChanges', { since: pictureNumber });
      if (changes !== undefined) {
        pictureNumber = changes.number;
        picture.value = withChanges(picture.value, changes);
      }
      const nowMs = performance.now();
      restUntilMs = nowMs + (nowMs - beginMs) * (1 / LARGEST_SHARE - 1);
    } while (looksAgain);
    if (notice.value?.text.startsWith('The cluster does not answer') === true) notice.value = null;
  } catch (error) {
    notice.value = { text: (error as Error).message, isError: true };
  } finally {
    isLooking = false;
  }
}

export function begin(from: Source): void {
  source.value = from;
  from.listen((news) => {
    events.value = [...events.value, ...news].slice(-MOST_EVENTS);
    setTimeout(() => void look(), LOOK_SOON_MS);
  });
  void look();
  if (from.isAlive)
    setInterval(() => {
      if (document.visibilityState === 'visible') void look();
    }, LOOK_EVERY_MS);
}

/**
 * Does something to the cluster, and shows what came of it.
 * @param done what to say when it worked; left out, what is to be seen says enough.
 * @returns what the call gave; undefined when it failed, which the page says.
 */
export async function act<T>(verb: string, params: object = {}, done?: string): Promise<T | undefined> {
  isBusy.value = true;
  notice.value = null;
  try {
    const result = await source.value?.call<T>(verb, params);
    if (done !== undefined) notice.value = { text: done, isError: false };
    return result;
  } catch (error) {
    notice.value = { text: (error as Error).message, isError: true };
    return undefined;
  } finally {
    isBusy.value = false;
    await look();
  }
}
