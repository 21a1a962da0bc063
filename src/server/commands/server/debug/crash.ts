/** DEBUG SEGFAULT, PANIC, OOM and ASSERT: crash the node with a real server's exit code and crash log. */
import { releaseOf, termsFor } from '../../../releases/releases.js';
import { asCString, type ByteString, toLowerAscii } from '../../../resp/byte-string.js';
import { NO_REPLY, type Reply } from '../../../resp/reply.js';
import type { CommandContext } from '../../context.js';
import { failAssertion, logBugReport, panic } from '../../panic.js';

/** The shell's exit code for SIGSEGV. */
const CRASHED = 128 + 11;
const IMPOSSIBLE_SIZE = 2n ** 63n - 1n;

export function crash({ node, nowMs }: CommandContext, argv: readonly ByteString[]): Reply {
  const { title } = termsFor(node.version);
  const why = `DEBUG ${argv[1]!.toUpperCase()}`;
  switch (toLowerAscii(asCString(argv[1]!))) {
    case 'panic':
      panic(node, `DEBUG PANIC called at Unix time ${Math.floor(nowMs / 1000)}`, why);
      break;
    case 'assert':
      failAssertion(node, '1 == 2', why);
      break;
    case 'oom':
      node.log('warning', `Out Of Memory allocating ${IMPOSSIBLE_SIZE} bytes!`);
      panic(node, `${title} aborting for OUT OF MEMORY. Allocating ${IMPOSSIBLE_SIZE} bytes!`, why);
      break;
    default:
      logBugReport(node, [`${title} ${releaseOf(node.version).number} crashed by signal: 11, si_code: 0`]);
      node.exit(why, CRASHED);
  }
  return NO_REPLY;
}
