/** The maintenance notices of Redis Enterprise and Redis Cloud, as the items of a push message. */

import type { MaintenanceNotice, NoticeSlots, Place } from '../../../api/types/pushes.js';
import { describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import { type Duration, toMilliseconds } from '../../../base/duration.js';
import { SLOT_COUNT } from '../../../server/cluster/constants.js';
import { toByteString } from '../../../server/resp/byte-string.js';
import type { Reply } from '../../../server/resp/reply.js';
import { clientAddressOf } from '../nodes/client-address.js';

const CALL = 'push()';
const SLOTS = /^\d+(?:-\d+)?(?:,\d+(?:-\d+)?)*$/;

/**
 * Converts a maintenance notice to the items of a push message.
 * @param nextSequence returns the notice's sequence number, if the test gives none.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function itemsOfNotice(notice: MaintenanceNotice, nextSequence: () => number): Reply[] {
  const details = detailsOf(notice);
  const { sequence = nextSequence() } = notice;
  return [notice.notice, sequence, ...details];
}

function detailsOf(notice: MaintenanceNotice): Reply[] {
  switch (notice.notice) {
    case 'MOVING':
      return [secondsOf(notice.within), notice.to == null ? null : placeOf(notice.to)];
    case 'MIGRATING':
    case 'FAILING_OVER':
      return [secondsOf(notice.within), toByteString(notice.shards ?? '1')];
    case 'MIGRATED':
    case 'FAILED_OVER':
      return [toByteString(notice.shards ?? '1')];
    case 'SMIGRATING':
      return [slotsOf(notice.slots)];
    case 'SMIGRATED':
      return [notice.moves.map(({ from, to, slots }) => [placeOf(from), placeOf(to), slotsOf(slots)])];
  }
}

function secondsOf(within: Duration = '15s'): number {
  const seconds = toMilliseconds(within, 'within') / 1000;
  if (!Number.isInteger(seconds))
    throwInvalidArgument(CALL, `within must be whole seconds, got ${describeValue(within)}`);
  return seconds;
}

function placeOf(place: Place | string): string {
  if (typeof place === 'string') return toByteString(place);
  const { host, port } = clientAddressOf(place);
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

function slotsOf(slots: NoticeSlots): string {
  const text =
    typeof slots === 'object'
      ? slots.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',')
      : String(slots);
  const isRight =
    SLOTS.test(text) &&
    text.split(',').every((range) => {
      const [first = 0, last = first] = range.split('-').map(Number);
      return first <= last && last < SLOT_COUNT;
    });
  if (!isRight)
    throwInvalidArgument(
      CALL,
      `slots must be a hash slot, ranges such as [[0, 99], [200, 200]], or a string such as '0-99,200', got ${describeValue(slots)}`,
    );
  return text;
}
