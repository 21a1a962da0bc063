// The letters of notify-keyspace-events (https://redis.io/docs/latest/develop/use/keyspace-notifications/, notify.c).

import type { RedisVersion } from '../releases/releases.js';
import { perRelease, since, until } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';

/**
 * The event classes in the order in which CONFIG GET prints them. `n` (new), `o` (overwritten) and `c` (type changed) are not
 * part of `A`.
 */
const CLASSES = 'g$lshzxetdanoc';
/** The classes that `A` stands for. */
const ALL = 'g$lshzxetda';
/** The letters that choose channels, and `m` (key misses). They are printed last, even with `A`. */
const TARGETS = 'KEmSTIV';

/** Whether the release knows `a` (arrays, part of `A`) and `S`, `T`, `I`, `V` (channels that name hash fields). */
export const hasSubkeyEvents = since({ redis: '8.8.0' });
const missingLetters = perRelease(
  'ocaSTIV',
  [hasSubkeyEvents, ''],
  [since({ redis: '8.2.0' }), 'aSTIV'],
  [until('7.0'), 'nocaSTIV'],
);

/** The requested letters, with `A` both kept and expanded; null if the release does not know one. */
export function parseKeyspaceEvents(letters: ByteString, version: RedisVersion): string | null {
  const isKnown = (letter: string): boolean =>
    `A${CLASSES}${TARGETS}`.includes(letter) && !missingLetters(version).includes(letter);
  const asked = new Set(letters);
  if (![...asked].every(isKnown)) return null;
  const all = [...ALL].filter(isKnown);
  const hasAll = asked.has('A') || all.every((letter) => asked.has(letter));
  return [...(hasAll ? new Set(['A', ...all, ...asked]) : asked)].join('');
}

/** The canonical spelling of what `parseKeyspaceEvents` returned, as CONFIG GET prints it. */
export function formatKeyspaceEvents(asked: string): string {
  // With `A`, Redis omits `n`, `o` and `c` from the text.
  const printed = (asked.includes('A') ? 'A' : CLASSES) + TARGETS;
  return [...printed].filter((letter) => asked.includes(letter)).join('');
}
