/** Turns the option `layout` into shards, and checks that every slot has exactly one master. */

import { MAX_NODES } from '../../../api/start-options.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { abbreviateSlotRanges, slotRangeText } from '../../../base/slot-text.js';
import { SLOT_COUNT } from '../../../server/cluster/constants.js';
import type { SlotRanges } from '../../../server/cluster/slots/slot-bitmap.js';
import type { BackendOptions } from '../../backends/backend.js';
import type { InitialShard } from '../../topologies/cluster/formation.js';
import { layoutOfText } from './text-layout.js';

/** One master of the option `layout`, with its replicas. */
export interface ShardLayout {
  /**
   * Its slots as inclusive ranges, like `node.slots`: `[[0, 99], [200, 200]]`, or `[]` for none. If no entry has
   * `slots`, they are split evenly. Otherwise each entry needs them.
   */
  readonly slots?: readonly (readonly number[])[] | undefined;
  /** The number of its replicas. Default: the option `replicas`, or else 1. */
  readonly replicas?: number | undefined;
}

interface Layout {
  readonly shards: readonly InitialShard[];
  /** The warning about what a text describes and the start does not copy. */
  readonly warning: string | null;
}

/** The slots of one master. `place` is its entry or line, for errors. */
interface Claim {
  readonly place: string;
  readonly slots: SlotRanges;
}

/**
 * Call it before the types are checked, which copies every entry.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function checkLayoutSize(call: string, layout: unknown): void {
  if (!Array.isArray(layout)) return;
  if (layout.length > MAX_NODES)
    throwInvalidArgument(call, `layout has ${layout.length} masters; the maximum is ${MAX_NODES} nodes`);
  const ranges = layout.reduce(
    (sum, shard) => sum + (Array.isArray(shard?.slots) ? shard.slots.length : 0),
    0,
  );
  if (ranges > SLOT_COUNT)
    throwInvalidArgument(
      call,
      `layout has more ranges than the ${SLOT_COUNT} slots of a cluster. List each slot once.`,
    );
}

/**
 * @param options their types have been checked.
 * @throws RedisTestClusterError INVALID_ARGUMENT, with the entry or the line.
 */
export function readLayout(
  call: string,
  layout: string | readonly ShardLayout[],
  options: {
    readonly masters?: number;
    readonly replicas?: number;
    readonly formed?: boolean;
    readonly config?: BackendOptions['config'];
  },
): Layout {
  if (options.masters != null)
    throwInvalidArgument(
      call,
      'layout cannot be combined with masters, because it lists the masters itself. Leave out their number.',
    );
  if (options.formed === false)
    throwInvalidArgument(
      call,
      'layout cannot be combined with formed: false, whose nodes have no slots or replicas. Leave out one of them.',
    );
  if (typeof layout === 'string') {
    const ofText = layoutOfText(call, layout, options.config ?? {});
    checkCoverage(call, ofText.shards, 'Pass the whole table, or add them to the line of a master.');
    return ofText;
  }
  const shards = layout.map(({ slots, replicas }, index) => ({
    place: `layout[${index}]`,
    // The ranges are copied, so that a reset is not affected if the caller changes the arrays later.
    slots: slots?.map(([first, last]) => [first, last] as [number, number]),
    replicas: replicas ?? options.replicas ?? 1,
  }));
  const claims = shards.flatMap(({ place, slots }) => (slots === undefined ? [] : { place, slots }));
  if (claims.length > 0) {
    const lacking = shards.find(({ slots }) => slots === undefined);
    if (lacking !== undefined)
      throwInvalidArgument(
        call,
        `${lacking.place} needs slots, because ${claims[0]?.place} has them. For a master without slots, write slots: [].`,
      );
    checkCoverage(call, claims, 'Add them to an entry.');
  }
  return { shards, warning: null };
}

function checkCoverage(call: string, claims: readonly Claim[], remedyForGap: string): void {
  const ranges = claims
    .flatMap(({ place, slots }) => slots.map(([first, last]) => ({ place, first, last })))
    .sort((one, other) => one.first - other.first);
  const backwards = ranges.find(({ first, last }) => last < first);
  if (backwards !== undefined) {
    const { place, first, last } = backwards;
    throwInvalidArgument(
      call,
      `${place} has the range ${first}-${last}, which ends before it begins. Put the lower slot first.`,
    );
  }
  const gaps: (readonly [number, number])[] = [];
  let before = { place: '', last: -1 };
  let besideGap = '';
  for (const range of [...ranges, { place: '', first: SLOT_COUNT, last: SLOT_COUNT }]) {
    const { place, first, last } = range;
    if (first <= before.last) {
      const slots = slotsText([[first, Math.min(last, before.last)]]);
      const fact =
        place === before.place
          ? `${place} lists ${slots} twice`
          : `${before.place} and ${place} both have ${slots}`;
      throwInvalidArgument(call, `${fact}. List each slot once; a range includes its last slot.`);
    }
    if (first > before.last + 1) {
      gaps.push([before.last + 1, first - 1]);
      besideGap ||= before.place || place;
    }
    before = range;
  }
  if (gaps.length > 0)
    throwInvalidArgument(
      call,
      `no master in layout has ${slotsText(gaps)}${besideGap && `, next to a range of ${besideGap}`}. A cluster needs all slots from 0 to ${SLOT_COUNT - 1}. ${remedyForGap}`,
    );
}

function slotsText(ranges: SlotRanges): string {
  const text = abbreviateSlotRanges(ranges.map(slotRangeText));
  return /^\d+$/.test(text) ? `slot ${text}` : `the slots ${text}`;
}
