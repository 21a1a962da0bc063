/** Leads a member's connections to the launcher's nodes, and refuses those to any other Redis. */

import { keyOf } from '../../kit/addresses/address-book.js';
import type { Variables } from '../../kit/addresses/environment.js';
import { type NamesData, NO_NODES, type Nodes } from '../../kit/addresses/nodes.js';
import { isFree } from '../../kit/addresses/own-servers.js';
import { Boundary } from '../../kit/guard/boundary.js';
import { howToList, OTHER_TOPOLOGIES } from '../../kit/guard/unlisted.js';
import { inheritedNodes } from '../../kit/processes/inheritance.js';
import { withNames } from '../../kit/processes/inherited-names.js';
import { shareBook } from '../../kit/processes/shared-book.js';
import { shareLogins } from '../../kit/processes/shared-logins.js';
import { type Address, textOf, UNIX } from '../../kit/routing/hosts.js';
import { systemError } from '../../runtime/net/system-errors.js';
import type { Journal } from './journal.js';
import type { Services } from './protocol.js';

/** In the address book, the host of a server that listens at every address of 127.0.0.0/8. */
export const EVERY_LOOPBACK = '127.*';

export class Redirects {
  /** This process only prepares the arguments of a program that is a member too, and that is refused when it writes. */
  leavesRefusals = false;
  readonly #journal: Journal;
  readonly #name: string;
  readonly #boundary: Boundary;
  /** The addresses at which a script may start a server, as keys of the address book. */
  readonly #possibleServers = new Set<string>();
  #services: Services | undefined;
  #names: NamesData | null = null;
  /** The latest sandbox that has a `process` of its own, and those that are newer and may yet get one. */
  #sandboxes: WeakRef<object>[] = [];

  /** @param name of this member. */
  constructor(journal: Journal, name: string) {
    this.#journal = journal;
    this.#name = name;
    const book = { places: {}, own: {}, aliases: {}, hasSentinels: false };
    this.#boundary = new Boundary(this, { book, nodes: NO_NODES, isBlocked: false });
    shareBook(this.#boundary.book, journal);
    journal.onEntry((entry) => {
      if (entry.kind === 'names') this.#names = entry.names;
      if (entry.kind === 'possible-server') this.#possibleServers.add(entry.address);
      if (entry.kind !== 'services') return;
      this.#services = entry.services;
      book.hasSentinels = entry.services.hasSentinels;
      this.#boundary.serve(this.#nodesOf(entry.services));
    });
  }

  /** It knows what any process of the tree has learnt so far. */
  get boundary(): Boundary {
    this.#journal.catchUp();
    return this.#boundary;
  }

  /** The launcher writes them before it starts the command. */
  get services(): Services {
    this.#journal.catchUp();
    return this.#services as Services;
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
    // A test may create contexts by the thousand, and they must not push out that of its file.
    if (this.#sandboxes.length > 100)
      this.#sandboxes = this.#sandboxes.filter((one) => 'process' in (one.deref() ?? {}));
    this.#sandboxes.unshift(new WeakRef(globals));
  }

  /** Makes the nodes accept the logins in these variables. @param address null: for every address in them. */
  shareLogins(address: Address | null, all: Variables): void {
    shareLogins(this.#journal, address, all);
  }

  refusalOf(address: Address): Error | null {
    if (this.leavesRefusals) return null;
    // A test file with the setup entry has a book of its own, which lacks the servers of other processes.
    if (this.boundary.book.isMeantAsReal(address)) return null;
    const text = `A connection to ${textOf(address)} was refused before its first command, because that address is not redirected to the nodes and may be a real Redis. ${howToList(address)} If the real server is meant, list the address in the option passThrough. ${OTHER_TOPOLOGIES}`;
    this.#journal.appendOnce({ kind: 'notice', text });
    return systemError('write', 'ECONNREFUSED', `: ${text}`);
  }

  /** Only the port tells whether a script has taken the branch that starts its server. */
  #noticeServerAt(address: Address): void {
    const key = keyOf(address);
    const { own } = this.#boundary.book.data;
    if (!this.#possibleServers.has(key) || key in own || isFree(address)) return;
    own[key] = 'server';
    this.#journal.append({ kind: 'taken', address: key });
  }

  #nodesOf({ nodes: data }: Services): Nodes {
    const { book } = this.#boundary;
    const nodes = inheritedNodes(book, data, false);
    const noting: Nodes = {
      ...nodes,
      routeOf: (address) => {
        const { own } = book.data;
        const isServed = own[keyOf({ ...address, host: EVERY_LOOPBACK })] === 'open';
        // The made-up addresses of nodes and containers are in that range too.
        if (isServed && /^127(\.\d+){3}$/.test(address.host) && !nodes.announces(address.host))
          own[keyOf(address)] ??= 'server';
        this.#noticeServerAt(address);
        // A new address gets its node only when the journal has it.
        const place = book.placeOf(address);
        const found = nodes.routeOf(address);
        if (found === undefined || found.route === 'refused') return found;
        for (const variables of new Set([this.env, process.env])) this.shareLogins(address, variables);
        this.#journal.appendOnce({ kind: 'shared-nodes', name: this.#name });
        if (
          place !== undefined &&
          place[2] !== 'option' &&
          address.host !== 'localhost' &&
          !address.host.startsWith(UNIX)
        )
          this.#journal.appendOnce({ kind: 'redirected', name: textOf(address) });
        return found;
      },
    };
    return withNames(noting, book, () => this.#names);
  }
}
