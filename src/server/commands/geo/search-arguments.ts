/** Parses the arguments of all forms of GEOSEARCH and GEORADIUS (georadiusGeneric in geo.c). */
import type { SortedSetValue } from '../../keyspace/values/sorted-set-value.js';
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  ANY_WITHOUT_COUNT,
  GEO_COUNT_NOT_POSITIVE,
  GEORADIUS_STORE_WITH_DETAILS,
  GEOSEARCHSTORE_WITH_DETAILS,
  memberMissing,
  NOT_AN_INTEGER,
  noSearchCenter,
  noSearchShape,
  POLYGON_CORNERS_INVALID,
  POLYGON_TOO_FEW_CORNERS,
  SYNTAX_ERROR,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply } from '../../resp/reply.js';
import { centerOfPolygon } from '../../structures/geo-search.js';
import type { GeoPosition } from '../../structures/geohash.js';
import { parseBox, parsePosition, parseRadius, positionOfMember, type SearchSize } from './geo-arguments.js';

const INT_MAX = 0x7fffffff;

/** How the GEOSEARCH and GEORADIUS variants differ. */
export interface GeoSearchVariant {
  /** How the center and the radius are given: as fixed arguments (GEORADIUS, GEORADIUSBYMEMBER) or by options (GEOSEARCH). */
  readonly center: 'position' | 'member' | 'option';
  /** Where the destination is: after STORE or STOREDIST (`option`), or in the first key (`destination`). */
  readonly stores: 'never' | 'option' | 'destination';
}

/** The parsed search. Of a repeated option, the last one counts. */
export interface GeoSearchRequest {
  center: GeoPosition | null;
  size: SearchSize | null;
  /** COUNT; 0 for all. */
  count: number;
  any: boolean;
  order: 'none' | 'asc' | 'desc';
  withDistance: boolean;
  withHash: boolean;
  withPosition: boolean;
  destination: ByteString | null;
  storesDistance: boolean;
}

/** Which of the mutually exclusive options were given. */
interface Given {
  center: 'none' | 'member' | 'position';
  shape: 'none' | 'radius' | 'box' | 'polygon';
}

interface Parsing {
  readonly version: RedisVersion;
  readonly argv: readonly ByteString[];
  readonly form: GeoSearchVariant;
  readonly set: SortedSetValue | null;
  readonly request: GeoSearchRequest;
  readonly given: Given;
}

/** @param set the source; null if it is missing, but the arguments are still checked. */
export function parseGeoSearch(
  argv: readonly ByteString[],
  form: GeoSearchVariant,
  set: SortedSetValue | null,
  version: RedisVersion,
): GeoSearchRequest | ErrorReply {
  const request: GeoSearchRequest = {
    center: null,
    size: null,
    count: 0,
    any: false,
    order: 'none',
    withDistance: false,
    withHash: false,
    withPosition: false,
    destination: form.stores === 'destination' ? argv[1]! : null,
    storesDistance: false,
  };
  const given: Given = { center: 'none', shape: 'none' };
  const parsing: Parsing = { argv, form, set, request, given, version };
  const first = parseFixedPart(parsing);
  if (first instanceof ErrorReply) return first;
  for (let position = first; position < argv.length; position++) {
    const taken = parseOption(parsing, position);
    if (taken instanceof ErrorReply) return taken;
    position += taken;
  }
  return validated(parsing);
}

/** @returns where the options begin. */
function parseFixedPart({ argv, form, set, request, version }: Parsing): number | ErrorReply {
  if (form.center === 'option') return form.stores === 'destination' ? 3 : 2;
  const sizeAt = form.center === 'position' ? 4 : 3;
  if (form.center === 'position') {
    const center = parsePosition(argv, 2, version);
    if (center instanceof ErrorReply) return center;
    request.center = center;
  } else {
    if (set === null) return sizeAt + 2;
    request.center = positionOfMember(set, argv[2]!);
    if (request.center === null) return memberMissing(argv[2]!, version);
  }
  const size = parseRadius(argv, sizeAt, version);
  if (size instanceof ErrorReply) return size;
  request.size = size;
  return sizeAt + 2;
}

/** @returns how many arguments follow the option's name. */
function parseOption(parsing: Parsing, position: number): number | ErrorReply {
  const { argv, form, request } = parsing;
  const option = toLowerAscii(asCString(argv[position]!));
  const following = argv.length - position - 1;
  switch (option) {
    case 'withdist':
      request.withDistance = true;
      return 0;
    case 'withhash':
      request.withHash = true;
      return 0;
    case 'withcoord':
      request.withPosition = true;
      return 0;
    case 'any':
      request.any = true;
      return 0;
    case 'asc':
    case 'desc':
      request.order = option;
      return 0;
    case 'count': {
      if (following < 1) return SYNTAX_ERROR;
      const count = parseInteger(argv[position + 1]!);
      if (count === null) return NOT_AN_INTEGER;
      if (count <= 0) return GEO_COUNT_NOT_POSITIVE;
      request.count = Number(count);
      return 1;
    }
    case 'store':
    case 'storedist':
      if (form.stores === 'option' && following >= 1) {
        request.destination = argv[position + 1]!;
        request.storesDistance = option === 'storedist';
        return 1;
      }
      if (form.stores !== 'destination' || option === 'store') return SYNTAX_ERROR;
      request.storesDistance = true;
      return 0;
    default:
      return form.center === 'option' ? parsePlace(parsing, option, position, following) : SYNTAX_ERROR;
  }
}

const hasPolygons = since({ valkey: '9.0.0' });

/** Parses the center (FROMMEMBER or FROMLONLAT), the shape (BYRADIUS or BYBOX), or BYPOLYGON, which is both. */
function parsePlace(
  parsing: Parsing,
  option: string,
  position: number,
  following: number,
): number | ErrorReply {
  const { argv, set, request, given, version } = parsing;
  if (given.shape === 'polygon' && option !== 'bypolygon') return SYNTAX_ERROR;
  if (option === 'bypolygon' && following >= 2 && hasPolygons(version))
    return parsePolygon(parsing, position);
  if (option === 'frommember' && following >= 1 && given.center !== 'position') {
    given.center = 'member';
    if (set === null) return 1;
    request.center = positionOfMember(set, argv[position + 1]!);
    return request.center === null ? memberMissing(argv[position + 1]!, version) : 1;
  }
  if (option === 'fromlonlat' && following >= 2 && given.center !== 'member') {
    const center = parsePosition(argv, position + 1, version);
    if (center instanceof ErrorReply) return center;
    given.center = 'position';
    request.center = center;
    return 2;
  }
  if (option === 'byradius' && following >= 2 && given.shape !== 'box') {
    const size = parseRadius(argv, position + 1, version);
    if (size instanceof ErrorReply) return size;
    given.shape = 'radius';
    request.size = size;
    return 2;
  }
  if (option === 'bybox' && following >= 3 && given.shape !== 'radius') {
    const size = parseBox(argv, position + 1, version);
    if (size instanceof ErrorReply) return size;
    given.shape = 'box';
    request.size = size;
    return 3;
  }
  return SYNTAX_ERROR;
}

/** @returns how many arguments follow BYPOLYGON. */
function parsePolygon({ argv, request, given, version }: Parsing, position: number): number | ErrorReply {
  if (given.center !== 'none' || (given.shape !== 'none' && given.shape !== 'polygon')) return SYNTAX_ERROR;
  const count = parseInteger(argv[position + 1]!);
  if (count === null || count < -INT_MAX - 1 || count > INT_MAX) return POLYGON_CORNERS_INVALID;
  const end = position + 2 + 2 * Number(count);
  if (count < 3 || end > argv.length) return POLYGON_TOO_FEW_CORNERS;
  const polygon: GeoPosition[] = [];
  for (let at = position + 2; at < end; at += 2) {
    const corner = parsePosition(argv, at, version);
    if (corner instanceof ErrorReply) return corner;
    polygon.push(corner);
  }
  given.shape = 'polygon';
  request.center = centerOfPolygon(polygon);
  request.size = { unitMeters: 1, box: null, radius: 0, polygon };
  return end - position - 1;
}

function validated({ argv, form, request, given, version }: Parsing): GeoSearchRequest | ErrorReply {
  const { destination, withDistance, withHash, withPosition } = request;
  if (destination !== null && (withDistance || withHash || withPosition)) {
    return form.stores === 'destination' ? GEOSEARCHSTORE_WITH_DETAILS : GEORADIUS_STORE_WITH_DETAILS;
  }
  if (form.center === 'option') {
    if (given.center === 'none' && given.shape !== 'polygon') return noSearchCenter(argv[0]!);
    if (given.shape === 'none') return noSearchShape(argv[0]!, hasPolygons(version));
  }
  if (request.any && request.count === 0) return ANY_WITHOUT_COUNT;
  return request;
}
