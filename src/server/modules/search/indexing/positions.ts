/** The values of GEO fields. */
import type { ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import {
  type GeoPosition,
  LATITUDE_LIMIT,
  LONGITUDE_LIMIT,
  positionToScore,
} from '../../../structures/geohash.js';
import { throwSearchError } from '../errors.js';

/** Reads a longitude and a latitude, separated by a comma or space; null if it is not two numbers. */
export function parseGeoField(text: ByteString): GeoPosition | null {
  const [longitude, latitude, ...more] = text.split(/, ?| /).map((part) => parseDouble(part));
  return longitude == null || latitude == null || more.length > 0 ? null : { longitude, latitude };
}

export function isValidGeoPosition({ longitude, latitude }: GeoPosition): boolean {
  return Math.abs(longitude) <= LONGITUDE_LIMIT && Math.abs(latitude) <= LATITUDE_LIMIT;
}

export function geohashOf(text: ByteString): number {
  const position = parseGeoField(text) ?? throwSearchError('SEARCH_PARSE_ARGS Invalid geo string');
  if (!isValidGeoPosition(position))
    throwSearchError(
      `SEARCH_VALUE_BAD Invalid geo coordinates: ${position.longitude.toFixed(6)}, ${position.latitude.toFixed(6)}`,
    );
  return Number(positionToScore(position));
}
