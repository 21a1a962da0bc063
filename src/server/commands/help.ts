/**
 * Builds the reply of a HELP subcommand: a headline, the given lines, and an entry for HELP itself (addReplyHelp in
 * networking.c).
 */

import { perRelease, until } from '../releases/since.js';
import { asCString, type ByteString, toUpperAscii } from '../resp/byte-string.js';
import { type Reply, SimpleString } from '../resp/reply.js';
import type { CommandContext } from './context.js';

const lineOfHelp = perRelease('    Print this help.', [until('7.2'), '    Prints this help.']);

/** @param lines the help text of the other subcommands. */
export function helpReply(
  { node }: CommandContext,
  argv: readonly ByteString[],
  lines: readonly string[],
): Reply {
  return [
    `${toUpperAscii(asCString(argv[0] ?? ''))} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`,
    ...lines,
    'HELP',
    lineOfHelp(node.version),
  ].map((line) => new SimpleString(line));
}
