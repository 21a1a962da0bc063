/** The arguments of commands, for COMMAND DOCS. */

import { REDIS_VERSIONS, type RedisVersion, releaseOf } from '../../releases/releases.js';
import { isSince } from '../../releases/since.js';
import type { KnownCommand } from '../known-command.js';
import { arrayArguments } from './array.js';
import { bitmapArguments } from './bitmap.js';
import { clusterArguments } from './cluster.js';
import { connectionArguments } from './connection.js';
import { genericArguments } from './generic.js';
import { geoArguments } from './geo.js';
import { hashArguments } from './hash.js';
import { hyperloglogArguments } from './hyperloglog.js';
import { listArguments } from './list.js';
import { type ArgumentDoc, readArguments } from './notation.js';
import { pubsubArguments } from './pubsub.js';
import { scriptingArguments } from './scripting.js';
import { sentinelArguments } from './sentinel.js';
import { serverArguments } from './server.js';
import { setArguments } from './set.js';
import { sortedSetArguments } from './sorted-set.js';
import { streamArguments } from './stream.js';
import { stringArguments } from './string.js';
import { transactionsArguments } from './transactions.js';

const GROUPS = [
  arrayArguments,
  bitmapArguments,
  clusterArguments,
  connectionArguments,
  genericArguments,
  geoArguments,
  hashArguments,
  hyperloglogArguments,
  listArguments,
  pubsubArguments,
  scriptingArguments,
  sentinelArguments,
  serverArguments,
  setArguments,
  sortedSetArguments,
  streamArguments,
  stringArguments,
  transactionsArguments,
];

/** Caches parsed arguments by command and version, for all nodes. */
const known = new Map<string, readonly ArgumentDoc[]>();

/** The command's arguments, without those that later releases added. */
export function argumentDocsOf({ fullName, version, module }: KnownCommand): readonly ArgumentDoc[] {
  const place = `${fullName} ${version}`;
  let found = known.get(place);
  if (found === undefined) {
    const name = fullName.toLowerCase();
    found = inVersion(
      readArguments(module?.load().argumentDocs[name] ?? notationFor(name, version)),
      version,
    );
    known.set(place, found);
  }
  return found;
}

/**
 * An entry `name 7.0` applies up to that version. `name 8.6` or `name valkey-8.1` applies from that version on, in its
 * family, until a newer entry. Such entries are for differences that `@since` cannot express.
 */
function notationFor(fullName: string, version: RedisVersion): string {
  if (version === '6.2') return notationFor(fullName, '7.0');
  const family = REDIS_VERSIONS.filter((each) => releaseOf(each).family === releaseOf(version).family);
  const until = family.slice(0, family.indexOf(version) + 1).reverse();
  const own = until.find(
    (each) => (each === version || each !== '7.0') && notationOf(`${fullName} ${each}`) !== undefined,
  );
  return notationOf(own === undefined ? fullName : `${fullName} ${own}`) ?? '';
}

function notationOf(place: string): string | undefined {
  for (const group of GROUPS) {
    const notation = group[place];
    if (notation !== undefined) return notation;
  }
  return undefined;
}

function inVersion(all: readonly ArgumentDoc[], version: RedisVersion): readonly ArgumentDoc[] {
  return all
    .filter(({ since }) => since === undefined || isSince(version, since))
    .map((each) => ({ ...each, parts: inVersion(each.parts, version) }));
}
