/** Real servers without any code of ours between them. Each has its own loopback address, and a partition drops its packets. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formCluster, Host, SLOT_RANGES } from '../../comparison/hosts.js';
import type { Firewall } from '../../comparison/namespace.js';
import {
  DETECTION_MS,
  type FailoverMode,
  type Fault,
  type Member,
  type Plan,
  type Topology,
} from './plan.js';
import { CONFIG, FAILOVER_TIMEOUT_MS, GROUP_NAME, SENTINELS, type Stage } from './stage.js';

/** The source address of a socket that is not bound. */
const CLIENT_IP = '127.0.0.1';

/** Each story gets new addresses, because the kernel still retransmits for the sockets of the last. */
let stages = 0;

export class PacketLossStage implements Stage {
  readonly members = new Map<Member, Host>();
  readonly sentinels: readonly Host[];
  readonly seeds: Stage['seeds'];
  readonly #topology: Topology;
  readonly #firewall: Firewall;
  readonly #directory = mkdtempSync(join(tmpdir(), 'fault-story-'));
  /** Shard by shard, each with its primary first. */
  readonly #shards: readonly (readonly Host[])[];
  readonly #active = new Set<Fault>();
  /** The replica that the operator of a standalone server has promoted. */
  #promoted: Host | null = null;

  constructor({ topology, replicas }: Plan, path: string, firewall: Firewall) {
    this.#topology = topology;
    this.#firewall = firewall;
    const subnet = 1 + (stages++ % 250);
    let index = 0;
    const newHost = (at: number): Host =>
      new Host(path, join(this.#directory, String(at)), {
        host: `127.0.${subnet}.${at + 1}`,
        port: 7000 + at,
      });
    const servers = (length: number): Host[] => Array.from({ length }, () => newHost(index++));
    this.#shards = SLOT_RANGES.slice(0, topology === 'cluster' ? 3 : 1).map(() => servers(1 + replicas));
    this.sentinels = servers(topology === 'sentinel' ? SENTINELS : 0);
    for (const [place, server] of (this.#shards[0] ?? []).entries())
      this.members.set((['primary', 'replica', 'spare'] as const)[place] as Member, server);
    this.seeds = this.#shards.flat().map(({ address }) => address);
  }

  async start(): Promise<void> {
    const primary = this.#node('primary');
    await Promise.all(
      this.#shards.flat().map((node) => this.#start(node, node === primary ? null : primary)),
    );
    if (this.#topology === 'cluster') await formCluster(this.#shards);
    for (const [, ...replicas] of this.#shards)
      for (const replica of replicas) await replica.untilReply('INFO replication', 'master_link_status:up');
    if (this.#topology === 'sentinel') await this.#startSentinels();
  }

  begin(fault: Fault): () => Promise<void> {
    const end = this.#inject(fault);
    this.#active.add(fault);
    return async () => {
      end();
      this.#active.delete(fault);
      await this.#informOfPromotion();
    };
  }

  killPrimary(): Promise<void> {
    return this.#node('primary').kill();
  }

  restartPrimary(): Promise<void> {
    return this.#start(this.#node('primary'), this.#promoted);
  }

  async failover(member: Member, mode: FailoverMode): Promise<void> {
    const to = this.#node(member);
    if (this.#topology === 'sentinel') await this.sentinels.at(-1)?.command('SENTINEL FAILOVER', GROUP_NAME);
    else if (this.#topology === 'cluster')
      await to.command('CLUSTER FAILOVER', mode === 'graceful' ? '' : mode);
    else {
      await to.command('REPLICAOF NO ONE');
      this.#promoted = to;
      await this.#informOfPromotion();
    }
  }

  log(): string {
    return this.#all.map((server) => `${server.words}\n${server.log}`).join('\n');
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map((server) => server.kill()));
    this.#firewall.healAll();
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }

  get #all(): Host[] {
    return [...this.#shards.flat(), ...this.sentinels];
  }

  #node(member: Member): Host {
    return this.members.get(member) as Host;
  }

  #start(node: Host, master: Host | null): Promise<void> {
    const directives = Object.entries(CONFIG).map(([name, value]) => `${name} "${value}"`);
    if (this.#topology === 'cluster')
      directives.push('cluster-enabled yes', `cluster-node-timeout ${DETECTION_MS}`);
    else if (master !== null) directives.push(`replicaof ${master.words}`);
    node.configure(directives, true);
    return node.start();
  }

  async #startSentinels(): Promise<void> {
    const directives = [
      `sentinel monitor ${GROUP_NAME} ${this.#node('primary').words} 2`,
      `sentinel down-after-milliseconds ${GROUP_NAME} ${DETECTION_MS}`,
      `sentinel failover-timeout ${GROUP_NAME} ${FAILOVER_TIMEOUT_MS}`,
    ];
    for (const sentinel of this.sentinels) sentinel.configure(directives, false);
    await Promise.all(this.sentinels.map((sentinel) => sentinel.start('--sentinel')));
    const replicas = new RegExp(`(master-link-status,ok.*){${this.members.size - 1}}`);
    for (const sentinel of this.sentinels) {
      await sentinel.untilReply('INFO sentinel', `sentinels=${SENTINELS}`);
      await sentinel.untilReply(`SENTINEL REPLICAS ${GROUP_NAME}`, replicas);
    }
  }

  #inject(fault: Fault): () => void {
    if (fault.kind === 'lag' || fault.kind === 'pauseReplication')
      throw new Error(`${fault.kind} needs the relay`);
    if (fault.kind === 'pause') {
      const node = this.#node(fault.node);
      node.child?.kill('SIGSTOP');
      return () => node.child?.kill('SIGCONT');
    }
    const ipsOf = (nodes: readonly Host[]): string[] => nodes.map(({ address }) => address.host);
    const [group, others] = this.#sidesOf(fault);
    return this.#firewall.cut(ipsOf(group), [
      ...ipsOf(others),
      ...(fault.kind === 'blackhole' ? [CLIENT_IP] : []),
    ]);
  }

  #sidesOf(fault: Fault): [group: Host[], others: Host[]] {
    const primary = this.#node('primary');
    if (fault.kind === 'partition' && fault.with === 'replica') return [[primary], [this.#node('replica')]];
    const group = 'node' in fault ? [this.#node(fault.node)] : [primary, ...this.sentinels.slice(0, 1)];
    return [group, this.#all.filter((node) => !group.includes(node))];
  }

  /** Sends REPLICAOF to each node as soon as no fault separates it from the new primary, as the handle does. */
  async #informOfPromotion(): Promise<void> {
    const promoted = this.#promoted;
    if (promoted === null) return;
    const sides = [...this.#active].map((fault) => this.#sidesOf(fault));
    for (const node of this.members.values()) {
      const isSeparated = sides.some(
        ([here, there]) =>
          (here.includes(node) && there.includes(promoted)) ||
          (here.includes(promoted) && there.includes(node)),
      );
      if (node !== promoted && node.child !== null && !isSeparated)
        await node.command('REPLICAOF', promoted.words);
    }
  }
}
