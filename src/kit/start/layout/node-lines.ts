/**
 * Reads the lines of CLUSTER NODES or of a nodes.conf, as people paste them. Unlike the server's reader, it skips what
 * surrounds the table, and takes no damaged number for a good one. It drops the addresses, so nothing can contact them.
 */

import { describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import { SLOT_COUNT } from '../../../server/cluster/constants.js';
import { flagOfName } from '../../../server/cluster/describe/describe-nodes.js';
import { NodeFlag } from '../../../server/cluster/membership/node-flags.js';
import { isNodeId } from '../../../server/cluster/membership/node-id.js';
import { isSlot } from '../../../server/cluster/slots/slot-assignment.js';
import type { SlotRanges } from '../../../server/cluster/slots/slot-bitmap.js';

export interface ClusterNodesLine {
  /** Where the line is, for messages: `line 3 of layout`. */
  readonly place: string;
  readonly id: string;
  /** Bits of NodeFlag. */
  readonly flags: number;
  /** For a replica, the id of its master, or `-` if it has none. Null for a master. */
  readonly masterId: string | null;
  readonly slots: SlotRanges;
  /** The slots that are migrating from or to this node, each with the id of its target. */
  readonly openSlots: readonly { readonly slot: number; readonly to: string }[];
}

const MAX_BYTES = 4 * 1024 * 1024;
const FIXED_FIELDS = 8;
const FIELDS = 'an id, an address, flags, a master, three numbers, and connected or disconnected';

/** Matches what only a line of the table has: an id before further fields, or a role or a link state among its fields. */
const OF_TABLE =
  /^[\da-f]{20}\S*\s|[\s,](?:master|slave)\S{0,40}\s+(?:-\s+\d|[\da-f]{20})|\d\s+(?:dis)?connected\b/;
/**
 * Matches what is left of a wrapped or shortened line: slots, a part of an id, or an ellipsis. Piped output of CLUSTER SLOTS and
 * CLUSTER SHARDS has such lines too, so they count only beside a line of the table. Any other line is a prompt or the like.
 */
const FRAGMENT = /^[\da-f]{20}|^(?:\d[\d\s-]*|[\da-f]{4,}|\.{3,})$/;

/** @throws RedisTestClusterError INVALID_ARGUMENT for a damaged line, or for a text without a table. */
export function parseClusterNodesLines(call: string, text: string): ClusterNodesLine[] {
  if (text.length > MAX_BYTES || Buffer.byteLength(text) > MAX_BYTES)
    throwInvalidArgument(
      call,
      'the text of layout is larger than 4 MB. Pass the CLUSTER NODES of one node, and nothing else.',
    );
  // This also removes a byte order mark, and the mark of a quotation in a bug report.
  const trimmed = text.split(/\r?\n|\r/).map((line) => line.replace(/^[\s>]+/, '').trimEnd());
  if (trimmed.some((line) => OF_TABLE.test(line))) {
    let rangeCount = 0;
    return trimmed.flatMap((line, index) => {
      if (!OF_TABLE.test(line) && !FRAGMENT.test(line)) return [];
      const read = lineOf(call, `line ${index + 1} of layout`, line.split(/\s+/), SLOT_COUNT - rangeCount);
      rangeCount += read.slots.length;
      return read;
    });
  }
  if (text.includes('\0'))
    throwInvalidArgument(
      call,
      "layout has no line of CLUSTER NODES. If it comes from a UTF-16 file, as PowerShell writes, read that with 'utf16le'.",
    );
  return throwInvalidArgument(
    call,
    `layout has no line of CLUSTER NODES, got ${describeValue(text)}. Pass the text that "redis-cli cluster nodes" prints, or that of a nodes.conf. A file name is not read, so in code write readFileSync(name, 'utf8').`,
  );
}

/** @param maxRanges how many slot ranges the line may have, after those of the lines before it. */
function lineOf(call: string, place: string, words: readonly string[], maxRanges: number): ClusterNodesLine {
  const damaged = (problem: string): never =>
    throwInvalidArgument(
      call,
      `${place} is damaged: ${problem}. Pass each line whole, as the server wrote it.`,
    );
  const [id = '', _address, flagNames = '', master = ''] = words;
  if (!isNodeId(id)) damaged(`it must begin with a node id of 40 characters, got ${describeValue(id)}`);
  if (!/^\d+ \d+ \d+ (?:dis)?connected$/.test(words.slice(4, FIXED_FIELDS).join(' ')))
    damaged(`it must have ${FIELDS}`);
  if (master !== '-' && !isNodeId(master))
    damaged(`its master must be - or a node id, got ${describeValue(master)}`);
  let flags = 0;
  for (const name of flagNames.split(','))
    flags |= flagOfName(name) ?? damaged(`${describeValue(name)} is no flag`);

  const slots: [number, number][] = [];
  const openSlots: { slot: number; to: string }[] = [];
  for (const word of words.slice(FIXED_FIELDS)) {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(word) ?? [];
    const [, open, direction, other = ''] = /^\[(\d+)-([<>])-(\w+)\]$/.exec(word) ?? [];
    if (isSlot(Number(first)) && isSlot(Number(last))) slots.push([Number(first), Number(last)]);
    else if (isSlot(Number(open)) && isNodeId(other))
      openSlots.push({ slot: Number(open), to: direction === '>' ? other : id });
    else damaged(`${describeValue(word)} is no slot or range of slots from 0 to ${SLOT_COUNT - 1}`);
    if (slots.length > maxRanges)
      throwInvalidArgument(
        call,
        `up to ${place}, the text has more ranges than the ${SLOT_COUNT} slots of a cluster. List each slot once, and pass the table of one node only.`,
      );
  }
  return { place, id, flags, masterId: flags & NodeFlag.REPLICA ? master : null, slots, openSlots };
}
