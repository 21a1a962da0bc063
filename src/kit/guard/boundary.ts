/**
 * The redirects of one test file, or of a child. A connection to an address of Redis waits while the nodes start, goes to them while
 * they run, and is refused afterwards. At no time does it reach the real network.
 */

import type { Socket } from 'node:net';
import { withRealFiles } from '../../runtime/real-files.js';
import { AddressBook, type AddressBookData, NOWHERE, SENTINELS } from '../addresses/address-book.js';
import { addressesIn, sharesLogin, type Variables } from '../addresses/environment.js';
import { type NamesData, NO_NODES, type Nodes, type NodesData } from '../addresses/nodes.js';
import { FamilyHead, FamilyMember } from '../processes/family.js';
import { type Inheritance, inheritedNodes, isPlaceholder } from '../processes/inheritance.js';
import { withNames } from '../processes/inherited-names.js';
import { type Address, ipOf, isName, textOf } from '../routing/hosts.js';
import type { Answer, Outcome, Rule, TlsShortcut } from '../routing/rule.js';
import { isCalledByHttpClient, isCalledByRedisClient } from './clients.js';
import { RedirectedSockets } from './redirected-sockets.js';
import { refuseWithoutNodes } from './unlisted.js';
import { warnOnce } from './warnings.js';
import { warnOfMissingSentinels } from './wrong-topology.js';

/** A child's variable has room for this many of the ports that the suite has closed again. */
const MAX_CLOSED_PORTS = 200;

export class Boundary implements Rule {
  readonly book: AddressBook;
  /** This listener gets the address of each server that this thread has spawned, as `host:port`. */
  onServer: ((address: string) => void) | undefined;
  /** The launcher of `run` has a journal of its own for announceNames(). */
  onNames: ((names: NamesData) => void) | undefined;
  #lastNames = '';
  /** In a child: the announcements of nodes that it has taken in. */
  #announcements: number;
  #secureLists: readonly string[];
  /** Null while they are starting, and after close(). */
  #nodes: Nodes | null = null;
  #isClosed = false;
  readonly #redirected = new RedirectedSockets();
  readonly #inherited: Inheritance | null;
  readonly #waiting: (() => void)[] = [];
  readonly #connecting = new Set<Socket>();
  /** From the first child until the file's tests have ended. */
  #head: FamilyHead | null = null;
  readonly #member: FamilyMember | null;
  /** The book's table without the journal. */
  #own: AddressBookData['own'];

  /** @param owner the `process` of the test file. Jest gives each file a copy, which must not keep the file in memory. */
  constructor(owner: { readonly env: Variables }, inherited: Inheritance | null = null) {
    const reference = new WeakRef(owner);
    const environments = (): Variables[] => [
      ...new Set([reference.deref()?.env ?? process.env, process.env]),
    ];
    this.book = new AddressBook(environments, inherited?.book);
    this.#own = this.book.data.own;
    this.#inherited = inherited;
    this.#announcements = inherited?.announcements ?? 0;
    const family = inherited?.family;
    this.#member = family === undefined ? null : orNull(() => new FamilyMember(family, this.book));
    this.#secureLists = inherited?.starting?.secureLists ?? [];
    if (inherited !== null && (inherited.starting === undefined || this.#member === null))
      this.#inherit(inherited.nodes);
  }

  get rules(): Rule[] {
    this.#catchUp();
    return [...(this.#nodes?.rules ?? []), this];
  }

  get isInherited(): boolean {
    return this.#inherited !== null;
  }

  get isCutOff(): boolean {
    return this.#inherited?.isCutOff === true;
  }

  /** Whether a connection is on its way to the nodes, which have yet to notice it. */
  get hasConnecting(): boolean {
    return this.#connecting.size > 0;
  }

  /** Servers that the suite has started outlive a file. */
  keepServersOf(earlier: Boundary): void {
    earlier.#catchUp();
    this.#own = earlier.#own;
    Object.assign(this.book.data, { own: this.#own });
  }

  /** @param lists those whose nodes will have TLS. */
  expectTls(...lists: string[]): void {
    this.#secureLists = lists;
  }

  serve(nodes: Nodes): void {
    if (this.#isClosed) return;
    this.#nodes = nodes;
    this.#head?.announce(nodes.describe());
    this.announceNames();
    this.#wake();
  }

  /** Tells the descendants, if there are any, of the present roles and members. */
  announceNodes(): void {
    if (this.#nodes?.isLent === false) this.#head?.announce(this.#nodes.describe());
    this.announceNames();
  }

  /** Tells the descendants, if there are any, where the hostnames of the nodes lead now. */
  announceNames(): void {
    if (this.#head === null && this.onNames === undefined) return;
    const names = this.#nodes?.describeNames?.();
    const text = JSON.stringify(names);
    if (names === undefined || text === this.#lastNames) return;
    this.#lastNames = text;
    this.#head?.announceNames(names);
    this.onNames?.(names);
  }

  /** It keeps every address that it has known, and nothing of the nodes. */
  close(): void {
    const { book } = this;
    this.releaseChildren();
    book.remember(book.named);
    book.list(Object.keys(this.#nodes?.describe().announced ?? {}), NOWHERE);
    this.#nodes = null;
    this.#isClosed = true;
    this.#connecting.clear();
    this.#redirected.forget();
    this.#wake();
  }

  /** Removes the file through which the children stay informed, since a runner may kill its worker. They keep their redirects. */
  releaseChildren(): void {
    this.#head?.end();
    this.#head = null;
    this.#lastNames = '';
  }

  async started(): Promise<void> {
    if (!this.#isStarting) return;
    if (this.#member !== null) this.#inherit(await this.#member.awaitNodes());
    else await new Promise<void>((wake) => this.#waiting.push(wake));
  }

  noteRouted(socket: Socket, address: Address): void {
    if (!this.#isClosed) this.#redirected.note(socket, address, this.book);
  }

  /** Without the entry, a client made at import would have tried again until the suite's server was up. @param servers as `host:port`. */
  closeEarlyClients(servers: readonly string[]): void {
    for (const address of servers)
      if (this.#redirected.closeAt(address))
        warnOnce(
          `A client had connected to ${address} before the suite started its server there, and had been redirected to the nodes. Its connection was closed, so that it can reconnect. What it had written stays on those nodes. To avoid this, list the address in the option passThrough.`,
        );
    for (const address of servers) this.onServer?.(address);
  }

  noteConnecting(socket: Socket): void {
    const forget = (): void => void this.#connecting.delete(socket);
    if (!this.#isClosed) this.#connecting.add(socket.once('connect', forget).once('close', forget));
  }

  /** @param environment that of the child. @param isSynchronous this thread waits for the child. */
  handOver(environment: Variables, isSynchronous: boolean): Inheritance {
    const { book } = this;
    this.#catchUp();
    book.remember([...addressesIn(environment), ...book.named]);
    this.#member?.shareLogins(null, environment);
    if (this.#inherited === null && !this.#isClosed && !book.isShared)
      this.#head = orNull(() => new FamilyHead(book, () => this.#nodes));
    const runsHere = this.#nodes?.runInThisThread ?? (this.#inherited === null && !this.#isClosed);
    const isBlocked = this.#inherited?.isBlocked === true || (isSynchronous && runsHere);
    // The nodes take the first password for correct, and a test may give its child a wrong one.
    if (sharesLogin(environment, process.env)) this.#nodes?.describe(process.env);
    const inheritance = {
      book: trimmed(book.data),
      nodes: this.#nodes?.describe(environment) ?? NO_NODES,
      family: (this.#head ?? this.#member)?.path,
      announcements: this.#head?.announcements ?? this.#announcements,
      isBlocked,
      isCutOff: this.#inherited?.isCutOff,
    };
    this.announceNames();
    if (!this.#isStarting || isBlocked) return inheritance;
    return { ...inheritance, starting: { secureLists: this.#secureLists } };
  }

  // Rule

  lookUp(name: string, isOfRedis: boolean): Answer | undefined {
    if (isPlaceholder(name)) return { error: 'ENOTFOUND' };
    if (!isName(name)) return undefined;
    const isKnown = isOfRedis || this.book.hasName(name) || this.#nodes?.announces(name) === true;
    return isKnown ? { address: this.#aliasOf(name), hasEveryFamily: true } : undefined;
  }

  route(given: string, port: number, isTls: boolean): Outcome | undefined {
    if (isPlaceholder(given)) return { error: 'ENOTFOUND' };
    const { book } = this;
    const host = book.nameOf(given);
    // REDIS_ADMIN_PORT may be the port of a web server.
    if (book.isOnlyNamed({ host, port }) && isCalledByHttpClient())
      return this.lookUp(host, false) && { realHost: host };
    const found =
      this.#nodes === null
        ? this.#withoutNodes({ host, port }, isTls)
        : this.#nodes.routeOf({ host, port }, book.relocationOf(given));
    if (found === undefined) return this.lookUp(host, false) && { realHost: host };
    if ('route' in found && found.route !== 'refused') this.#member?.shareLogins({ host, port });
    else if (this.isCutOff) refuseWithoutNodes({ host, port });
    else if (
      this.#nodes !== null &&
      !book.data.hasSentinels &&
      book.placeOf({ host, port })?.[0] === SENTINELS
    )
      warnOfMissingSentinels({ host, port });
    return 'wait' in found
      ? found
      : { address: isName(given) ? this.#aliasOf(given) : ipOf(given), ...found };
  }

  redirects(host: string, port: number): boolean {
    return this.book.placeOf({ host, port }) !== undefined || this.#nodes?.announces(host) === true;
  }

  realHostOf(ip: string): string | undefined {
    const name = this.book.nameOf(ip);
    return name === ip ? undefined : name;
  }

  tlsAt(host: string, port: number): TlsShortcut | undefined {
    return this.#nodes?.tlsAt(host, port);
  }

  #aliasOf(name: string): string {
    return this.book.aliasOf(name, this.#nodes?.relocationOf?.(name));
  }

  get #isStarting(): boolean {
    return this.#nodes === null && !this.#isClosed;
  }

  #withoutNodes(
    address: Address,
    isTls: boolean,
  ): ReturnType<Nodes['routeOf']> | Extract<Outcome, { isSecure: boolean }> {
    const place = this.book.placeOf(address);
    if (this.#isStarting) {
      // The nodes may be going to announce its address. A TLS client cannot wait without knowing.
      const mayBeAnnounced =
        place === undefined && !isTls && !this.book.isMeantAsReal(address) && isCalledByRedisClient();
      if (place === undefined && !mayBeAnnounced) return undefined;
      return { wait: () => this.started(), isSecure: this.#secureLists.includes(place?.[0] ?? '') };
    }
    if (place === undefined) return undefined;
    warnOnce(
      `A connection to ${textOf(address)} was refused, because the nodes of its test file are not running. Close every client in a hook of its file, and await its last commands there. The client may come from an earlier file, although the runner reports its errors in the present one. A global teardown has no nodes. The setup() of a Jest environment has them only if the entry is in setupFiles, and its teardown() only under "redis-test-cluster run". In a runner other than Jest, load redis-test-cluster/setup, because only Jest starts the nodes of setup/jest.`,
      'after the stop',
    );
    return { route: 'refused', why: 'the nodes of this test file are not running' };
  }

  #catchUp(): void {
    (this.#head ?? this.#member)?.catchUp();
    const member = this.#member;
    if (member === null || this.#isClosed) return;
    const nodes = this.#isStarting
      ? member.lateNodes
      : member.announcements > this.#announcements && member.nodes;
    this.#announcements = Math.max(this.#announcements, member.announcements);
    if (nodes) this.#inherit(nodes);
  }

  #inherit(nodes: NodesData): void {
    for (const { ports } of nodes.deployments)
      for (const port of ports) this.#own[`localhost:${port}`] ??= 'open';
    const isBlocked = this.#inherited?.isBlocked === true;
    const inherited = inheritedNodes(this.book, nodes, isBlocked);
    const member = isBlocked ? null : this.#member;
    this.serve(member === null ? inherited : withNames(inherited, this.book, () => member.names));
  }

  #wake(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }
}

/** Without a temporary folder, or after the tests of the file, a child has only what it was given at its start. */
function orNull<Family>(open: () => Family): Family | null {
  try {
    return withRealFiles(open);
  } catch {
    return null;
  }
}

/** A suite with an HTTP server for each request has listened at thousands of ports. */
function trimmed(data: AddressBookData): AddressBookData {
  const all = Object.entries(data.own);
  const isOpen = ([, ownership]: (typeof all)[number]): boolean => ownership === 'open';
  const closed = all.filter((entry) => !isOpen(entry)).slice(-MAX_CLOSED_PORTS);
  return { ...data, own: Object.fromEntries([...all.filter(isOpen), ...closed]) };
}
