// The letters of notify-keyspace-events (https://redis.io/docs/latest/develop/use/keyspace-notifications/, notify.c).

import type { RedisVersion } from '../releases/releases.js';
import { perRelease, since, until } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';

/** Event classes in the order in which CONFIG GET prints them. `m` (key misses) and `n`, `o`, `c` (keys that are new, overwritten, of another type) are not part of `A`... */
const CLASSES = 'g$lshzxetdanoc';
/** ...but only `m` is printed apart. */
const ALL = 'g$lshzxetda';
/** What is published where, and key misses; printed last. */
const TARGETS = 'KEmSTIV';

/** `a` (arrays, part of `A`) and `S`, `T`, `I`, `V` (the channels that name hash fields). */
export const hasSubkeyEvents = since({ redis: '8.8.0' });
const missingLetters = perRelease(
  'ocaSTIV',
  [hasSubkeyEvents, ''],
  [since({ redis: '8.2.0' }), 'aSTIV'],
  [until('7.0'), 'nocaSTIV'],
);

/** The letters asked for, with `A` kept and spelled out. Null: the release does not know one of them. */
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
  // With A, n, o and c are not printed: Redis forgets them there.
  const printed = (asked.includes('A') ? 'A' : CLASSES) + TARGETS;
  return [...printed].filter((letter) => asked.includes(letter)).join('');
}
