/** Commands about positions of members: GEOADD, GEOPOS, GEOHASH, GEODIST. https://redis.io/docs/latest/commands/geoadd/ */
import { since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { SYNTAX_ERROR } from '../../resp/errors/index.js';
import { ErrorReply, NULL_ARRAY, type Reply } from '../../resp/reply.js';
import { distanceBetween } from '../../structures/geo-distance.js';
import { type GeoPosition, geohashText, positionToScore } from '../../structures/geohash.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { addMembers } from '../sorted-set/add.js';
import { sortedSetForRead } from '../sorted-set/sorted-set-lookup.js';
import {
  distanceReply,
  parseDistanceUnit,
  parsePosition,
  positionOfMember,
  positionReply,
} from './geo-arguments.js';

const callsItZadd = since({ valkey: '9.1.0' });
const ADD_OPTIONS: ReadonlySet<string> = new Set(['nx', 'xx', 'ch']);

/** GEOADD runs and replicates as a ZADD with geohash scores. */
function runGeoadd(context: CommandContext, argv: readonly ByteString[]): Reply {
  const options = new Set<string>();
  let first = 2;
  for (; first < argv.length; first++) {
    const option = toLowerAscii(asCString(argv[first]!));
    if (!ADD_OPTIONS.has(option)) break;
    options.add(option);
  }
  if ((argv.length - first) % 3 !== 0 || (options.has('nx') && options.has('xx'))) return SYNTAX_ERROR;
  const zadd: ByteString[] = [callsItZadd(context.node.version) ? 'ZADD' : 'zadd', ...argv.slice(1, first)];
  for (let at = first; at < argv.length; at += 3) {
    const position = parsePosition(argv, at, context.node.version);
    if (position instanceof ErrorReply) return position;
    zadd.push(String(positionToScore(position)), argv[at + 2]!);
  }
  context.propagateAs(zadd);
  return addMembers(context, zadd, false);
}

/** Replies with one item per requested member. @param missing the item for a missing member. */
function forEachMember(
  context: CommandContext,
  argv: readonly ByteString[],
  missing: Reply,
  answer: (position: GeoPosition) => Reply,
): Reply {
  const set = sortedSetForRead(context, argv[1]!);
  if (set instanceof ErrorReply) return set;
  return argv.slice(2).map((member) => {
    const position = set === null ? null : positionOfMember(set, member);
    return position === null ? missing : answer(position);
  });
}

function runGeodist(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length > 5) return SYNTAX_ERROR;
  const unitMeters = argv.length === 5 ? parseDistanceUnit(argv[4]!, context.node.version) : 1;
  if (unitMeters instanceof ErrorReply) return unitMeters;
  const set = sortedSetForRead(context, argv[1]!);
  if (set === null || set instanceof ErrorReply) return set;
  const from = positionOfMember(set, argv[2]!);
  const to = positionOfMember(set, argv[3]!);
  if (from === null || to === null) return null;
  return distanceReply(distanceBetween(from, to) / unitMeters);
}

export const geoadd = {
  name: 'geoadd',
  summary: 'Adds members with positions to a sorted set, or moves those it has.',
  since: '3.2.0',
  group: 'geo',
  complexity: 'O(log(N)) for each member given, N being the number of members of the sorted set.',
  arity: -5,
  flags: ['write', 'denyoom'],
  aclCategories: ['geo'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  history: [['6.2.0', 'Added `CH`, `NX` and `XX`.']],
  run: runGeoadd,
} as const satisfies Command;

export const geopos = {
  name: 'geopos',
  summary: 'Reads the positions of members of a sorted set.',
  since: '3.2.0',
  group: 'geo',
  complexity: 'O(N), N being the number of members asked for.',
  arity: -2,
  flags: ['readonly'],
  aclCategories: ['geo'],
  keySpecs: [oneKey(1, 'RO', 'access')],
  run: (context, argv) =>
    forEachMember(context, argv, NULL_ARRAY, (position) => positionReply(position, context.node.version)),
} as const satisfies Command;

export const geohash = {
  ...geopos,
  name: 'geohash',
  summary: 'Reads the positions of members of a sorted set as geohashes.',
  run: (context, argv) => forEachMember(context, argv, null, geohashText),
} as const satisfies Command;

export const geodist = {
  ...geopos,
  name: 'geodist',
  summary: 'Reports how far two members of a sorted set are from each other.',
  complexity: 'O(1)',
  arity: -4,
  variants: [[until('7.2'), { complexity: 'O(log(N))' }]],
  run: runGeodist,
} as const satisfies Command;
