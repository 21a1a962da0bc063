/** Reads the keywords of a command. */
import type { RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../resp/byte-string.js';

/** The argument in lower case and up to its first NUL, as Redis compares keywords (strcasecmp). */
export function keywordOf(argument: ByteString): ByteString {
  return toLowerAscii(asCString(argument));
}

/** The keyword at that position; empty if there is none. */
export function keywordAt(argv: readonly ByteString[], position: number): ByteString {
  return keywordOf(argv[position] ?? '');
}

const endsSubcommandAtNul = since({ valkey: '8.1.0' });

/** The name under which a subcommand is looked up. Only Valkey 8.1 and later cut the argument at a NUL. */
export function subcommandName(argument: ByteString, version: RedisVersion): ByteString {
  return (endsSubcommandAtNul(version) ? asCString(argument) : argument).toLowerCase();
}
