/**
 * The program that the wrapper scripts of redis-cli and redis-benchmark call. It takes the tool's name and
 * arguments, and prints the arguments with redirected addresses, quoted for the shell.
 */

import { positionalParameter, quote } from '../../shell/quote.js';
import { withCliAddressReplaced } from '../addresses/cli-arguments.js';
import { currentAddressMapper } from './guard.js';

async function main([program, ...args]: readonly string[]): Promise<void> {
  const replace = await currentAddressMapper();
  const words = withCliAddressReplaced(args, replace, program).map((word) =>
    // An unchanged argument is printed as a reference such as "${1}", because it may not be valid UTF-8.
    typeof word === 'number' ? positionalParameter(word) : quote(word),
  );
  process.stdout.write(words.join(' '));
}

main(process.argv.slice(2)).catch((error: Error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
