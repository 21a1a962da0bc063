/** Redirects a thread's connections to the launcher's nodes, and refuses those to any other Redis. */

import type { ComposeTargets } from '../../interception/addresses/address-book.js';
import type { Variables } from '../../interception/addresses/environment.js';
import { NO_NODES } from '../../interception/addresses/nodes.js';
import type { ExpectedTopology } from '../../interception/guard/expected-topology.js';
import { Redirector } from '../../interception/guard/redirector.js';
import { refuseUnlisted } from '../../interception/guard/unlisted.js';
import type { JournalSubscriber } from '../../interception/processes/journal-protocol.js';
import { type Address, formatAddress, UNIX_SOCKET_PREFIX } from '../../kit/routing-rules/hosts.js';
import type { Journal } from './journal.js';
import type { SharedRunSettings } from './protocol.js';

export class Redirects {
  /**
   * Whether this process allows unknown Redis addresses instead of refusing them. It is true only in the
   * helper process that rewrites the arguments of our emulated redis-cli. That redis-cli refuses such
   * addresses itself.
   */
  leavesRefusals = false;
  readonly #journal: Journal;
  readonly #name: string;
  readonly #redirector: Redirector;
  readonly #member: JournalSubscriber;
  #services: SharedRunSettings | undefined;
  /**
   * The node:vm contexts in which a runner such as Jest may be running the test file, newest first. The test
   * file's context is the newest one with its own `process` object. Newer contexts are kept too, because they
   * may still get such an object.
   */
  #sandboxes: WeakRef<object>[] = [];

  /** @param name the name of this process or thread in the summary. */
  constructor(journal: Journal, name: string) {
    this.#journal = journal;
    this.#name = name;
    journal.onEntry((entry) => {
      if (entry.kind === 'services') this.#services = entry.services;
    });
    this.#redirector = new Redirector(this, { nodes: NO_NODES, isBlocked: false });
    this.#redirector.onRedirect = (address) => this.#noteRedirect(address);
    this.#redirector.onEarlyClients = (address) =>
      journal.appendOnce({
        kind: 'notice',
        text: `A client had connected to ${address} before the suite started its server there, and had reached the launcher's nodes. Its connection was closed, so that it can reconnect. What it had written stays on those nodes. To avoid this, list the address in the option passThrough.`,
      });
    this.#member = this.#redirector.follow(journal);
  }

  /** The thread's redirects, updated with all changes that other processes have written so far. */
  get redirector(): Redirector {
    this.#journal.catchUp();
    return this.#redirector;
  }

  /** The launcher's addresses and settings, which it writes to the journal before it starts the command. */
  get services(): SharedRunSettings {
    this.#journal.catchUp();
    return this.#services as SharedRunSettings;
  }

  /** The variables of the running test file. Jest gives each file a copy, and that is where dotenv writes. */
  get env(): Variables {
    for (const [index, sandbox] of this.#sandboxes.entries()) {
      const { env } = Object(Reflect.get(sandbox.deref() ?? {}, 'process')) as { env?: Variables };
      if (typeof env !== 'object' || env === null || env === process.env) continue;
      this.#sandboxes.length = index + 1;
      return env;
    }
    return process.env;
  }

  onSandbox(globals: object): void {
    // Keep the list short by dropping the vm contexts that have no `process` object. The test file's context
    // has one, so it stays.
    if (this.#sandboxes.length > 100)
      this.#sandboxes = this.#sandboxes.filter((one) => 'process' in (one.deref() ?? {}));
    this.#sandboxes.unshift(new WeakRef(globals));
  }

  /** Makes the nodes accept the logins in these variables. @param address null: for every address in them. */
  shareLogins(address: Address | null, all: Variables): void {
    this.#member.shareLogins(address, all);
  }

  refusalOf(address: Address, expected?: ExpectedTopology, compose?: ComposeTargets): Error | null {
    if (this.leavesRefusals) return null;
    // Allow the connection if any process of the run has started a server at this address. This checks the
    // run's table of addresses, because a test file's own table does not list all those servers.
    if (this.redirector.book.isMeantAsReal(address)) return null;
    return refuseUnlisted(address, expected, compose, (text) =>
      this.#journal.appendOnce({ kind: 'notice', text }),
    );
  }

  /** Records a redirected connection for the launcher's summary. */
  #noteRedirect(address: Address): void {
    this.#journal.appendOnce({ kind: 'shared-nodes', name: this.#name });
    const [, , source = 'option'] = this.#redirector.book.placeOf(address) ?? [];
    if (source !== 'option' && address.host !== 'localhost' && !address.host.startsWith(UNIX_SOCKET_PREFIX))
      this.#journal.appendOnce({ kind: 'redirected', name: formatAddress(address) });
  }
}
