/** Finds the absolute expiry time in the arguments of a command. */
import type { ByteString } from '../resp/byte-string.js';

/** The position of a Unix time among the arguments, and its unit in milliseconds. */
export type TimeArgument = readonly [position: number, unitMs: number];

type Argv = readonly ByteString[];

const COMMANDS_WITH_DEADLINE = new Map<string, (argv: Argv) => TimeArgument | null>([
  ['expireat', () => [2, 1000]],
  ['pexpireat', () => [2, 1]],
  ['hexpireat', () => [2, 1000]],
  ['hpexpireat', () => [2, 1]],
  ['restore', (argv) => (argv.slice(4).some((word) => /^absttl$/i.test(word)) ? [2, 1] : null)],
  ['set', (argv) => findOption(argv, 3)],
  ['getex', (argv) => findOption(argv, 2)],
  ['increx', (argv) => findOption(argv, 2)],
  ['msetex', (argv) => findOption(argv, 2 + 2 * countOf(argv[1]))],
  ['hgetex', (argv) => findOption(argv, 2, 1)],
  ['hsetex', (argv) => findOption(argv, 2, 2)],
]);

/** @param name the command's name in lower case. */
export function findExpiryArgument(name: string, argv: Argv): TimeArgument | null {
  return COMMANDS_WITH_DEADLINE.get(name)?.(argv) ?? null;
}

/**
 * Finds the value of EXAT or PXAT. Fields and comparison values are skipped, because they can be spelt like an option.
 * @param wordsPerField how many arguments each field has after FIELDS.
 */
function findOption(argv: Argv, first: number, wordsPerField = 0): TimeArgument | null {
  for (let position = first; position < argv.length - 1; position++) {
    const word = argv[position]?.toLowerCase() ?? '';
    if (word === 'exat' || word === 'pxat') return [position + 1, word === 'exat' ? 1000 : 1];
    if (word === 'fields') position += 1 + wordsPerField * countOf(argv[position + 1]);
    else if (/^ifd?(?:eq|ne)$/.test(word)) position++;
  }
  return null;
}

/** An invalid count covers all remaining arguments. The server refuses such a command. */
function countOf(text: ByteString = ''): number {
  return /^[1-9]\d*$/.test(text) ? Number(text) : Number.POSITIVE_INFINITY;
}
