/** The maintenance notices of Redis Enterprise and Redis Cloud, as clients get them: what a test says, turned into the items of a push. */

import { checkOptions, invalid, type OptionNames, show } from '../../base/arguments.js';
import { type Duration, toMilliseconds } from '../../base/duration.js';
import type { SlotRanges } from '../../cluster/slots/slot-bitmap.js';
import type { MaintenanceNotice, NoticeSlots, Place } from '../../protocol/types/pushes.js';
import { toByteString } from '../../resp/byte-string.js';
import type { Reply } from '../../resp/reply.js';

type Word = MaintenanceNotice['notice'];

const CALL = 'push()';
const TIMED = ['notice', 'sequence', 'within', 'shards'];
const DONE = ['notice', 'sequence', 'shards'];
const OPTIONS: Readonly<Record<Word, readonly string[]>> = {
  MOVING: ['notice', 'sequence', 'to', 'within'],
  MIGRATING: TIMED,
  MIGRATED: DONE,
  FAILING_OVER: TIMED,
  FAILED_OVER: DONE,
  SMIGRATING: ['notice', 'sequence', 'slots'],
  SMIGRATED: ['notice', 'sequence', 'moves'],
};
const MOVE: OptionNames<{ from: string; to: string; slots: string }> = { from: true, to: true, slots: true };
const LAST_SLOT = 16_383;
const SLOTS = /^\d+(?:-\d+)?(?:,\d+(?:-\d+)?)*$/;

/**
 * @param nextSequence its number, when the test gives none.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function itemsOfNotice(notice: MaintenanceNotice, nextSequence: () => number): Reply[] {
  const word = notice.notice;
  if (!Object.hasOwn(OPTIONS, word))
    invalid(CALL, `notice must be one of ${Object.keys(OPTIONS).join(', ')}, got ${show(word)}`);
  checkOptions(`${CALL} ${word}`, notice, OPTIONS[word]);
  const details = detailsOf(notice);
  const { sequence = nextSequence() } = notice;
  if (!Number.isSafeInteger(sequence) || sequence < 0)
    invalid(CALL, `sequence must be a whole number from 0 on, got ${show(sequence)}`);
  return [word, sequence, ...details];
}

function detailsOf(notice: MaintenanceNotice): Reply[] {
  switch (notice.notice) {
    case 'MOVING':
      return [secondsOf(notice.within), notice.to == null ? null : placeOf('to', notice.to)];
    case 'MIGRATING':
    case 'FAILING_OVER':
      return [secondsOf(notice.within), shardsOf(notice.shards)];
    case 'MIGRATED':
    case 'FAILED_OVER':
      return [shardsOf(notice.shards)];
    case 'SMIGRATING':
      return [slotsOf(notice.slots)];
    case 'SMIGRATED':
      if (!Array.isArray(notice.moves) || notice.moves.length === 0)
        invalid(CALL, `moves must be a list of { from, to, slots }, got ${show(notice.moves)}`);
      return [
        notice.moves.map((move) => {
          checkOptions(`${CALL} moves`, move, MOVE);
          return [placeOf('from', move.from), placeOf('to', move.to), slotsOf(move.slots)];
        }),
      ];
  }
}

function secondsOf(within: Duration = '15s'): number {
  const seconds = toMilliseconds(within, 'within') / 1000;
  if (!Number.isInteger(seconds))
    invalid(CALL, `within goes over the wire in whole seconds, got ${show(within)}`);
  return seconds;
}

function shardsOf(shards = '1'): string {
  if (typeof shards !== 'string') invalid(CALL, `shards must be a text such as '1', got ${show(shards)}`);
  return toByteString(shards);
}

function placeOf(name: string, place: Place | string): string {
  if (typeof place === 'string' && /.:\d+$/.test(place)) return toByteString(place);
  if (typeof place !== 'object' || typeof place?.port !== 'number')
    invalid(CALL, `${name} must be a node or a place such as '127.0.0.1:7000', got ${show(place)}`);
  const { host, port } = place;
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

function slotsOf(slots: NoticeSlots): string {
  const text = Array.isArray(slots)
    ? (slots as SlotRanges).map((range) => (Array.isArray(range) ? textOf(range) : '')).join(',')
    : String(slots);
  const isRight =
    SLOTS.test(text) &&
    text.split(',').every((range) => {
      const [first = 0, last = first] = range.split('-').map(Number);
      return first <= last && last <= LAST_SLOT;
    });
  if (!isRight)
    invalid(
      CALL,
      `slots must be a hash slot, ranges such as [[0, 99], [200, 200]], or a text such as '0-99,200', got ${show(slots)}`,
    );
  return text;
}

function textOf([first, last]: readonly number[]): string {
  return first === last ? String(first) : `${first}-${last}`;
}
