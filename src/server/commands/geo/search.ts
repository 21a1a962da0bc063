/** Searches by distance: GEOSEARCH, GEOSEARCHSTORE, and the older GEORADIUS and GEORADIUSBYMEMBER. https://redis.io/docs/latest/commands/geosearch/ */
import { SortedSetValue } from '../../keyspace/values/sorted-set-value.js';
import type { RedisVersion } from '../../releases/releases.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Distance } from '../../structures/geo-distance.js';
import { cellsCovering, distanceWithin, type SearchShape } from '../../structures/geo-search.js';
import { type GeohashCell, type GeoPosition, scoresOf, scoreToPosition } from '../../structures/geohash.js';
import { sortFirst } from '../../structures/partial-sort.js';
import type { RankedEntry } from '../../structures/ranked-tree.js';
import type { CommandContext } from '../context.js';
import { ranksWithin, scoresBetween } from '../sorted-set/range-bounds.js';
import {
  deleteResult,
  sortedSetForRead,
  sortedSetLimits,
  storeResult,
} from '../sorted-set/sorted-set-lookup.js';
import { distanceReply, positionReply } from './geo-arguments.js';
import { type GeoSearchRequest, type GeoSearchVariant, parseGeoSearch } from './search-arguments.js';

interface Found {
  readonly entry: RankedEntry;
  readonly position: GeoPosition;
  readonly distance: Distance;
}

const INT64_LIMIT = 2 ** 63;
const INT64_MIN = -(2n ** 63n);

export function runGeoSearch(
  context: CommandContext,
  argv: readonly ByteString[],
  form: GeoSearchVariant,
): Reply {
  const set = sortedSetForRead(context, argv[form.stores === 'destination' ? 2 : 1]!);
  if (set instanceof ErrorReply) return set;
  const request = parseGeoSearch(argv, form, set, context.node.version);
  if (request instanceof ErrorReply) return request;
  const { destination, center, size } = request;
  if (set === null || center === null || size === null) {
    if (destination === null) return [];
    deleteResult(context, destination);
    return 0;
  }
  const found = findWithin(set, { center, ...size }, request.any ? request.count : 0);
  const results = ordered(found, request);
  if (destination === null)
    return results.map((result) => resultReply(result, request, size.unitMeters, context.node.version));
  const stored = new SortedSetValue('skiplist');
  for (const { entry, distance } of results) {
    stored.add(entry.member, request.storesDistance ? distance.meters / size.unitMeters : entry.score);
  }
  stored.convertToListpackIfSmall(sortedSetLimits(context));
  const event = form.stores === 'destination' ? 'geosearchstore' : 'georadiusstore';
  return storeResult(context, destination, stored, event, results.length);
}

/** Searches cell by cell, each in score order. @param limit the maximum number of results; 0 for all. */
function findWithin(set: SortedSetValue, shape: SearchShape, limit: number): Found[] {
  const found: Found[] = [];
  let previous: GeohashCell | null = null;
  for (const [index, cell] of cellsCovering(shape).entries()) {
    // A huge radius can repeat a neighbour cell. Redis skips one that equals the previous cell, unless that is the center cell.
    if (previous !== null && isSame(previous, cell)) continue;
    if (limit > 0 && found.length >= limit) break;
    addFromCell(set, shape, cell, limit, found);
    if (index > 0) previous = cell;
  }
  return found;
}

function addFromCell(
  set: SortedSetValue,
  shape: SearchShape,
  cell: GeohashCell,
  limit: number,
  found: Found[],
): void {
  const { min, max } = scoresOf(cell);
  const { start, end } = ranksWithin(set, scoresBetween(min, max));
  for (const entry of set.slice(start, end)) {
    const position = scoreToPosition(entry.score);
    const distance = distanceWithin(shape, position);
    if (distance !== null) found.push({ entry, position, distance });
    if (limit > 0 && found.length >= limit) return;
  }
}

/** Sorts and limits the results. With COUNT, but neither an order nor ANY, it returns the nearest. */
function ordered(found: Found[], { count, any, order }: GeoSearchRequest): Found[] {
  const isLimited = count > 0 && count < found.length;
  const sorting = order === 'none' && count > 0 && !any ? 'asc' : order;
  if (sorting !== 'none') {
    const compare = sorting === 'asc' ? nearestFirst : farthestFirst;
    if (isLimited) sortFirst(found, count, compare);
    else found.sort(compare);
  }
  return isLimited ? found.slice(0, count) : found;
}

function nearestFirst(a: Found, b: Found): number {
  return a.distance.compare(b.distance);
}

function farthestFirst(a: Found, b: Found): number {
  return -nearestFirst(a, b);
}

function isSame(a: GeohashCell, b: GeohashCell): boolean {
  return a.x === b.x && a.y === b.y;
}

function resultReply(
  { entry, position, distance }: Found,
  { withDistance, withHash, withPosition }: GeoSearchRequest,
  unitMeters: number,
  version: RedisVersion,
): Reply {
  if (!withDistance && !withHash && !withPosition) return entry.member;
  const reply: Reply[] = [entry.member];
  if (withDistance) reply.push(distanceReply(distance.meters / unitMeters));
  if (withHash) reply.push(asInt64(entry.score));
  if (withPosition) reply.push(positionReply(position, version));
  return reply;
}

/** Casts a double to int64 like x86-64, where values out of range become INT64_MIN. */
function asInt64(score: number): number | bigint {
  if (!(score >= -INT64_LIMIT && score < INT64_LIMIT)) return INT64_MIN;
  const whole = Math.trunc(score);
  return Number.isSafeInteger(whole) ? whole + 0 : BigInt(whole);
}
