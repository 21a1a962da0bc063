/** The program behind the wrappers of redis-cli and redis-benchmark. It gets their name and arguments, and prints the words of a shell that take their place. */

import { argumentAt, quote } from '../../shell/quote.js';
import { withCliAddressReplaced } from '../addresses/cli-arguments.js';
import { presentReplacement } from './guard.js';

async function main([program, ...args]: readonly string[]): Promise<void> {
  const replace = await presentReplacement();
  const words = withCliAddressReplaced(args, replace, program).map((word) =>
    // The shell keeps the bytes of its own arguments, which need not be UTF-8.
    typeof word === 'number' ? argumentAt(word) : quote(word),
  );
  process.stdout.write(words.join(' '));
}

main(process.argv.slice(2)).catch((error: Error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
