/** Distances on the globe, by the haversine formula (geohash_helper.c). */
import { arcSine, cosine, sine } from './accurate-trigonometry.js';
import type { GeoPosition } from './geohash.js';

/** The quadratic mean radius of the earth (WGS-84). */
export const EARTH_RADIUS_METERS = 6372797.560856;
export const RADIANS_PER_DEGREE = Math.PI / 180;

/**
 * An estimate is off by less than this share. The error is largest between opposite points, where the arcsine turns a wrong
 * last digit into half a meter.
 */
const ESTIMATE_ERROR = 1e-7;

type Trigonometry = Readonly<Record<'sin' | 'cos' | 'asin', (value: number) => number>>;

const ACCURATE: Trigonometry = { sin: sine, cos: cosine, asin: arcSine };

/** Meters along the great circle, with the digits that Redis computes. */
export function distanceBetween(from: GeoPosition, to: GeoPosition): number {
  return greatCircle(from, to, ACCURATE);
}

/**
 * A distance that compares like `distanceBetween()`, but many times faster: JavaScript's own functions give an estimate, and the
 * exact value is computed only if it is read or the estimates are too close.
 */
export class Distance {
  readonly #from: GeoPosition;
  readonly #to: GeoPosition;
  readonly #estimate: number;
  #meters: number | null = null;

  constructor(from: GeoPosition, to: GeoPosition) {
    this.#from = from;
    this.#to = to;
    this.#estimate = greatCircle(from, to, Math);
  }

  get meters(): number {
    this.#meters ??= distanceBetween(this.#from, this.#to);
    return this.#meters;
  }

  exceeds(meters: number): boolean {
    return (areApart(this.#estimate, meters) ? this.#estimate : this.meters) > meters;
  }

  /** Positive if this distance is the longer one, and 0 if they are equal. */
  compare(other: Distance): number {
    if (areApart(this.#estimate, other.#estimate)) return this.#estimate > other.#estimate ? 1 : -1;
    if (this.meters > other.meters) return 1;
    return this.meters === other.meters ? 0 : -1;
  }
}

export function distanceOfLatitudes(from: number, to: number): number {
  return EARTH_RADIUS_METERS * Math.abs(radians(to) - radians(from));
}

export function radians(angle: number): number {
  return angle * RADIANS_PER_DEGREE;
}

function areApart(one: number, other: number): boolean {
  return Math.abs(one - other) > ESTIMATE_ERROR * (one + other);
}

function greatCircle(from: GeoPosition, to: GeoPosition, { sin, cos, asin }: Trigonometry): number {
  const sineOfWidth = sin((radians(to.longitude) - radians(from.longitude)) / 2);
  if (sineOfWidth === 0) return distanceOfLatitudes(from.latitude, to.latitude);
  const fromLatitude = radians(from.latitude);
  const toLatitude = radians(to.latitude);
  const sineOfHeight = sin((toLatitude - fromLatitude) / 2);
  const haversine =
    sineOfHeight * sineOfHeight + cos(fromLatitude) * cos(toLatitude) * sineOfWidth * sineOfWidth;
  return 2 * EARTH_RADIUS_METERS * asin(Math.sqrt(haversine));
}
