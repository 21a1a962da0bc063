/**
 * The program that the wrapper scripts of redis-cli and redis-benchmark call. It takes the tool's name and
 * arguments, and prints the command with redirected addresses, quoted for the shell.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { WANTS_REAL_SERVER } from '../../kit/backends/engine-variable.js';
import type { Address } from '../../kit/routing-rules/hosts.js';
import { positionalParameter, quote } from '../../shell/quote.js';
import { withCliAddressReplaced } from '../addresses/cli-arguments.js';
import { REDIS_PORT } from '../addresses/urls.js';
import { NO_NODES_HOST } from '../processes/inheritance.js';
import { PRELOAD_PATH } from '../processes/preload.js';
import { currentAddressMapper, isOutsideOfTestFiles } from './guard.js';

/** With this first argument, the path of the real program follows, and this process runs it. */
const RUN = '--run';
/** The wrapper's variable with that path. */
const PROGRAM = '"$program"';

async function main([first, ...rest]: readonly string[]): Promise<void> {
  if (first === RUN) process.exitCode = await runBesideOwnNodes(rest);
  else process.stdout.write((await commandOf(first, rest)).join(' '));
}

async function commandOf(program: string | undefined, args: readonly string[]): Promise<string[]> {
  // Each process has nodes of its own there, so one must stay while the program runs.
  if (isOutsideOfTestFiles()) {
    const self = [process.execPath, '--require', PRELOAD_PATH as string, process.argv[1] as string, RUN];
    return [...self.map(quote), PROGRAM, '"$@"'];
  }
  const words = withCliAddressReplaced(args, await currentAddressMapper(), program).map((word) =>
    // An unchanged argument is printed as a reference such as "${1}", because it may not be valid UTF-8.
    typeof word === 'number' ? positionalParameter(word) : quote(word),
  );
  return [PROGRAM, ...words];
}

/** @returns the exit code. */
async function runBesideOwnNodes([path = '', ...args]: readonly string[]): Promise<number> {
  // The parent has put a placeholder into the URLs of the command and the environment.
  const meant = (address: Address): Address =>
    address.host === NO_NODES_HOST ? { host: 'localhost', port: REDIS_PORT } : address;
  const addresses: Address[] = [];
  withCliAddressReplaced(args, (address) => void addresses.push(meant(address)), path);
  const replace = await currentAddressMapper({ topology: 'server', addresses });
  const words = withCliAddressReplaced(args, (address) => replace(meant(address)), path);
  const child = spawn(
    path,
    words.map((word) => (typeof word === 'number' ? (args[word] as string) : word)),
    // Its address is checked, so it may start beside a real server.
    { stdio: 'inherit', env: { ...process.env, [WANTS_REAL_SERVER]: '1' } },
  );
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
  return code ?? 128 + constants.signals[signal];
}

main(process.argv.slice(2)).catch((error: Error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
