/**
 * A command's keys with their access flags, for ACL rules and COMMAND GETKEYSANDFLAGS (getKeysFromCommandWithSpecs in db.c).
 * Routing uses key-positions.ts instead.
 */

import { since } from '../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../resp/byte-string.js';
import type { KeySpec, KeySpecFlag } from './command-metadata.js';
import { countedKeyPositions, positionsOfSpec } from './key-positions.js';
import type { KnownCommand } from './known-command.js';

export interface KeyReference {
  readonly position: number;
  readonly flags: readonly KeySpecFlag[];
}

const READ: readonly KeySpecFlag[] = ['RO', 'access'];
const OVERWRITE: readonly KeySpecFlag[] = ['OW', 'update'];
const CHANGE: readonly KeySpecFlag[] = ['RW', 'access', 'update'];
const TAKE_AWAY: readonly KeySpecFlag[] = ['RW', 'access', 'delete'];
/** The flags of a key whose kind of access is unknown. */
const UNKNOWN: readonly KeySpecFlag[] = [];

export function hasKeys({ declaration, keySpecs }: KnownCommand): boolean {
  return declaration.keyPositions !== undefined || keySpecs.some(isOfKeys);
}

/** The command's keys with their flags. Malformed arguments may give none. */
export function keyReferencesOf(command: KnownCommand, argv: readonly ByteString[]): readonly KeyReference[] {
  const specs = command.keySpecs.filter(isOfKeys);
  if (specs.some((spec) => spec.flags.includes('variable_flags'))) {
    const [first = 1, stored] = command.declaration.keyPositions?.(argv) ?? [];
    if (stored !== undefined)
      return [
        { position: first, flags: READ },
        { position: stored, flags: OVERWRITE },
      ];
    return [{ position: first, flags: variableFlags(command, argv) }];
  }
  return referencesOfSpecs(specs, argv) ?? referencesWithoutSpecs(command, specs, argv);
}

/** Returns null if a spec does not fit the arguments, or is `incomplete` and finds keys. */
function referencesOfSpecs(specs: readonly KeySpec[], argv: readonly ByteString[]): KeyReference[] | null {
  const references: KeyReference[] = [];
  for (const spec of specs) {
    const positions = positionsOfSpec(spec, argv);
    if (positions === null) return null;
    for (const position of positions) references.push({ position, flags: spec.flags });
    if (positions.length > 0 && spec.flags.includes('incomplete')) return null;
  }
  return references;
}

/** Since Redis 8.4, a SET that compares the old value counts as changing it. In Valkey it still overwrites it. */
const marksComparisons = since({ redis: '8.4.0' });

/** The key's flags if they depend on the arguments: SET ... GET also reads, and BITFIELD may only read. */
function variableFlags(
  { fullName: command, version }: KnownCommand,
  argv: readonly ByteString[],
): readonly KeySpecFlag[] {
  if (command.startsWith('georadius')) return READ;
  if (command === 'bitfield') return bitfieldOnlyReads(argv) ? READ : CHANGE;
  const options = argv.slice(command === 'delex' ? 2 : 3).map((arg) => toLowerAscii(asCString(arg)));
  const compares = marksComparisons(version) && options.some((option) => /^ifd?(eq|ne)$/.test(option));
  if (command === 'delex') return [compares ? 'RW' : 'RM', 'delete'];
  if (options.includes('get')) return CHANGE;
  return compares ? ['RW', 'update'] : OVERWRITE;
}

function bitfieldOnlyReads(argv: readonly ByteString[]): boolean {
  for (let index = 2; index < argv.length; index++) {
    const word = toLowerAscii(asCString(argv[index]!));
    const following = argv.length - 1 - index;
    if (word === 'get' && following >= 2) index += 2;
    else if (word === 'overflow' && following >= 1) index += 1;
    else return false;
  }
  return true;
}

/** Finds keys like Redis's getkeys functions, which predate key specs. */
function referencesWithoutSpecs(
  command: KnownCommand,
  specs: readonly KeySpec[],
  argv: readonly ByteString[],
): readonly KeyReference[] {
  const { keyPositions } = command.declaration;
  switch (command.fullName) {
    case 'sort':
    case 'sort_ro':
      return (keyPositions?.(argv) ?? []).map((position, index) => ({
        position,
        flags: index === 0 ? READ : OVERWRITE,
      }));
    case 'migrate':
      return (keyPositions?.(argv) ?? []).map((position) => ({ position, flags: TAKE_AWAY }));
    default:
      return (keyPositions?.(argv) ?? countedKeyPositions(specs, argv)).map((position) => ({
        position,
        flags: UNKNOWN,
      }));
  }
}

function isOfKeys({ flags }: KeySpec): boolean {
  return !flags.includes('not_key');
}
