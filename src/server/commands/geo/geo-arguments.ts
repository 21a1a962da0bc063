/** Positions, distances and units in the arguments of the geo commands (geo.c). */
import type { SortedSetValue } from '../../keyspace/values/sorted-set-value.js';
import type { RedisVersion } from '../../releases/releases.js';
import { perRelease, since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import {
  BOX_NEGATIVE,
  HEIGHT_NOT_NUMERIC,
  invalidPosition,
  NOT_A_FLOAT,
  RADIUS_NEGATIVE,
  RADIUS_NOT_NUMERIC,
  UNSUPPORTED_UNIT,
  WIDTH_NOT_NUMERIC,
} from '../../resp/errors/index.js';
import { formatHumanDouble } from '../../resp/long-double.js';
import { formatFixedPoint, formatShortestDigits } from '../../resp/number-format.js';
import { DoubleReply, ErrorReply, type Reply } from '../../resp/reply.js';
import type { SearchShape } from '../../structures/geo-search.js';
import {
  type GeoPosition,
  LATITUDE_LIMIT,
  LONGITUDE_LIMIT,
  scoreToPosition,
} from '../../structures/geohash.js';

const formatOfPositions = perRelease(formatHumanDouble, [since({ redis: '8.0.0' }), formatShortestDigits]);

/** The search area without its center. */
export type SearchSize = Omit<SearchShape, 'center'>;

const ignoresCaseOfUnits = since('7.0');
const UNIT_METERS: ReadonlyMap<string, number> = new Map([
  ['m', 1],
  ['km', 1000],
  ['ft', 0.3048],
  ['mi', 1609.34],
]);

/** The decimal places of a printed distance. */
const DISTANCE_DIGITS = 4;
/** How Redis prints a NaN distance, which antipodal points can give. */
const DISTANCE_NAN = '-922337203685477.5808';

/** Parses the longitude at argv[start], and the latitude after it. */
export function parsePosition(
  argv: readonly ByteString[],
  start: number,
  version: RedisVersion,
): GeoPosition | ErrorReply {
  const longitude = parseDouble(argv[start]!, version);
  const latitude = longitude === null ? null : parseDouble(argv[start + 1]!, version);
  if (longitude === null || latitude === null) return NOT_A_FLOAT;
  return Math.abs(longitude) > LONGITUDE_LIMIT || Math.abs(latitude) > LATITUDE_LIMIT
    ? invalidPosition(longitude, latitude)
    : { longitude, latitude };
}

/** Returns the unit's length in meters. */
export function parseDistanceUnit(text: ByteString, version: RedisVersion): number | ErrorReply {
  const unit = asCString(text);
  return UNIT_METERS.get(ignoresCaseOfUnits(version) ? toLowerAscii(unit) : unit) ?? UNSUPPORTED_UNIT;
}

/** Parses the radius and unit at argv[start]. */
export function parseRadius(
  argv: readonly ByteString[],
  start: number,
  version: RedisVersion,
): SearchSize | ErrorReply {
  const radius = parseDouble(argv[start]!, version);
  if (radius === null) return RADIUS_NOT_NUMERIC;
  if (radius < 0) return RADIUS_NEGATIVE;
  const unitMeters = parseDistanceUnit(argv[start + 1]!, version);
  return unitMeters instanceof ErrorReply ? unitMeters : { radius, box: null, unitMeters };
}

/** Parses the width, height and unit at argv[start]. */
export function parseBox(
  argv: readonly ByteString[],
  start: number,
  version: RedisVersion,
): SearchSize | ErrorReply {
  const width = parseDouble(argv[start]!, version);
  if (width === null) return WIDTH_NOT_NUMERIC;
  const height = parseDouble(argv[start + 1]!, version);
  if (height === null) return HEIGHT_NOT_NUMERIC;
  if (height < 0 || width < 0) return BOX_NEGATIVE;
  const unitMeters = parseDistanceUnit(argv[start + 2]!, version);
  return unitMeters instanceof ErrorReply ? unitMeters : { radius: 0, box: { width, height }, unitMeters };
}

/** Returns null if the member is missing. */
export function positionOfMember(set: SortedSetValue, member: ByteString): GeoPosition | null {
  const score = set.score(member);
  return score === undefined ? null : scoreToPosition(score);
}

export function positionReply({ longitude, latitude }: GeoPosition, version: RedisVersion): Reply {
  const format = formatOfPositions(version);
  return [longitude, latitude].map((value) => new DoubleReply(value, format(value)));
}

export function distanceReply(distance: number): ByteString {
  return Number.isNaN(distance) ? DISTANCE_NAN : formatFixedPoint(distance, DISTANCE_DIGITS);
}
