/** Parses the arguments of HOTKEYS START, with errors in Redis's order. */
import { SLOT_COUNT } from '../../cluster/constants.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { INVALID_OR_OUT_OF_RANGE_SLOT, SYNTAX_ERROR } from '../../resp/errors/index.js';
import { parseIntegerInRange } from '../../resp/integer.js';
import { ErrorReply } from '../../resp/reply.js';
import type { HotKeysOptions } from './hot-keys.js';

const MAX_KEYS = 64;
const MAX_SECONDS = 1_000_000;

const METRICS_MISSING = new ErrorReply('ERR METRICS parameter is required');
const METRICS_COUNT = new ErrorReply('ERR METRICS count must be > 0 and <= 2');
const METRICS_UNKNOWN = new ErrorReply('ERR METRICS no valid metrics passed. Supported: CPU|NET');
const METRICS_DIFFER = new ErrorReply('ERR METRICS count does not match number of metric types provided');
const TOP_OUT_OF_RANGE = new ErrorReply(`ERR COUNT must be between 1 and ${MAX_KEYS}`);
const DURATION_OUT_OF_RANGE = new ErrorReply(`ERR DURATION must be between 1 and ${MAX_SECONDS}`);
const SAMPLE_NOT_POSITIVE = new ErrorReply('ERR SAMPLE ratio must be positive');
const SLOTS_OUTSIDE_CLUSTER = new ErrorReply('ERR SLOTS parameter cannot be used in non-cluster mode');
const SLOTS_OUT_OF_RANGE = new ErrorReply(`ERR SLOTS count must be between 1 and ${SLOT_COUNT}`);
const SLOTS_DIFFER = new ErrorReply('ERR not enough slot numbers provided');
const DUPLICATE_SLOT = new ErrorReply('ERR duplicate slot number');

type Options = { -readonly [Name in keyof HotKeysOptions]: HotKeysOptions[Name] };

/** The slots that this node owns; null without cluster mode. */
type OwnSlots = { has(slot: number): boolean } | null;

export function parseHotKeysOptions(
  argv: readonly ByteString[],
  ownSlots: OwnSlots,
): HotKeysOptions | ErrorReply {
  const word = (at: number): string => toLowerAscii(asCString(argv[at] ?? ''));
  if (word(2) !== 'metrics' || argv.length < 4) return METRICS_MISSING;
  const count = parseIntegerInRange(argv[3]!, 1, 2);
  if (count === null) return METRICS_COUNT;
  if (argv.length - 4 < count) return METRICS_DIFFER;
  const metrics: string[] = [];
  let at = 4;
  // Unknown metrics are ignored as long as one is valid.
  for (; at < 4 + count; at++) {
    if (metrics.includes(word(at)))
      return new ErrorReply(`ERR METRICS ${word(at).toUpperCase()} defined more than once!`);
    if (word(at) === 'cpu' || word(at) === 'net') metrics.push(word(at));
  }
  if (metrics.length === 0) return METRICS_UNKNOWN;
  const options: Options = {
    countsCpu: metrics.includes('cpu'),
    countsNet: metrics.includes('net'),
    top: 10,
    durationS: 0,
    sampleRatio: 1,
    slots: null,
  };
  while (at < argv.length) {
    const taken = takeOption(options, word(at), argv.slice(at + 1), ownSlots);
    if (taken instanceof ErrorReply) return taken;
    at += 1 + taken;
  }
  return options;
}

/** @returns how many arguments follow the option's name. */
function takeOption(
  options: Options,
  name: string,
  rest: readonly ByteString[],
  ownSlots: OwnSlots,
): number | ErrorReply {
  const [value] = rest;
  if (value === undefined) return SYNTAX_ERROR;
  const number = (greatest: number): number | null => parseIntegerInRange(value, 1, greatest);
  switch (name) {
    case 'count': {
      const top = number(MAX_KEYS);
      if (top === null) return TOP_OUT_OF_RANGE;
      options.top = top;
      return 1;
    }
    case 'duration': {
      const seconds = number(MAX_SECONDS);
      if (seconds === null) return DURATION_OUT_OF_RANGE;
      options.durationS = seconds;
      return 1;
    }
    case 'sample': {
      const ratio = number(Number.MAX_SAFE_INTEGER);
      if (ratio === null) return SAMPLE_NOT_POSITIVE;
      options.sampleRatio = ratio;
      return 1;
    }
    case 'slots': {
      if (ownSlots === null) return SLOTS_OUTSIDE_CLUSTER;
      const slots = slotsOf(rest, ownSlots);
      if (slots instanceof ErrorReply) return slots;
      options.slots = slots;
      return 1 + slots.length;
    }
    default:
      return SYNTAX_ERROR;
  }
}

function slotsOf(
  [countText = '', ...rest]: readonly ByteString[],
  ownSlots: NonNullable<OwnSlots>,
): number[] | ErrorReply {
  const count = parseIntegerInRange(countText, 1, SLOT_COUNT);
  if (count === null) return SLOTS_OUT_OF_RANGE;
  if (rest.length < count) return SLOTS_DIFFER;
  const slots: number[] = [];
  for (const text of rest.slice(0, count)) {
    const slot = parseIntegerInRange(text, 0, SLOT_COUNT - 1);
    if (slot === null) return INVALID_OR_OUT_OF_RANGE_SLOT;
    if (!ownSlots.has(slot)) return new ErrorReply(`ERR slot ${slot} not handled by this node`);
    if (slots.includes(slot)) return DUPLICATE_SLOT;
    slots.push(slot);
  }
  return slots.sort((a, b) => a - b);
}
