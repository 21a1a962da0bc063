/** The values of GEO fields. */
import type { ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import {
  LATITUDE_LIMIT,
  LONGITUDE_LIMIT,
  type Position,
  positionToScore,
} from '../../../structures/geohash.js';
import { fail } from '../errors.js';

/** Reads a longitude and a latitude, separated by a comma or space; null if it is not two numbers. */
export function positionIn(text: ByteString): Position | null {
  const [longitude, latitude, ...more] = text.split(/, ?| /).map((part) => parseDouble(part));
  return longitude == null || latitude == null || more.length > 0 ? null : { longitude, latitude };
}

export function isOnMap({ longitude, latitude }: Position): boolean {
  return Math.abs(longitude) <= LONGITUDE_LIMIT && Math.abs(latitude) <= LATITUDE_LIMIT;
}

export function geohashOf(text: ByteString): number {
  const position = positionIn(text) ?? fail('SEARCH_PARSE_ARGS Invalid geo string');
  if (!isOnMap(position))
    fail(
      `SEARCH_VALUE_BAD Invalid geo coordinates: ${position.longitude.toFixed(6)}, ${position.latitude.toFixed(6)}`,
    );
  return Number(positionToScore(position));
}
