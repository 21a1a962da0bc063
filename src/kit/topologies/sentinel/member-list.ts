/** The members of a Sentinel group: it creates them, and knows their ids, their hostnames and the addresses that they announce. */
import { isIP } from 'node:net';
import type { AddressMap } from '../../../api/types/nodes.js';
import { describeValue } from '../../../base/arguments.js';
import { NODE_ID_LENGTH } from '../../../server/cluster/constants.js';
import { sentinelMode, sentinelOf } from '../../../server/sentinel/index.js';
import {
  type BackendNode,
  configuredDirective,
  type NewNodeOptions,
  type NodeAddress,
} from '../../backends/backend.js';
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import {
  type GroupSettings,
  type HostAndPort,
  sentinelConfigLines,
  sentinelSetting,
} from './sentinel-config.js';
import { SentinelNode } from './sentinel-node.js';

interface Member {
  /** The member's id. A Sentinel that loses its state gets a new one. */
  id: string;
  readonly firstId: string;
  readonly hostname: string | null;
}

/** The part of the Sentinel topology that the list of members (Roster) uses. */
interface Owner {
  readonly primary: TestNode;
  onPolled(node: TestNode): void;
}

export class MemberList {
  /** The primary and its replicas. This array and `sentinels` are shared, and so are changed in place. */
  readonly dataNodes: TestNode[] = [];
  readonly sentinels: SentinelNode[] = [];
  readonly #kit: Kit;
  readonly #shape: GroupSettings;
  readonly #owner: Owner;
  readonly #members = new WeakMap<TestNode, Member>();
  /** The members after the start, which reset() brings back. */
  #first: readonly TestNode[] = [];
  /** How many hostnames of each kind have been given out. */
  #counts = { redis: 0, sentinel: 0 };

  constructor(kit: Kit, shape: GroupSettings, owner: Owner) {
    this.#kit = kit;
    this.#shape = shape;
    this.#owner = owner;
  }

  /** Creates the first members, stopped. */
  async create(): Promise<void> {
    const { backend } = this.#kit;
    const { replicas, sentinels, sentinelPort } = this.#shape;
    const data = Array.from({ length: 1 + replicas }, () => this.#newMember('redis'));
    const watchers = Array.from({ length: sentinels }, () => this.#newMember('sentinel'));
    const dataInstances = await backend.createNodes(data.length, ([first]) =>
      data.map((member, index) =>
        this.#dataPlan(
          member,
          index === 0 ? undefined : this.#placeOf(data[0] as Member, first as NodeAddress),
        ),
      ),
    );
    for (const [index, backendNode] of dataInstances.entries())
      this.#add(backendNode, data[index] as Member, false);
    const plans = watchers.map((member) => this.#sentinelPlan(member, true));
    const backendNodes = await backend.createNodes(sentinels, () => plans, sentinelPort ?? undefined);
    for (const [index, backendNode] of backendNodes.entries())
      this.#add(backendNode, watchers[index] as Member, true);
    this.#first = [...this.#kit.members];
  }

  /** Creates one more member, stopped. */
  async add(
    kind: 'redis' | 'sentinel',
    create: (plan: NewNodeOptions) => Promise<BackendNode>,
  ): Promise<TestNode> {
    const member = this.#newMember(kind);
    const backendNode = await create(
      kind === 'redis'
        ? this.#dataPlan(member, this.addressOf(this.#owner.primary))
        : this.#sentinelPlan(member, false),
    );
    this.#kit.assertRunning();
    const node = this.#add(backendNode, member, kind === 'sentinel');
    this.publishAddresses([node]);
    return node;
  }

  remove(node: TestNode): void {
    this.#setMembers(this.#kit.members.filter((member) => member !== node));
    this.#kit.hostnames.onChange?.();
  }

  /** Restores the initial members. Those that had been removed come back stopped. */
  async restore(): Promise<void> {
    for (const node of [...this.#kit.members]) if (!this.#first.includes(node)) await node.kill();
    this.#setMembers(this.#first);
    for (const member of this.#first.map((node) => this.#of(node))) member.id = member.firstId;
    this.#counts = { redis: this.dataNodes.length, sentinel: this.sentinels.length };
  }

  idOf(node: TestNode): string {
    return this.#members.get(node)?.id ?? '';
  }

  /**
   * Erases the saved state of a stopped Sentinel, so that it restarts with a new id and knows only a primary.
   */
  forgetState(sentinel: TestNode): void {
    this.#of(sentinel).id = this.#newId();
    sentinel.backendNode.loseIdentity();
  }

  /** The real addresses, by the hostnames of the option `domain`. */
  get hostnameMap(): AddressMap {
    return Object.fromEntries(
      this.#kit.members.flatMap((node) => {
        const { hostname } = this.#of(node);
        return hostname === null ? [] : [[`${hostname}:${node.port}`, node.address]];
      }),
    );
  }

  /** Enters the hostnames of members into the table of names. */
  publishAddresses(nodes: readonly TestNode[]): void {
    for (const node of nodes) {
      const { hostname } = this.#of(node);
      if (hostname !== null) this.#kit.hostnames.assign(hostname, node);
      this.containAddress(node);
    }
  }

  /**
   * Reserves the host that a node announces in the simulated network, if it is not the node's real host.
   * Built-in Sentinels would otherwise connect to it on the real network, where an unrelated server might
   * obey their commands.
   */
  containAddress(node: TestNode): void {
    const { hostnames, network } = this.#kit;
    const { host, port } = this.#announcedBy(node);
    if (node.backendNode.builtIn === null || host === node.host || host === 'localhost') return;
    if (isIP(host) === 0) hostnames.reserve(host);
    else if (!network.isOwn(host, port)) network.reserve(host, port, `${host}:${port}`);
  }

  /** Why the Sentinels cannot find a replica or a Sentinel by the address that it announces; null if they can. */
  announcementProblem(node: TestNode): string | null {
    const { host, port } = this.#announcedBy(node);
    const setting = node instanceof SentinelNode ? 'announce' : 'replica-announce';
    if (isIP(host) === 0 && !this.#resolvesHostnames)
      return `${node.name} announces the hostname ${describeValue(host)}, which needs sentinelConfig: { sentinel: ['resolve-hostnames yes'] }`;
    return this.#kit.hostnames.leadsTo(node, host, port)
      ? null
      : `${node.name} announces ${describeValue(`${host}:${port}`)} (${setting}-ip and ${setting}-port), which does not lead to it`;
  }

  /** Whether the lookups of the hostname that a member announces fail or hang. */
  isUnresolvable(node: TestNode): boolean {
    const answer = this.#kit.hostnames.lookUp(this.#announcedBy(node).host, false);
    return answer === 'fails' || answer === 'hangs';
  }

  /**
   * Whether the hostname that a member announces still resolves to the address that reschedule() has taken
   * away.
   */
  hasOutdatedName(node: TestNode): boolean {
    const { hostnames } = this.#kit;
    const answer = hostnames.lookUp(this.#announcedBy(node).host, false);
    return typeof answer === 'object' && hostnames.route(answer.address) === 'swallowed';
  }

  get #resolvesHostnames(): boolean {
    const given = sentinelSetting(this.#shape, 'resolve-hostnames');
    return given === undefined ? this.#shape.domain !== null : given.toLowerCase() === 'yes';
  }

  #announcedBy(node: TestNode): HostAndPort {
    const [host, port] = this.#announceSettings(node);
    const { ip, port: ownPort } = node.backendNode.addressForNodes;
    return { host: host || ip, port: Number(port) || ownPort };
  }

  /**
   * The host and port that a member is set to announce: the current values of a running built-in node, or
   * else those that it starts with.
   */
  #announceSettings(node: TestNode): [host: string | null, port: string | number | undefined] {
    const running = node.isRunning ? node.backendNode.builtIn?.node : undefined;
    const { hostname } = this.#of(node);
    const shape = this.#shape;
    if (node instanceof SentinelNode) {
      const settings = running && sentinelOf(running).settings;
      return settings === undefined
        ? [sentinelSetting(shape, 'announce-ip') ?? hostname, sentinelSetting(shape, 'announce-port')]
        : [settings.announceIp, settings.announcePort];
    }
    const given = (part: string): string =>
      configuredDirective(shape.config, `replica-announce-${part}`) ||
      configuredDirective(shape.config, `slave-announce-${part}`);
    const values = running?.config.values;
    return values === undefined
      ? [given('ip') || hostname, given('port')]
      : [values['replica-announce-ip'], values['replica-announce-port']];
  }

  #of(node: TestNode): Member {
    return this.#members.get(node) as Member;
  }

  #newId(): string {
    return this.#kit.backend.random.hex(NODE_ID_LENGTH);
  }

  #newMember(kind: 'redis' | 'sentinel'): Member {
    const { domain } = this.#shape;
    const id = this.#newId();
    return {
      id,
      firstId: id,
      hostname: domain === null ? null : `${kind}-${this.#counts[kind]++}.${domain}`,
    };
  }

  #add(backendNode: BackendNode, member: Member, isSentinel: boolean): TestNode {
    const node = this.#kit.addNode(backendNode, null, isSentinel ? SentinelNode : undefined);
    this.#members.set(node, member);
    this.#setMembers([...this.#kit.members]);
    // Check a real server for a change of role after each poll, because it reports no event for that.
    if (backendNode.builtIn === null)
      backendNode.onPolled = () => this.#kit.clockController.input(() => this.#owner.onPolled(node));
    return node;
  }

  /** Replaces the lists of members, with the data nodes before the Sentinels. */
  #setMembers(nodes: readonly TestNode[]): void {
    const { dataNodes, sentinels } = this;
    const { members } = this.#kit;
    dataNodes.splice(0, dataNodes.length, ...nodes.filter((node) => !(node instanceof SentinelNode)));
    sentinels.splice(0, sentinels.length, ...nodes.filter((node) => node instanceof SentinelNode));
    members.splice(0, members.length, ...dataNodes, ...sentinels);
  }

  /**
   * A member's address as written in `replicaof` and `sentinel monitor`: with its hostname, if it has one.
   */
  #placeOf({ hostname }: Member, address: NodeAddress): NodeAddress {
    return { ...address, ip: hostname ?? address.ip };
  }

  addressOf(node: TestNode): NodeAddress {
    return this.#placeOf(this.#of(node), node.backendNode.addressForNodes);
  }

  #monitoredPlace(primary: TestNode): HostAndPort {
    const { ip, port } = this.#resolvesHostnames
      ? this.addressOf(primary)
      : primary.backendNode.addressForNodes;
    return { host: ip, port };
  }

  #dataPlan({ hostname }: Member, firstMaster: NodeAddress | undefined): NewNodeOptions {
    return { firstMaster, ...(hostname !== null && { config: { 'replica-announce-ip': hostname } }) };
  }

  /**
   * @param isFirst true for an initial Sentinel, whose sentinel.conf lists the other members, which saves the
   * seconds that discovering them takes.
   */
  #sentinelPlan(member: Member, isFirst: boolean): NewNodeOptions {
    const shape = this.#shape;
    const firstPrimary = this.#owner.primary;
    // The address is read once, because a real sentinel.conf keeps its addresses when the nodes move.
    const firstPlace = this.#monitoredPlace(firstPrimary);
    let written: { readonly id: string; readonly lines: string[] } | undefined;
    const directives = (): string[] => {
      if (written?.id !== member.id) written = { id: member.id, lines: write() };
      return written.lines;
    };
    const write = (): string[] => {
      const primary = this.dataNodes.includes(firstPrimary) ? firstPrimary : this.#owner.primary;
      // Members that announce a wrong address are not listed, so the Sentinel has to discover them as a real
      // one would.
      const listed = (nodes: readonly TestNode[]) =>
        (isFirst && member.id === member.firstId ? nodes : [])
          .filter((node) => node !== primary && this.#of(node) !== member && !this.announcementProblem(node))
          .map((node) => ({ ...this.#announcedBy(node), id: this.idOf(node) }));
      return sentinelConfigLines(shape, {
        ...member,
        primary: primary === firstPrimary ? firstPlace : this.#monitoredPlace(primary),
        replicas: listed(this.dataNodes),
        sentinels: listed(this.sentinels),
      });
    };
    return {
      sentinel: sentinelMode,
      config: shape.sentinelConfig,
      monitoring: {
        name: shape.name,
        directives,
        get id() {
          return member.id;
        },
      },
    };
  }
}
