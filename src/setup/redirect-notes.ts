/** Tells the user about redirects that a test may not have meant. */
import { type AddressBook, keyOf, NOWHERE, type Place } from '../kit/addresses/address-book.js';
import { isLocalPortInUse } from '../kit/addresses/own-servers.js';
import { type Address, isMalformed, textOf, UNIX } from '../kit/routing/hosts.js';
import type { RunningTest } from '../runners/running-test.js';
import { warnOnce } from '../runtime/warn-once.js';

/** A note names this many addresses. */
const MAX_NAMED = 3;
const LOGIN_ERROR = /\b(WRONGPASS|NOAUTH)\b|called without any password configured/;
const LOGIN_ADVICE =
  'Built-in nodes know the logins that the environment names. Declare any other in the option config, with requirepass or user, as in "redisTestCluster": { "server": { "config": { "requirepass": "secret" } } } in package.json.';

export class RedirectNotes {
  /** The addresses that were in the environment before any test. */
  readonly #original: Set<string>;
  readonly #checked = new Set<string>();
  /** For each running test, the doubtful addresses to which a connection has begun. */
  readonly #used = new Set<Set<string>>();

  constructor(book: AddressBook) {
    this.#original = new Set(book.named.map(keyOf));
  }

  beginTest(test: RunningTest): void {
    if (!test.willEnd) return;
    const used = new Set<string>();
    this.#used.add(used);
    test.onEnd(() => this.#used.delete(used));
    test.noteOnFailure((error) => {
      if (used.size === 0) return '';
      const named = [...used].slice(0, MAX_NAMED);
      const redirected = `redis-test-cluster has redirected this test's connections to ${named.join(', ')}${used.size > MAX_NAMED ? ' and others' : ''} to its nodes.`;
      if (LOGIN_ERROR.test(error)) return `${redirected} ${LOGIN_ADVICE}`;
      return `${redirected} If the test expects an address to fail, list it in the option unreachable, as in "redisTestCluster": { "unreachable": [${JSON.stringify(named[0])}] } in package.json.`;
    });
  }

  onRedirect(address: Address, [list, , source]: Place): void {
    const key = keyOf(address);
    if (source === 'option' || list === NOWHERE || address.host.startsWith(UNIX)) return;
    // The router fails such a connection with ENOTFOUND.
    if (isMalformed(address.host)) return;
    const isPutByTest = source !== 'port' && !this.#original.has(key);
    if (address.host !== 'localhost' || isPutByTest) for (const used of this.#used) used.add(textOf(address));
    if (!isPutByTest || address.host !== 'localhost' || this.#checked.has(key)) return;
    this.#checked.add(key);
    if (isLocalPortInUse(address.port))
      warnOnce(
        `${source.slice(1)} was set to ${textOf(address)} after the setup entry had been loaded, and another server listens there. Clients are redirected to the nodes, and do not reach it. If the suite has started that server and means it, list its address in the option passThrough, or do without the entry. If the redirect is right, list the address in the option addresses.`,
        `another server at ${key}`,
      );
  }
}
