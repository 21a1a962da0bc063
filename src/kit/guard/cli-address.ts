/** The program behind the wrappers of redis-cli and redis-benchmark. It gets their name and arguments, and prints the words of a shell that take their place. */

import { keyOf } from '../addresses/address-book.js';
import { withCliAddressReplaced } from '../addresses/cli-arguments.js';
import type { Replacement } from '../addresses/urls.js';
import { NOWHERE_ADDRESS } from '../processes/inheritance.js';
import type { Address } from '../routing/hosts.js';
import { presentRules } from '../routing/router.js';
import { firstAnswer, type Outcome } from '../routing/rule.js';
import { checkUnlisted, nodesStarted } from './guard.js';

function outcomeOf({ host, port }: Address): Outcome | undefined {
  return firstAnswer(presentRules(), (rule) => rule.route(host, port, false));
}

const replace: Replacement = (address) => {
  const outcome = outcomeOf(address);
  if (typeof outcome === 'object' && 'error' in outcome) return undefined;
  if (typeof outcome !== 'object' || !('route' in outcome)) {
    // A URL in the child's command already has the node's real address.
    const ownTls = firstAnswer(presentRules(), (rule) => rule.tlsAt?.(address.host, address.port));
    if (typeof ownTls === 'object') return { ...address, isSecure: true };
    const refusal = checkUnlisted(address);
    if (refusal !== undefined) throw refusal;
    return undefined;
  }
  if (typeof outcome.route === 'string') {
    // A real server may listen at the given address, so the program cannot keep it for its own message.
    process.stderr.write(
      `redis-test-cluster: ${keyOf(address)} is unreachable in this test, so this call goes to the closed port ${keyOf(NOWHERE_ADDRESS)}.\n`,
    );
    return NOWHERE_ADDRESS;
  }
  const { host, port } = outcome.route.address;
  const tls = firstAnswer(presentRules(), (rule) => rule.tlsAt?.('localhost', port));
  return { host, port, isSecure: tls !== 'plain' };
};

async function main([program, ...args]: readonly string[]): Promise<void> {
  await nodesStarted();
  const words = withCliAddressReplaced(args, replace, program).map((word) =>
    // The shell keeps the bytes of its own arguments, which need not be UTF-8.
    typeof word === 'number' ? `"\${${word + 1}}"` : `'${word.replaceAll("'", "'\\''")}'`,
  );
  process.stdout.write(words.join(' '));
}

main(process.argv.slice(2)).catch((error: Error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
