/**
 * The redirects of one test file, or of a child. A connection to an address of Redis waits while the nodes start, goes to them while
 * they run, and is refused afterwards. At no time does it reach the real network.
 */

import type { Socket } from 'node:net';
import { type Address, formatAddress, ipOf, needsLookup } from '../../kit/routing-rules/hosts.js';
import type {
  LookupResult,
  RedirectedTlsMode,
  RoutingOutcome,
  RoutingRule,
} from '../../kit/routing-rules/rule.js';
import { blockThread } from '../../runtime/block-thread.js';
import { keepProcessAliveUntil, realMonotonicMs, startRealTimer } from '../../runtime/natives.js';
import { realExistsSync } from '../../runtime/real-files.js';
import { warnOnce } from '../../runtime/warn-once.js';
import { AddressBook, DEFAULT_NODES, REFUSED_ADDRESSES, SENTINEL_NODES } from '../addresses/address-book.js';
import { addressesInEnvironment, sharesLogin, type Variables } from '../addresses/environment.js';
import { NO_NODES, type RedirectNodes, type SerializedNodes } from '../addresses/nodes.js';
import {
  type InheritedRedirects,
  inheritedNodes,
  isPlaceholderHost,
  NO_NODES_HOST,
  type RedirectParent,
} from '../processes/inheritance.js';
import { withInheritedHostnames } from '../processes/inherited-hostnames.js';
import { JournalPublisher, JournalSubscriber, type SharedJournal } from '../processes/journal-protocol.js';
import { TestFileJournal } from '../processes/test-file-journal.js';
import { isCalledByHttpClient, isCalledByRedisClient } from './clients.js';
import { RedirectedSockets } from './redirected-sockets.js';
import { refuseWithoutNodes, warnOfProgramOutsideTests } from './unlisted.js';
import { warnOfMissingSentinels } from './wrong-topology.js';

/** The interval at which a child process checks whether its parent's nodes have started. */
const POLL_MS = 10;
/** The interval at which a test file reads what its children have written to the journal. */
const WATCH_MS = 100;
/**
 * How long a child process waits for its parent's nodes. The limit is needed because a killed parent leaves
 * its journal file behind, and it is long because containers start slowly.
 */
const START_TIMEOUT_MS = 120_000;

/** Creates the nodes for a thread's code outside of test files, such as a global setup. */
export type RunnerNodesSource = (
  redirector: Redirector,
) => Pick<RedirectNodes, 'routeOf' | 'announces' | 'tlsAt'>;

export class Redirector implements RoutingRule, RedirectParent {
  readonly book: AddressBook;
  /** Called for each connection that goes to a node. */
  onRedirect: ((address: Address) => void) | undefined;
  /**
   * Called when the suite has started its own server at an address whose clients were already redirected to
   * the nodes. Those connections have been closed by then.
   */
  onEarlyClients = warnOfEarlyClients;
  readonly #environments: () => Variables[];
  #secureLists: readonly string[];
  /** The nodes that connections are redirected to. It is null while they are starting, and after close(). */
  #nodes: RedirectNodes | null = null;
  #isClosed = false;
  readonly #redirected = new RedirectedSockets();
  readonly #inherited: InheritedRedirects | null;
  readonly #waiting: (() => void)[] = [];
  readonly #connecting = new Set<Socket>();
  /**
   * Writes the redirected addresses and the nodes' addresses to a file that child processes read. In a test
   * file, this field is set from the start of the first child process until the tests have ended.
   */
  #head: JournalPublisher | null = null;
  #fileJournal: TestFileJournal | null = null;
  #member: JournalSubscriber | null = null;
  #describeNodes = (): SerializedNodes | undefined =>
    this.#nodes?.areReplaced ? undefined : this.#nodes?.describe();

  /**
   * @param owner the `process` object of the test file. It is held weakly, because Jest gives each file a
   * copy that would keep the file in memory.
   */
  constructor(owner: { readonly env: Variables }, inherited: InheritedRedirects | null = null) {
    const reference = new WeakRef(owner);
    this.#environments = () => [...new Set([reference.deref()?.env ?? process.env, process.env])];
    this.book = new AddressBook(this.#environments, inherited?.book);
    // When the suite starts its own server, close the connections that were redirected from its address.
    // Those clients then reconnect to the new server. Without this package, they would have retried until it
    // was up.
    this.book.own.onTaken = (address) => this.#redirected.closeAt(address) && this.onEarlyClients(address);
    this.#inherited = inherited;
    this.#secureLists = inherited?.starting?.secureLists ?? [];
    if (inherited === null) return;
    this.#fileJournal = inherited.family === undefined ? null : TestFileJournal.open(inherited.family);
    if (this.#fileJournal !== null) this.follow(this.#fileJournal);
    if (this.#isStarting && (inherited.starting === undefined || this.#fileJournal === null))
      this.#inherit(inherited.nodes);
  }

  /**
   * Starts publishing the address book and the nodes to other processes through a journal.
   * @param describeNodes returns the nodes to publish.
   */
  lead(journal: SharedJournal, describeNodes = this.#describeNodes): void {
    this.#head = new JournalPublisher(journal, this.book, () => this.#nodes);
    this.#describeNodes = describeNodes;
  }

  /** Subscribes to the address book and the nodes that another process publishes in a journal. */
  follow(journal: SharedJournal): JournalSubscriber {
    const member = new JournalSubscriber(journal, this.book);
    this.#member = member;
    member.listeners.add(({ nodes }) => {
      if (nodes !== undefined && member.version > (this.#inherited?.version ?? 0)) this.#inherit(nodes);
    });
    journal.catchUp();
    return member;
  }

  /** Reads the new journal entries of the other processes. */
  catchUp(): void {
    (this.#head ?? this.#member)?.journal.catchUp();
    if (this.#isStarting && this.#member !== null && this.#fileJournal?.isRemoved) this.#inherit(NO_NODES);
  }

  get rules(): RoutingRule[] {
    this.catchUp();
    return [...(this.#nodes?.rules ?? []), this];
  }

  /**
   * The subscription to the parent's journal. It is null unless the nodes run in another process or thread.
   */
  get member(): JournalSubscriber | null {
    return this.#member;
  }

  /** The socket states that descendant processes report, such as their keep-alive settings. */
  get socketNotes(): JournalPublisher['sockets'] | undefined {
    return this.#head?.sockets;
  }

  get isInherited(): boolean {
    return this.#inherited !== null;
  }

  get isCutOff(): boolean {
    return this.#inherited?.isCutOff === true;
  }

  get isOfRunner(): boolean {
    return this.book.data.runnerFolders !== undefined;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether a client socket is still connecting to a node. The node does not know of that client yet. */
  get hasConnecting(): boolean {
    return this.#connecting.size > 0;
  }

  /**
   * Takes over the suite's own servers from the previous test file or the global setup, because they can
   * outlive it.
   */
  keepServersOf(earlier: Redirector): void {
    earlier.catchUp();
    this.book.own.continueFrom(earlier.book.own);
  }

  /** Stops passing the warnings of this thread to the parent. */
  keepWarnings(): void {
    this.#fileJournal?.keepWarnings();
  }

  /**
   * Declares which nodes will use TLS. Clients that connect while the nodes are starting must know this.
   * @param lists the names of the node lists to which addresses are redirected.
   */
  expectTls(...lists: string[]): void {
    this.#secureLists = lists;
  }

  expectsTls(list: string): boolean {
    return this.#secureLists.includes(list);
  }

  serve(nodes: RedirectNodes): void {
    if (this.#isClosed) return;
    this.#nodes = nodes;
    this.announceNodes();
    this.#wake();
  }

  /**
   * In place of serve(), for a runner outside of test files. Each thread has nodes of its own there.
   * @param create is called at the first connection to a redirected address.
   */
  serveRunner(create: RunnerNodesSource): void {
    let nodes: ReturnType<RunnerNodesSource> | undefined;
    this.serve({
      ...inheritedNodes(this.book, NO_NODES, false),
      routeOf: (address) => {
        if (this.book.placeOf(address) !== undefined) nodes ??= create(this);
        return nodes?.routeOf(address);
      },
      announces: (name) => nodes?.announces(name) === true,
      tlsAt: (host, port) => nodes?.tlsAt(host, port),
    });
  }

  /** Publishes the current nodes and their roles to any descendant processes. */
  announceNodes(): void {
    this.#head?.publish('nodes', this.#describeNodes());
    this.announceNames();
  }

  /** Tells the descendants, if there are any, where the hostnames of the nodes lead now. */
  announceNames(): void {
    this.#head?.publish('names', this.#nodes?.describeNames?.());
  }

  /**
   * Detaches the nodes. All known addresses stay intercepted, and connections to them are refused from now
   * on.
   */
  close(): void {
    const { book } = this;
    this.releaseChildren();
    book.remember(book.named);
    book.list(Object.keys(this.#nodes?.describe().announced ?? {}), REFUSED_ADDRESSES);
    this.#nodes = null;
    this.#isClosed = true;
    this.#connecting.clear();
    this.#redirected.forget();
    this.#wake();
  }

  /**
   * Stops sending address updates to child processes, and deletes the file that carries them. The children
   * keep their current redirects. Call it before the 'exit' event, which a process that the test runner kills
   * never gets.
   */
  readonly releaseChildren = (): void => {
    if (this.#head === null) return;
    process.off('exit', this.releaseChildren);
    this.#head.end();
    this.#fileJournal?.remove();
    this.#head = null;
    this.#fileJournal = null;
  };

  async started(): Promise<void> {
    if (this.#isStarting && this.#member === null)
      await new Promise<void>((wake) => this.#waiting.push(wake));
    for (const endMs = realMonotonicMs() + START_TIMEOUT_MS; this.#isStarting; this.catchUp())
      if (realMonotonicMs() > endMs) this.#inherit(NO_NODES);
      else await keepProcessAliveUntil(new Promise<void>((wake) => startRealTimer(POLL_MS, wake)));
  }

  noteRouted(socket: Socket, address: Address): void {
    if (!this.#isClosed) this.#redirected.note(socket, address, this.book);
  }

  noteConnecting(socket: Socket): void {
    const forget = (): void => void this.#connecting.delete(socket);
    if (!this.#isClosed) this.#connecting.add(socket.once('connect', forget).once('close', forget));
  }

  /**
   * Returns the redirects to pass to a new child process or thread.
   * @param environment the child's environment variables.
   * @param isSynchronous whether this thread blocks until the child ends.
   */
  handOver(environment: Variables, isSynchronous: boolean): InheritedRedirects {
    const { book } = this;
    this.catchUp();
    book.remember(addressesInEnvironment(environment), environment);
    book.remember(book.named);
    this.#awaitFurtherServers();
    if (this.#fileJournal !== null) this.#member?.shareLogins(null, environment);
    if (this.#inherited === null && !this.#isClosed && this.#head === null) this.#startFileJournal();
    const runsHere = this.#nodes?.runInThisThread ?? (this.#inherited === null && !this.#isClosed);
    const isBlocked = this.#inherited?.isBlocked === true || (isSynchronous && runsHere);
    // describe() makes the nodes accept the passwords in an environment, and the first password counts as the
    // correct one. So this process's environment goes first: a test may give its child a wrong password.
    if (sharesLogin(environment, process.env)) this.#nodes?.describe(process.env);
    const nodes = this.#nodes?.describe(environment) ?? NO_NODES;
    this.announceNodes();
    const inheritance = {
      book: book.describe(),
      nodes,
      family: this.#fileJournal?.path,
      version: (this.#head ?? this.#member)?.version ?? 0,
      isBlocked,
      isCutOff: this.#inherited?.isCutOff,
    };
    if (!this.#isStarting || isBlocked) return inheritance;
    return { ...inheritance, starting: { secureLists: this.#secureLists } };
  }

  // The following methods implement the interface RoutingRule.

  lookUp(name: string, isOfRedis: boolean): LookupResult | undefined {
    if (isPlaceholderHost(name)) return { error: 'ENOTFOUND' };
    if (!needsLookup(name)) return undefined;
    const isKnown = isOfRedis || this.book.hasName(name) || this.#nodes?.announces(name) === true;
    return isKnown ? { address: this.#aliasOf(name), hasEveryFamily: true } : undefined;
  }

  route(given: string, port: number, isTls: boolean): RoutingOutcome | undefined {
    if (given === NO_NODES_HOST) warnOfProgramOutsideTests();
    if (isPlaceholderHost(given)) return { error: 'ENOTFOUND' };
    const { book } = this;
    const host = book.nameOf(given);
    // HTTP clients are not redirected by a variable alone: REDIS_ADMIN_PORT may be the port of a web server.
    if (book.isOnlyNamed({ host, port }) && isCalledByHttpClient())
      return this.lookUp(host, false) && { realHost: host };
    // Check whether the suite has started its own server at this address. Skip the check for the 127.x.x.x
    // addresses that this package has assigned to nodes and containers.
    if (!host.startsWith('127.') || !this.#nodes?.announces(host)) book.own.lookAt({ host, port });
    const found =
      this.#nodes === null
        ? this.#withoutNodes({ host, port }, isTls)
        : this.#nodes.routeOf({ host, port }, book.relocationOf(given));
    if (found && 'route' in found && found.route === 'refused' && this.#awaitFurtherServers())
      return this.route(given, port, isTls);
    if (found === undefined) return this.lookUp(host, false) && { realHost: host };
    if ('route' in found && found.route !== 'refused') this.#noteRedirect({ host, port });
    else if (this.isCutOff) refuseWithoutNodes({ host, port });
    else if (
      'route' in found &&
      this.#nodes !== null &&
      !book.data.hasSentinels &&
      book.placeOf({ host, port })?.[0] === SENTINEL_NODES
    )
      warnOfMissingSentinels({ host, port }, book.data.compose);
    return 'wait' in found
      ? found
      : { address: needsLookup(given) ? this.#aliasOf(given) : ipOf(given), ...found };
  }

  redirects(host: string, port: number): boolean {
    return this.book.placeOf({ host, port }) !== undefined || this.#nodes?.announces(host) === true;
  }

  realHostOf(ip: string): string | undefined {
    const name = this.book.nameOf(ip);
    return name === ip ? undefined : name;
  }

  tlsAt(host: string, port: number): RedirectedTlsMode | undefined {
    return this.#nodes?.tlsAt(host, port);
  }

  #aliasOf(name: string): string {
    return this.book.aliasOf(name, this.#nodes?.relocationOf?.(name));
  }

  get #isStarting(): boolean {
    return this.#nodes === null && !this.#isClosed;
  }

  #withoutNodes(address: Address, isTls: boolean): ReturnType<RedirectNodes['routeOf']> {
    const target = this.book.placeOf(address);
    if (this.#isStarting) {
      // A Redis client waits for the nodes to start even if its address is unknown, because a node may turn
      // out to announce that address. TLS clients are excluded: they must know now whether the node uses TLS.
      const mayBeAnnounced =
        target === undefined && !isTls && !this.book.isMeantAsReal(address) && isCalledByRedisClient();
      if (target === undefined && !mayBeAnnounced) return undefined;
      return { wait: () => this.started(), isSecure: this.expectsTls(target?.[0] ?? '') };
    }
    if (target === undefined) return undefined;
    warnOnce(
      `A connection to ${formatAddress(address)} was refused, because the nodes of its test file are not running. Close every client in a hook of its file, and await its last commands there. The client may come from an earlier file, although the runner reports its errors in the present one. Beside the entry alone, a global teardown or a Jest environment has no nodes, so use the plugin or the wrapper. In a runner other than Jest, load redis-test-cluster/setup, because only Jest starts the nodes of setup/jest. If the real server is meant, list the address in the option passThrough.`,
      'after the stop',
    );
    return { route: 'refused', why: 'the nodes of this test file are not running' };
  }

  /**
   * Waits until the process with the nodes has started a server for each further port that this one has found.
   * It blocks, because the clock of `run` would skip to the client's timeout while this process looks idle.
   * @returns whether it has waited with success.
   */
  #awaitFurtherServers(): boolean {
    const member = this.#member;
    if (member === null || this.#inherited?.isBlocked === true) return false;
    const isMissing = (): boolean => {
      const { lists = {} } = this.#nodes?.describe() ?? {};
      return DEFAULT_NODES in lists && this.book.furtherServers.some((list) => !(list in lists));
    };
    if (!isMissing()) return false;
    for (const endMs = realMonotonicMs() + START_TIMEOUT_MS; isMissing(); this.catchUp()) {
      if (realMonotonicMs() > endMs || !realExistsSync(member.journal.path)) return false;
      blockThread(POLL_MS);
    }
    return true;
  }

  #noteRedirect(address: Address): void {
    for (const variables of this.#environments()) this.#member?.shareLogins(address, variables);
    this.onRedirect?.(address);
  }

  #startFileJournal(): void {
    this.#fileJournal = TestFileJournal.create();
    if (this.#fileJournal === null) return;
    this.lead(this.#fileJournal);
    process.on('exit', this.releaseChildren);
    // A child may find a further port in its own .env file, and then waits for that server.
    const journal = this.#fileJournal;
    const watch = (): void => {
      journal.catchUp();
      if (this.#fileJournal === journal) startRealTimer(WATCH_MS, watch);
    };
    if (this.book.data.separatesPorts === true) startRealTimer(WATCH_MS, watch);
  }

  #inherit(nodes: SerializedNodes): void {
    if (this.isOfRunner && this.#nodes !== null) return;
    this.book.own.addNodes(nodes.deployments);
    const isBlocked = this.#inherited?.isBlocked === true;
    const inherited = inheritedNodes(this.book, nodes, isBlocked);
    const member = isBlocked ? null : this.#member;
    this.serve(
      member === null
        ? inherited
        : withInheritedHostnames(inherited, this.book, () => member.facts.names ?? null),
    );
  }

  #wake(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }
}

function warnOfEarlyClients(address: string): void {
  warnOnce(
    `A client had connected to ${address} before the suite started its server there, and had been redirected to the nodes. Its connection was closed, so that it can reconnect. What it had written stays on those nodes. To avoid this, list the address in the option passThrough.`,
  );
}
