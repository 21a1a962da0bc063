/** The shapes of a search, and the cells of the geohash grid that cover them (geohash_helper.c). */
import { arcTangent, cosine, sine } from './accurate-trigonometry.js';
import {
  Distance,
  distanceBetween,
  distanceOfLatitudes,
  EARTH_RADIUS_METERS,
  RADIANS_PER_DEGREE,
  radians,
} from './geo-distance.js';
import { areaOf, cellOf, type GeohashCell, type GeoPosition, MAX_STEP, neighbourOf } from './geohash.js';

/** A circle or a rectangle around a position, or a polygon with its center; sizes in units of `unitMeters`. */
export interface SearchShape {
  readonly center: GeoPosition;
  readonly unitMeters: number;
  /** The size of a rectangle; null for other shapes. */
  readonly box: { readonly width: number; readonly height: number } | null;
  /** Used only for a circle. */
  readonly radius: number;
  /** The polygon's vertices in order; absent for other shapes. */
  readonly polygon?: readonly GeoPosition[];
}

interface Bounds {
  readonly west: number;
  readonly east: number;
  readonly south: number;
  readonly north: number;
}

const MERCATOR_LIMIT_METERS = 20037726.37;

/** Cells become narrow towards the poles, so a search beyond each of these latitudes uses larger ones. */
const HIGH_LATITUDE = 66;
const HIGHEST_LATITUDE = 80;

/** A position's distance from the center; null if it is outside the shape. */
export function distanceWithin(shape: SearchShape, position: GeoPosition): Distance | null {
  const { center, box, polygon, radius, unitMeters } = shape;
  if (polygon !== undefined) return isInside(polygon, position) ? new Distance(center, position) : null;
  if (box === null) {
    const distance = new Distance(center, position);
    return distance.exceeds(radius * unitMeters) ? null : distance;
  }
  if (distanceOfLatitudes(position.latitude, center.latitude) > (box.height * unitMeters) / 2) return null;
  const onSameLatitude = { longitude: center.longitude, latitude: position.latitude };
  if (new Distance(position, onSameLatitude).exceeds((box.width * unitMeters) / 2)) return null;
  return new Distance(center, position);
}

/** The cells to search, in Redis's order: the center cell, then those neighbours that the shape may reach. */
export function cellsCovering(shape: SearchShape): GeohashCell[] {
  const { center } = shape;
  const bounds = boundsOf(shape);
  let step = stepFor(reachOf(shape, bounds), center.latitude);
  let cell = cellOf(center, step);
  const isTooSmall =
    areaOf(neighbourOf(cell, 0, 1)).north < bounds.north ||
    areaOf(neighbourOf(cell, 0, -1)).south > bounds.south ||
    areaOf(neighbourOf(cell, 1, 0)).east < bounds.east ||
    areaOf(neighbourOf(cell, -1, 0)).west > bounds.west;
  if (step > 1 && isTooSmall) {
    step--;
    cell = cellOf(center, step);
  }
  const area = areaOf(cell);
  const isExact = step >= 2;
  const needless = {
    south: isExact && area.south < bounds.south,
    north: isExact && area.north > bounds.north,
    west: isExact && area.west < bounds.west,
    east: isExact && area.east > bounds.east,
  };
  const cells = [cell];
  for (const [east, north] of NEIGHBOURS) {
    if ((north < 0 && needless.south) || (north > 0 && needless.north)) continue;
    if ((east < 0 && needless.west) || (east > 0 && needless.east)) continue;
    cells.push(neighbourOf(cell, east, north));
  }
  return cells;
}

/** North, south, east, west, and the corners. */
const NEIGHBOURS = [
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
] as const;

/**
 * The distance in meters from the center to the shape's farthest point; for a polygon, that of its bounding
 * box.
 */
function reachOf({ center, box, polygon, radius, unitMeters }: SearchShape, bounds: Bounds): number {
  if (polygon !== undefined) {
    const corners = [bounds.west, bounds.east].flatMap((longitude) =>
      [bounds.north, bounds.south].map((latitude) => distanceBetween(center, { longitude, latitude })),
    );
    return Math.max(...corners);
  }
  if (box === null) return radius * unitMeters;
  const diagonal = Math.sqrt((box.width / 2) * (box.width / 2) + (box.height / 2) * (box.height / 2));
  return diagonal * unitMeters;
}

function boundsOf({ center, box, polygon, radius, unitMeters }: SearchShape): Bounds {
  if (polygon !== undefined) return boundsOfPolygon(polygon);
  const { longitude, latitude } = center;
  const height = unitMeters * (box === null ? radius : box.height / 2);
  const width = unitMeters * (box === null ? radius : box.width / 2);
  const latitudeDelta = degrees(height / EARTH_RADIUS_METERS);
  // The shape's edge that is nearer to a pole spans more degrees of longitude.
  const outer = latitude < 0 ? latitude - latitudeDelta : latitude + latitudeDelta;
  const longitudeDelta = degrees(width / EARTH_RADIUS_METERS / cosine(radians(outer)));
  return {
    west: longitude - longitudeDelta,
    east: longitude + longitudeDelta,
    south: latitude - latitudeDelta,
    north: latitude + latitudeDelta,
  };
}

/** Estimates the finest grid step at which nine cells cover the radius. */
function stepFor(radiusMeters: number, latitude: number): number {
  if (radiusMeters === 0) return MAX_STEP;
  let step = 1;
  for (let meters = radiusMeters; meters < MERCATOR_LIMIT_METERS; meters *= 2) step++;
  step -= 2;
  if (Math.abs(latitude) > HIGH_LATITUDE) step--;
  if (Math.abs(latitude) > HIGHEST_LATITUDE) step--;
  return Math.max(1, Math.min(step, MAX_STEP));
}

function degrees(angle: number): number {
  return angle / RADIANS_PER_DEGREE;
}

/** The centroid of the vertices, on the globe. */
export function centerOfPolygon(polygon: readonly GeoPosition[]): GeoPosition {
  let x = 0;
  let y = 0;
  let z = 0;
  for (const { longitude, latitude } of polygon) {
    const east = radians(longitude);
    const north = radians(latitude);
    x += cosine(north) * cosine(east);
    y += cosine(north) * sine(east);
    z += sine(north);
  }
  return { longitude: degrees(arcTangent(y, x)), latitude: degrees(arcTangent(z, Math.sqrt(x * x + y * y))) };
}

function boundsOfPolygon(polygon: readonly GeoPosition[]): Bounds {
  const bounds = {
    west: Number.POSITIVE_INFINITY,
    east: Number.NEGATIVE_INFINITY,
    south: Number.POSITIVE_INFINITY,
    north: Number.NEGATIVE_INFINITY,
  };
  for (const { longitude, latitude } of polygon) {
    bounds.west = Math.min(bounds.west, longitude);
    bounds.east = Math.max(bounds.east, longitude);
    bounds.south = Math.min(bounds.south, latitude);
    bounds.north = Math.max(bounds.north, latitude);
  }
  return bounds;
}

/**
 * A point is inside if a ray to the east crosses the edges an odd number of times.
 * https://wrfranklin.org/Research/Short_Notes/pnpoly.html
 */
function isInside(polygon: readonly GeoPosition[], { longitude, latitude }: GeoPosition): boolean {
  let inside = false;
  let previous = polygon.at(-1) as GeoPosition;
  for (const corner of polygon) {
    if (corner.latitude > latitude !== previous.latitude > latitude) {
      const width = previous.longitude - corner.longitude;
      const height = previous.latitude - corner.latitude;
      const crossing = (width * (latitude - corner.latitude)) / height + corner.longitude;
      if (longitude < crossing) inside = !inside;
    }
    previous = corner;
  }
  return inside;
}
