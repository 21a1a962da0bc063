/** The stand-in for redis-cli, as a program and within a container. It prints what the real one prints. */

import { releaseOf, termsFor } from '../../../server/releases/releases.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { splitArguments } from '../../../server/resp/split-arguments.js';
import {
  type CliArguments,
  CliRefusal,
  parseCliArguments,
  UnsupportedCliFeature,
  unsupportedCliFeature,
} from './cli-arguments.js';
import { createCluster } from './cli-cluster.js';
import { evalCommand, runPipeMode, runScanMode } from './cli-modes.js';
import { type CliEnvironment, CliSession, Disconnected } from './cli-session.js';

/**
 * Matches the unsupported commands after which the real redis-cli streams output, changes its protocol, or
 * prints its own help.
 */
const NOT_ONE_REPLY = /^(monitor|[ps]?subscribe|p?sync|hello 3|help|\?)( |$)/i;
/**
 * Matches the prompt commands that the real redis-cli handles itself instead of sending them to the server.
 */
const OF_THE_PROMPT = /^(:.*|clear|connect|restart)$/i;

/** Runs the emulated redis-cli, and returns its exit code. */
export async function redisCli(args: readonly ByteString[], environment: CliEnvironment): Promise<number> {
  let session: CliSession | undefined;
  try {
    const given = parseCliArguments(args, environment.version);
    if (given.showsVersion) {
      environment.print(
        `${termsFor(environment.version).name}-cli ${releaseOf(environment.version).number}\n`,
      );
      return 0;
    }
    given.command = commandOf(given, environment);
    const lines = given.command.length > 0 || given.mode !== 'commands' ? null : linesOf(environment);
    assertSupported(given.command);
    if (given.password !== null && given.warnsOfPassword)
      environment.printError(
        "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.\n",
      );
    if (given.mode === 'create') return await createCluster(given, environment);
    session = new CliSession(lines === null ? given : { ...given, failsOnError: false }, environment);
    if (given.mode === 'scan') return await runScanMode(await session.connect(), given, environment);
    if (given.mode === 'pipe')
      return await runPipeMode(await session.connect(), inputOf(environment), environment);
    await (lines === null ? session.run(given.command, 1) : runLines(lines, session, environment));
    return 0;
  } catch (error) {
    if (
      !(error instanceof CliRefusal) ||
      (environment.throwsIfUnsupported && error instanceof UnsupportedCliFeature)
    )
      throw error;
    environment.printError(`${error.message}\n`);
    return 1;
  } finally {
    session?.close();
  }
}

function commandOf(
  { command, script, appendsInput }: CliArguments,
  environment: CliEnvironment,
): readonly ByteString[] {
  if (script !== null) return evalCommand(script, command, environment);
  return appendsInput && command.length > 0 ? [...command, inputOf(environment)] : command;
}

function inputOf(environment: CliEnvironment): ByteString {
  const input = environment.readInput();
  if (input === null) throw unsupportedCliFeature('an interactive mode');
  return input;
}

/** A parsed input line: a command with its repeat count, or an error message to print. */
type Line = { readonly command: readonly ByteString[]; readonly count: number } | ByteString;

/** Parses the commands on standard input, up to `quit` or `exit`, like repl() in redis-cli.c. */
function linesOf(environment: CliEnvironment): Line[] {
  const input = inputOf(environment);
  const lines: Line[] = [];
  for (const words of input.split('\n').map((line) => splitArguments(line))) {
    if (words?.length === 0) continue;
    const [first = '', ...rest] = words ?? [];
    if (/^(quit|exit)$/i.test(first)) break;
    if (OF_THE_PROMPT.test(first))
      throw unsupportedCliFeature(`the command ${first} of the interactive mode`);
    const hasCount = rest.length > 0 && /^([+-]?\d+)?$/.test(first);
    const [command, count] = hasCount ? [rest, Number(first)] : [[first, ...rest], 1];
    assertSupported(command);
    if (words === null) lines.push('Invalid argument(s)\n');
    else if (count > 0 && count < 2 ** 63) lines.push({ command, count });
    else lines.push(`Invalid ${termsFor(environment.version).name}-cli repeat command option value.\n`);
  }
  return lines;
}

function assertSupported(command: readonly ByteString[]): void {
  const [, name] = NOT_ONE_REPLY.exec(command.slice(0, 2).join(' ')) ?? [];
  if (name !== undefined) throw unsupportedCliFeature(name.toUpperCase());
}

/**
 * Runs the commands from standard input. A failed command neither stops the rest nor changes the exit code.
 */
async function runLines(
  lines: readonly Line[],
  session: CliSession,
  environment: CliEnvironment,
): Promise<void> {
  const report = (error: unknown): void => {
    if (!(error instanceof Disconnected)) throw error;
    environment.printError(`${error.message}\n`);
  };
  await session.connect().catch(report);
  for (const line of lines)
    if (typeof line === 'string') environment.print(line);
    else await session.run(line.command, line.count).catch(report);
}
