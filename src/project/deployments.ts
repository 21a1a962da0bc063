/** Starts the deployments that the options name, and leads the application's addresses to their nodes. */
import type { Deployment, Server, ServerOptions } from '../index.js';
import {
  type AddressBook,
  addressKeyOf,
  DEFAULT_NODES,
  nodeOfTarget,
  type RedirectTarget,
  redirectReasonOf,
} from '../interception/addresses/address-book.js';
import { addressesInEnvironment, type Variables } from '../interception/addresses/environment.js';
import type { RedirectNodes, SerializedDns, SerializedNodes } from '../interception/addresses/nodes.js';
import { isAddressFree, isAddressOfNodes } from '../interception/addresses/own-servers.js';
import type { Redirector } from '../interception/guard/redirector.js';
import { warnOfWrongTopology } from '../interception/guard/wrong-topology.js';
import { CLOSED_ADDRESS } from '../interception/processes/inheritance.js';
import type { RescheduleLog } from '../kit/components/names/reschedules.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import {
  type Address,
  canonicalHost,
  formatAddress,
  isSameAddress,
  needsLookup,
} from '../kit/routing-rules/hosts.js';
import type { RedirectedTlsMode, RoutingRule } from '../kit/routing-rules/rule.js';
import { warnOnce } from '../runtime/warn-once.js';
import { BUS_PORT_OFFSET } from '../server/cluster/constants.js';
import type { RedirectHooks } from '../server/virtual-network/redirect-hooks.js';
import { BLACKHOLE_ADDRESS, CLOSED_PORT } from '../server/virtual-network/resolver.js';
import {
  CLUSTER_NODES,
  listAddresses,
  type Planned,
  plan,
  plannedServer,
  replicasOf,
  type Started,
  startedServer,
  withoutAddresses,
} from './deployment-plan.js';
import { ExploreNodeOverrides } from './exploration-nodes.js';
import { EnvironmentLogins } from './logins.js';
import type { SetupAddresses, SetupOptions } from './options.js';
import { serializeDns } from './serialized-dns.js';

const ANNOUNCED = 'announced';
/** Begins the name of a list that assign() has made. */
const ASSIGNED = 'node ';
const MIGRATING_SCRIPT =
  'A Lua script on an engine may call MIGRATE. That call is not redirected, not even under "redis-test-cluster run", and reaches whatever really listens at its address. Send MIGRATE from a client, or use built-in nodes.';

export class Deployments implements RedirectNodes {
  readonly runInThisThread = true;
  readonly handles: Deployment[] = [];
  readonly startOptions = new Map<Deployment, object>();
  readonly standIns = new ExploreNodeOverrides();
  /** Called for each connection to an address of the book. */
  onRedirect: ((address: Address, target: RedirectTarget) => void) | undefined;
  /** Called for each deployment that has started. */
  onAdded: ((handle: Deployment) => void) | undefined;
  /** Called when the nodes, their roles or their states may have changed. */
  onChanged: (() => void) | undefined;
  /** Set while the server waits for its first use. Called before a connection or a child needs the nodes. */
  onFirstUse: (() => void) | null = null;
  /** False if the nodes have only the users and passwords of their own configuration, as Compose services do. */
  takesLogins = true;
  /** Those that have refused a client's AUTH because they have no password. */
  readonly lackingPassword = new Set<Deployment>();
  readonly #book: AddressBook;
  readonly #catchUp: () => void;
  readonly #onNamesChanged: () => void;
  readonly #socketAt: RedirectHooks['socketAt'];
  readonly #onEvent: () => void;
  readonly #planned: Planned[];
  /** Those that the addresses without a deployment of their own lead to. */
  readonly #usual: readonly Planned[];
  /** The lists that the book names. They are read at each connection, because roles and members change. */
  readonly #lists = new Map<string, () => readonly TestNode[]>();
  readonly #usualLists: (() => readonly TestNode[])[] = [];
  /** The deployments that the file's own code has started, and has not stopped. */
  readonly #userStarted = new Set<Deployment>();
  #knownLogins: EnvironmentLogins | undefined;
  #endpoint: { readonly handle: Deployment; readonly address: Address } | undefined;
  #isInTest = false;
  /** Settles when the servers for the further ports of a host have started. */
  #further: Promise<void> = Promise.resolve();

  /** Enters the addresses of the options in the book, so that they are guarded while the nodes start. */
  constructor(redirector: Redirector, options: SetupOptions) {
    const { book } = redirector;
    const { planned, usual } = plan(options);
    this.#book = book;
    this.#catchUp = () => redirector.catchUp();
    this.#onNamesChanged = () => redirector.announceNames();
    this.#socketAt = (clientPort, nodePort) => redirector.socketNotes?.find(clientPort, nodePort);
    this.#onEvent = oncePerTick(() => {
      redirector.announceNodes();
      this.onChanged?.();
    });
    this.#planned = planned;
    this.#usual = usual;
    // The book of a runner has them from its main process.
    if (!redirector.isOfRunner) {
      listAddresses(book, options);
      const [only, other] = planned.filter(({ server }) => server !== undefined);
      book.data.separatesPorts = only !== undefined && other === undefined;
    }
    const secure = planned.filter((one) => Boolean(one.options.tls));
    // The guard outlives this file's sandbox, so it gets no array of it.
    redirector.expectTls(
      ...secure.flatMap(({ list }) => [list, replicasOf(list)]),
      ...(secure.includes(this.#usual[0] as Planned) ? [DEFAULT_NODES] : []),
    );
  }

  /** If it fails, `handles` has those that did start. */
  async start(): Promise<void> {
    const library = await import('../index.js');
    for (const one of this.#planned) this.#add(one, await one.start(library, this.handles.length));
    await this.startFurtherServers();
  }

  /** Starts a server for each further port in the environment. From now on, one that is found later gets its server too. */
  startFurtherServers(): Promise<void> {
    this.#book.onFurtherServer ??= () => {
      this.#further = this.#further.then(() => this.#startMissing());
    };
    this.#book.placeFurtherServers();
    if (this.#book.furtherServers.length > 0) this.#book.onFurtherServer();
    return this.#further;
  }

  /** Starts no more servers. It settles when `handles` is complete. */
  endStarts(): Promise<void> {
    this.#book.onFurtherServer = null;
    return this.#further;
  }

  async #startMissing(): Promise<void> {
    for (const list of this.#book.furtherServers.filter((one) => !this.#lists.has(one)))
      try {
        this.onFirstUse?.();
        const { port: _, ...options } = (this.#planned[0] as Planned).options as ServerOptions &
          SetupAddresses;
        const one = plannedServer(withoutAddresses(options), list, this.handles.length);
        const started = await one.start(await import('../index.js'), this.handles.length);
        this.#planned.push(one);
        this.#add(one, started);
      } catch (error) {
        this.#lists.set(list, () => []);
        warnOnce(`The ${list} did not start, so its connections are refused. ${Object(error).message}`);
      }
    this.#onEvent();
  }

  /** The start options of the only deployment, if that is a standalone server. */
  get onlyServer(): ServerOptions | undefined {
    this.#book.placeFurtherServers();
    return this.#planned.length === 1 && this.#book.furtherServers.length === 0
      ? this.#planned[0]?.server
      : undefined;
  }

  /** In place of start(): takes the server that has been started with the options of `onlyServer`. */
  addServer(handle: Server): void {
    this.#add(this.#planned[0] as Planned, startedServer(handle));
  }

  /** Its hostnames apply to the whole file, until it stops. */
  addUserStarted(handle: Deployment): void {
    this.#userStarted.add(handle);
    handle.kit.hostnames.onChange = this.#onNamesChanged;
    this.#onNamesChanged();
    handle.kit.lifecycle.onStop(() => {
      this.#userStarted.delete(handle);
      this.#onNamesChanged();
      return Promise.resolve();
    });
  }

  #add(one: Planned, [handle, listed, forUsual = listed]: Started): void {
    this.handles.push(handle);
    const tables = this.handles.map(({ kit }) => kit.hostnames);
    for (const table of tables) table.shared = tables;
    handle.kit.hostnames.onChange = () => {
      this.#onNamesChanged();
      // No event follows the removal of a node.
      this.#onEvent();
    };
    handle.kit.log.onEvent(this.#onEvent);
    handle.kit.network.redirectHooks = {
      redirect: (host, port) =>
        this.#ofMadeUp(host, port) ?? this.#targetFor(handle, canonicalHost(host), port),
      redirectBus: (ip, busPort) => this.#busAt(ip, busPort),
      redirectsName: (name) => this.#book.hasName(name),
      socketAt: this.#socketAt,
      onMigratingScript: () => warnOnce(MIGRATING_SCRIPT),
      onErrorReply: (command, error) => {
        if (error.includes('without any password configured')) this.lackingPassword.add(handle);
        warnOfWrongTopology(command, error, this.#book.data.compose);
      },
    };
    this.startOptions.set(handle, one.options);
    const reached = (list: string, nodes: () => readonly TestNode[]): (() => readonly TestNode[]) =>
      one.list === CLUSTER_NODES ? () => this.#asEndpoint(list, nodes()) : nodes;
    this.#lists.set(one.list, reached(one.list, listed)).set(replicasOf(one.list), () => handle.replicas);
    if (this.#usual.includes(one)) this.#usualLists.push(reached(DEFAULT_NODES, forUsual));
    this.#lists.set(DEFAULT_NODES, () => this.#usualLists.flatMap((nodes) => nodes()));
    this.onAdded?.(handle);
  }

  /** A cluster's only address leads to a working node, as the configuration endpoint of a managed service does. */
  #asEndpoint(list: string, nodes: readonly TestNode[]): readonly TestNode[] {
    const working = nodes.find(isWorking);
    return this.#book.hasSeveralAddresses(list) || working === undefined
      ? nodes
      : [working, ...nodes.slice(1)];
  }

  /** Opens a real port that leads to a working node of the cluster, for programs whose connections cannot be redirected. */
  async openEndpoint(handle: Deployment): Promise<Address> {
    const { PrimaryEndpoint } = await import('../kit/topologies/standalone/primary-endpoint.js');
    const first = handle.nodes[0] as TestNode;
    const endpoint = await PrimaryEndpoint.open(first.host, null, () => {
      const open = handle.kit.nodes.nodes.filter(({ ports }) => ports.admitsClients);
      return (open.find(isWorking) ?? open[0] ?? first).ports;
    });
    // While all nodes are down, any of them can be the first to return.
    const watchNodes = (): void => {
      for (const { ports } of handle.kit.nodes.nodes) ports.admissionListeners.add(endpoint.follow);
    };
    watchNodes();
    handle.kit.log.onEvent(oncePerTick(watchNodes));
    handle.kit.lifecycle.onStop(() => endpoint.close());
    this.#endpoint = { handle, address: { host: first.host, port: endpoint.port } };
    return this.#endpoint.address;
  }

  /** Where a node of this deployment connects for MIGRATE or REPLICAOF. */
  #targetFor(from: Deployment, host: string, port: number): Address | undefined {
    const address = { host: this.#book.nameOf(host), port };
    const route = this.#find(address)?.route;
    if (route === undefined) return this.#refusalOf(address);
    if (route === 'refused') return CLOSED_ADDRESS;
    if (this.#isOutdated(address, route, this.#book.relocationOf(host))) return BLACKHOLE_ADDRESS;
    // The connecting node is in the middle of a command, and cannot run others.
    if (this.#handleOf(route) !== from) this.#allow(route, address, process.env);
    return { host: route.host, port: route.port };
  }

  /** Keeps a node from an address that is neither redirected nor listed, unless nothing listens there. */
  #refusalOf(address: Address): Address | undefined {
    this.#catchUp();
    this.#book.own.lookAt(address);
    if (this.#book.isMeantAsReal(address) || isAddressOfNodes(address)) return undefined;
    if (address.host === 'localhost' && address.port > 0 && isAddressFree(address)) return undefined;
    warnOnce(
      `A node's connection to ${formatAddress(address)}, as for MIGRATE or REPLICAOF, was refused, because that address is not redirected to the nodes and may be a real Redis. To redirect it, list it in the option addresses. If the real server is meant, list the address in the option passThrough.`,
    );
    return CLOSED_ADDRESS;
  }

  /** Like #targetFor(), for the made-up IP address of a node in any deployment. */
  #ofMadeUp(ip: string, port: number): Address | undefined {
    const [route] = this.handles.flatMap(({ kit }) => kit.hostnames.route(ip, port) ?? []);
    if (typeof route !== 'object') return route && BLACKHOLE_ADDRESS;
    return route.port === CLOSED_PORT ? CLOSED_ADDRESS : { host: route.ip, port: route.port };
  }

  /** Where a node connects after CLUSTER MEET with the IP address of a redirected name. */
  #busAt(ip: string, busPort: number): { readonly ip: string; readonly busPort: number } | undefined {
    const address = { host: this.#book.nameOf(ip), port: busPort - BUS_PORT_OFFSET };
    const route = address.host === ip ? undefined : this.#find(address)?.route;
    if (typeof route !== 'object') return undefined;
    if (this.#isOutdated(address, route, this.#book.relocationOf(ip)))
      return { ip: BLACKHOLE_ADDRESS.host, busPort };
    return route.backendNode.addressForNodes;
  }

  /** Whether a redirected name still stands for the address that its node had before reschedule(). */
  #isOutdated({ host }: Address, node: TestNode, relocation: number | undefined): boolean {
    const relocations = this.#relocationsOf(node);
    return needsLookup(host) && (relocation ?? relocations.publishedOf(node)) < relocations.latestOf(node);
  }

  /** The first node for the addresses that have no deployment of their own. */
  get usualNode(): TestNode {
    return this.#lists.get(DEFAULT_NODES)?.()[0] as TestNode;
  }

  nodeAt(address: Address): TestNode | undefined {
    const route = this.#find(address)?.route;
    return route === 'refused' ? undefined : route;
  }

  handleAt(address: Address): Deployment | undefined {
    const node = this.nodeAt(address);
    return node && this.#handleOf(node);
  }

  /** Leads all these addresses to a standalone server's primary, whichever node that is. */
  assignToPrimary(addresses: readonly string[], deployment: number): void {
    this.#book.list(addresses, (this.#planned[deployment] as Planned).list);
  }

  /** Leads all these addresses to one node. They refuse connections while there is none. */
  assign(addresses: readonly string[], nodeOf: () => TestNode | undefined): void {
    const list = `${ASSIGNED}${this.#lists.size}`;
    this.#lists.set(list, () => [nodeOf() ?? []].flat());
    this.#book.list(addresses, list);
  }

  /** A password that a test puts into the environment is required until the test has ended and has removed it. @returns what ends the test. */
  watchLogins(): () => void {
    // vitest's option unstubEnvs restores the variables only before the next test.
    this.#knownLogins?.withdraw(process.env, true);
    this.#isInTest = true;
    return () => {
      this.#isInTest = false;
      this.#knownLogins?.withdraw(process.env, false);
    };
  }

  /** A client may take its login from a URL, and reach the same nodes at another address. */
  expectLogins(variables: Variables): void {
    if (!this.takesLogins) return;
    for (const { login, isOfSentinel, ...address } of addressesInEnvironment(variables)) {
      if (login === null || isOfSentinel || this.#book.isMeantAsReal(address)) continue;
      // Asking for the node of an address would give it a place in the book before its first connection.
      const list = this.#book.listOf(address) ?? this.#book.usualListOf(address, variables);
      const [only, other] = this.#planned.filter((one) =>
        list === DEFAULT_NODES ? this.#usual.includes(one) : [one.list, replicasOf(one.list)].includes(list),
      );
      const handle = only && this.handles[this.#planned.indexOf(only)];
      if (handle !== undefined && other === undefined) this.#logins.expect(handle, login);
    }
  }

  // Nodes

  get rules(): RoutingRule[] {
    // The file's own deployments come last, because their made-up IP addresses can equal those of others.
    return [
      ...this.handles.flatMap(({ kit }) => kit.rules),
      ...[...this.#userStarted].map(({ kit }) => kit.dnsTable),
    ];
  }

  relocationOf(name: string): number {
    const { places } = this.#book.data;
    const known = [
      ...Object.keys(places),
      ...[...this.#book.named, ...this.#announced().map(([one]) => one)].map(addressKeyOf),
    ];
    const ports = known.flatMap((key) =>
      key.startsWith(`${name}:`) ? Number(key.slice(name.length + 1)) : [],
    );
    const all = this.#withStandIn.flatMap(({ kit }) => kit.members);
    const published = (node: TestNode | 'refused' = 'refused'): number =>
      node === 'refused' ? 0 : this.#relocationsOf(node).publishedOf(node);
    // Asking for the node of an address would give it a place in the book before its first connection.
    if (!all.some((node) => published(node) > 0)) return 0;
    // A name that is not known yet may lead to any node.
    const nodes = ports.length === 0 ? all : ports.map((port) => this.#find({ host: name, port })?.route);
    return Math.max(...nodes.map((node) => published(node)));
  }

  routeOf(
    address: Address,
    relocation?: number,
    environment: Variables = process.env,
  ): ReturnType<RedirectNodes['routeOf']> {
    const found = this.#find(address);
    if (found === undefined) return undefined;
    const { route, target } = found;
    if (target !== undefined && !this.#lists.has(target[0]) && this.#book.furtherServers.includes(target[0]))
      return { wait: () => this.#further, isSecure: Boolean(this.#planned[0]?.options.tls) };
    if (target !== undefined) this.onRedirect?.(address, target);
    if (route !== 'refused') {
      // Each read of process.env searches the whole environment, and a spread reads each variable several times.
      const names = Object.getOwnPropertyNames(environment);
      const variables = Object.fromEntries(names.map((name) => [name, environment[name]]));
      this.#allow(route, address, variables);
      this.#allowBehindSentinel(route, variables);
      this.expectLogins(variables);
    }
    if (route !== 'refused' && this.#isOutdated(address, route, relocation))
      return { route: 'swallowed', why: 'this is the address that the node had before reschedule()' };
    return {
      route,
      why:
        target === undefined
          ? 'the nodes announce it, or have had it'
          : redirectReasonOf(target, address.port),
    };
  }

  announces(name: string): boolean {
    return this.#announced().some(([{ host }]) => host === name);
  }

  tlsAt(host: string, port: number): RedirectedTlsMode | undefined {
    const handle = this.#withStandIn.find(({ kit }) =>
      kit.members.some((node) => isSameAddress(node, { host, port })),
    );
    if (handle === undefined) return undefined;
    const { members, hostnames } = handle.kit;
    const checksName = members.some((node) => node.port === port && hostnames.certificates.isChosen(node));
    return handle.tls === null ? 'plain' : { ca: handle.tls.ca, checksName };
  }

  describe(environment?: Variables): SerializedNodes {
    this.onFirstUse?.();
    if (environment !== undefined) this.#allowLogins(environment);
    const announced = this.#announced();
    const lists = [...this.#lists, [ANNOUNCED, () => announced.map(([, node]) => node)] as const];
    const own = this.areReplaced ? undefined : this.#endpoint;
    const ofCluster = [CLUSTER_NODES, ...(this.#usual[0]?.list === CLUSTER_NODES ? [DEFAULT_NODES] : [])];
    return {
      lists: Object.fromEntries(
        lists.map(([name, nodes]) => [name, nodes().map((node) => this.#addressOf(node, name))]),
      ),
      ...(own && { endpoints: Object.fromEntries(ofCluster.map((list) => [list, own.address])) }),
      deployments: this.#withStandIn.map((handle) => {
        const { members, topology } = handle.kit;
        const endpoint = handle === own?.handle ? own.address : topology.endpoint;
        return {
          ca: handle.tls?.ca ?? null,
          ports: [members, endpoint ?? []].flat().map(({ port }) => port),
        };
      }),
      announced: Object.fromEntries(
        announced.map(([address], index) => [addressKeyOf(address), [ANNOUNCED, index, 'option']]),
      ),
    };
  }

  get areReplaced(): boolean {
    return this.standIns.handle !== null;
  }

  describeNames(): SerializedDns {
    return serializeDns([...this.handles, ...this.#userStarted]);
  }

  get #logins(): EnvironmentLogins {
    // Its code is loaded with that of the nodes.
    this.#knownLogins ??= new EnvironmentLogins();
    return this.#knownLogins;
  }

  #allow(node: TestNode, address: Address, variables: Variables): void {
    if (this.takesLogins) this.#logins.allow(this.#handleOf(node), address, variables, this.#isInTest);
  }

  /** The client of a Sentinel may take its login from a URL such as `redis://app:secret@mymaster`, and never connects to that address. */
  #allowBehindSentinel(node: TestNode, variables: Variables): void {
    const dataNodes = this.#handleOf(node).kit.nodes.nodes;
    if (dataNodes.includes(node)) return;
    for (const address of addressesInEnvironment(variables)) {
      const route = this.#find(address)?.route ?? 'refused';
      if (route !== 'refused' && dataNodes.includes(route)) this.#allow(route, address, variables);
    }
  }

  get #withStandIn(): Deployment[] {
    const { handle } = this.standIns;
    return handle === null ? this.handles : [...this.handles, handle];
  }

  #find(
    address: Address,
  ): { readonly route: TestNode | 'refused'; readonly target?: RedirectTarget } | undefined {
    const [, announced] = this.#announced().find(([one]) => isSameAddress(one, address)) ?? [];
    if (announced !== undefined) return { route: this.standIns.inPlaceOf(announced) };
    const target = this.#book.placeOf(address);
    if (target !== undefined) {
      this.onFirstUse?.();
      const node = nodeOfTarget(target, this.#lists.get(target[0])?.());
      return { route: node === 'refused' ? node : this.standIns.inPlaceOf(node), target };
    }
    const isListening = this.#book.own.stateOf(address) === 'open';
    const route = address.host === 'localhost' ? this.standIns.atPort(address.port, isListening) : undefined;
    return route && { route };
  }

  /** A child connects without this thread's router, so its logins have to exist before it starts. */
  #allowLogins(environment: Variables): void {
    // Its code may have a fixed address, and take only the password from a variable.
    for (const node of this.#lists.get(DEFAULT_NODES)?.() ?? [])
      this.#allow(node, { host: '', port: -1 }, environment);
    for (const address of addressesInEnvironment(environment)) {
      const route = this.#find(address)?.route ?? 'refused';
      if (route !== 'refused') this.#allow(route, address, environment);
    }
  }

  #relocationsOf(node: TestNode): RescheduleLog {
    return this.#handleOf(node).kit.hostnames.relocations;
  }

  #handleOf(node: TestNode): Deployment {
    return this.#withStandIn.find(({ kit }) => kit.members.includes(node)) as Deployment;
  }

  /** For a child. A primary is reached through its server's endpoint, which follows a failover, unless the address names that very node. */
  #addressOf(own: TestNode, list: string): Address | null {
    const node = this.standIns.inPlaceOf(own);
    if (node === 'refused') return null;
    const { endpoint } = this.#handleOf(node).kit.topology;
    const follows = list !== ANNOUNCED && !list.startsWith(ASSIGNED);
    return { host: node.host, port: follows && endpoint?.primary === node ? endpoint.port : node.port };
  }

  /** The addresses of `mapAddresses`, which clients learn from the nodes. */
  #announced(): [Address, TestNode][] {
    return this.handles.flatMap(({ kit }) =>
      Object.entries(kit.addresses.natMap).flatMap(([address, real]): [Address, TestNode][] => {
        const [, host = '', port] = /^(.*):(\d+)$/.exec(address) ?? [];
        const node = kit.members.find((member) => member.port === real.port);
        return node === undefined ? [] : [[{ host: canonicalHost(host), port: Number(port) }, node]];
      }),
    );
  }
}

/** Roles are settled only when the step that has caused an event is over. */
function oncePerTick(run: () => void): () => void {
  let isDue = false;
  return () => {
    if (isDue) return;
    isDue = true;
    void Promise.resolve().then(() => {
      isDue = false;
      run();
    });
  };
}

function isWorking({ state, isDark }: TestNode): boolean {
  return state === 'running' && !isDark;
}
