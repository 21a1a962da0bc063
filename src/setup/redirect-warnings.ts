/** Tells the user about redirects that a test may not have meant. */
import { abbreviateList } from '../base/words.js';
import {
  type AddressBook,
  addressKeyOf,
  REFUSED_ADDRESSES,
  type RedirectTarget,
} from '../interception/addresses/address-book.js';
import { isLocalPortInUse } from '../interception/addresses/own-servers.js';
import {
  type Address,
  formatAddress,
  isMalformedHost,
  UNIX_SOCKET_PREFIX,
} from '../kit/routing-rules/hosts.js';
import type { RunningTest } from '../runners/running-test.js';
import { warnOnce } from '../runtime/warn-once.js';

const LOGIN_ERROR = /\b(WRONGPASS|NOAUTH)\b|called without any password configured/;
/** Matches what the runners and assertion libraries say when an expected rejection has not come. */
const MISSING_ERROR = /instead of reject|Missing expected rejection|to be rejected/;
/** Matches the hostnames that tests make up for a server that does not exist. */
const MADE_UP_HOST = /wrong|invalid(?!at)|\bbad(host)?\b|unreachable|no[nt]-?exist|no-?such|nowhere/i;
const LOGIN_ADVICE =
  'Built-in nodes know the logins that the environment names. Declare any other in the option config, with requirepass or user, as in "redisTestCluster": { "server": { "config": { "requirepass": "secret" } } } in package.json.';

export class RedirectWarnings {
  /** The addresses that were in the environment before any test. */
  readonly #original: Set<string>;
  readonly #checked = new Set<string>();
  /** The addresses to which the file has connected so far. */
  readonly #seen = new Set<string>();
  /**
   * For each running test, the doubtful addresses to which a connection has begun, and whether each is the
   * test's own. One that the environment or an earlier connection has named is the application's.
   */
  readonly #used = new Set<Map<string, boolean>>();

  constructor(book: AddressBook) {
    this.#original = new Set(book.named.map(addressKeyOf));
  }

  beginTest(test: RunningTest): void {
    if (!test.willEnd) return;
    const used = new Map<string, boolean>();
    this.#used.add(used);
    test.onEnd(() => this.#used.delete(used));
    test.noteOnFailure((error) => {
      if (used.size === 0) return '';
      if (LOGIN_ERROR.test(error)) return `${redirected([...used.keys()])} ${LOGIN_ADVICE}`;
      // A test that has not failed with an error has timed out, or still hangs.
      const awaitsError = test.outcome !== 'failed' || MISSING_ERROR.test(error);
      const suspects = [...used].flatMap(([address, isOwn]) =>
        isOwn && (awaitsError || MADE_UP_HOST.test(address)) ? address : [],
      );
      if (suspects.length === 0) return '';
      return `${redirected(suspects)} If the test expects an address to fail, list it in the option unreachable, as in "redisTestCluster": { "unreachable": [${JSON.stringify(suspects[0])}] } in package.json.`;
    });
  }

  onRedirect(address: Address, [list, , source]: RedirectTarget): void {
    const key = addressKeyOf(address);
    if (source === 'option' || list === REFUSED_ADDRESSES || address.host.startsWith(UNIX_SOCKET_PREFIX))
      return;
    // The router fails such a connection with ENOTFOUND.
    if (isMalformedHost(address.host)) return;
    const isPutByTest = source !== 'port' && !this.#original.has(key);
    const isOwn = !this.#original.has(key) && !this.#seen.has(key);
    this.#seen.add(key);
    if (address.host !== 'localhost' || isPutByTest)
      for (const used of this.#used)
        if (!used.has(formatAddress(address))) used.set(formatAddress(address), isOwn);
    if (!isPutByTest || address.host !== 'localhost' || this.#checked.has(key)) return;
    this.#checked.add(key);
    if (isLocalPortInUse(address.port))
      warnOnce(
        `${source.slice(1)} was set to ${formatAddress(address)} after the setup entry had been loaded, and another server listens there. Clients are redirected to the nodes, and do not reach it. If the suite has started that server and means it, list its address in the option passThrough, or do without the entry. If the redirect is right, list the address in the option addresses.`,
        `another server at ${key}`,
      );
  }
}

function redirected(addresses: readonly string[]): string {
  return `redis-test-cluster has redirected this test's connections to ${abbreviateList(addresses)} to its nodes.`;
}
