/** Real servers without any code of ours between them. Each has its own loopback address, and a partition drops its packets. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Connection } from '../connection.js';
import type { Firewall } from './namespace.js';
import {
  DETECTION_MS,
  type FailoverMode,
  type Fault,
  type Member,
  type Plan,
  type Topology,
} from './plan.js';
import {
  type Address,
  CONFIG,
  FAILOVER_TIMEOUT_MS,
  GROUP_NAME,
  SENTINELS,
  type Stage,
  type StageNode,
} from './stage.js';
import { until } from './until.js';

/** The source address of a socket that is not bound, and one that no fault applies to. */
const CLIENT_IP = '127.0.0.1';
const OPERATOR_IP = '127.0.0.2';
const SLOT_RANGES = ['0 5460', '5461 10922', '10923 16383'];

/** Each story gets new addresses, because the kernel still retransmits for the sockets of the last. */
let stages = 0;

class RealServer implements StageNode {
  readonly address: Address;
  log = '';
  readonly #path: string;
  readonly #directory: string;
  #process: ChildProcess | null = null;
  #connection: Connection | null = null;

  constructor(path: string, directory: string, subnet: number, index: number) {
    this.address = { host: `127.0.${subnet}.${index + 1}`, port: 7000 + index };
    this.#path = path;
    this.#directory = join(directory, String(index));
    mkdirSync(this.#directory);
  }

  get isRunning(): boolean {
    return this.#process !== null;
  }

  /** `host port`, as commands and directives take it. */
  get words(): string {
    return `${this.address.host} ${this.address.port}`;
  }

  async start(directives: readonly string[], ...flags: readonly string[]): Promise<void> {
    const { host, port } = this.address;
    const file = join(this.#directory, 'server.conf');
    const own = [`bind ${host}`, `bind-source-addr ${host}`, `port ${port}`, 'protected-mode no'];
    writeFileSync(file, `${[...own, ...directives].join('\n')}\n`);
    this.#process = spawn(this.#path, [file, ...flags], {
      cwd: this.#directory,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    this.#process.stdout?.on('data', (chunk: Buffer) => {
      this.log += chunk.toString();
    });
    await until(`${this.words} to start`, async () => (await this.command('PING')) === 'PONG', 50);
  }

  /** Sentinels close the connections of a server that they reconfigure. */
  async command(...args: readonly string[]): Promise<unknown> {
    if (this.#connection === null || this.#connection.isClosed)
      this.#connection = new Connection(connect({ ...this.address, localAddress: OPERATOR_IP }));
    return await this.#connection.send(args.join(' '));
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#process?.kill(signal);
  }

  async kill(): Promise<void> {
    const server = this.#process;
    this.#process = null;
    this.#connection?.close();
    this.#connection = null;
    if (server?.kill('SIGKILL')) await once(server, 'exit');
  }
}

export class PacketLossStage implements Stage {
  readonly members = new Map<Member, RealServer>();
  readonly sentinels: readonly RealServer[];
  readonly seeds: Stage['seeds'];
  readonly #topology: Topology;
  readonly #firewall: Firewall;
  readonly #directory = mkdtempSync(join(tmpdir(), 'fault-story-'));
  /** Shard by shard, each with its primary first. */
  readonly #shards: readonly (readonly RealServer[])[];
  readonly #active = new Set<Fault>();
  /** The replica that the operator of a standalone server has promoted. */
  #promoted: RealServer | null = null;

  constructor({ topology, replicas }: Plan, path: string, firewall: Firewall) {
    this.#topology = topology;
    this.#firewall = firewall;
    const subnet = 1 + (stages++ % 250);
    let index = 0;
    const servers = (length: number): RealServer[] =>
      Array.from({ length }, () => new RealServer(path, this.#directory, subnet, index++));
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
    if (this.#topology === 'cluster') await this.#formCluster();
    for (const [, ...replicas] of this.#shards)
      for (const replica of replicas) await untilReply(replica, 'INFO replication', 'master_link_status:up');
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

  get #all(): RealServer[] {
    return [...this.#shards.flat(), ...this.sentinels];
  }

  #node(member: Member): RealServer {
    return this.members.get(member) as RealServer;
  }

  #start(node: RealServer, master: RealServer | null): Promise<void> {
    const directives = Object.entries(CONFIG).map(([name, value]) => `${name} "${value}"`);
    if (this.#topology === 'cluster')
      directives.push('cluster-enabled yes', `cluster-node-timeout ${DETECTION_MS}`);
    else if (master !== null) directives.push(`replicaof ${master.words}`);
    return node.start(directives);
  }

  async #formCluster(): Promise<void> {
    const nodes = this.#shards.flat();
    for (const [index, [master]] of this.#shards.entries()) {
      await master?.command('CLUSTER ADDSLOTSRANGE', SLOT_RANGES[index] as string);
      await master?.command('CLUSTER SET-CONFIG-EPOCH', String(index + 1));
    }
    for (const [index, node] of nodes.entries())
      for (const other of nodes.slice(0, index)) await node.command('CLUSTER MEET', other.words);
    for (const [master, ...replicas] of this.#shards) {
      const id = await master?.command('CLUSTER MYID');
      for (const replica of replicas) await untilReply(replica, `CLUSTER REPLICATE ${id}`, /^OK/);
    }
    const replicas = new RegExp(`(slave.*){${nodes.length - this.#shards.length}}`, 's');
    for (const node of nodes) {
      await untilReply(node, 'CLUSTER NODES', replicas);
      await untilReply(node, 'CLUSTER INFO', 'cluster_state:ok');
    }
  }

  async #startSentinels(): Promise<void> {
    const directives = [
      `sentinel monitor ${GROUP_NAME} ${this.#node('primary').words} 2`,
      `sentinel down-after-milliseconds ${GROUP_NAME} ${DETECTION_MS}`,
      `sentinel failover-timeout ${GROUP_NAME} ${FAILOVER_TIMEOUT_MS}`,
    ];
    await Promise.all(this.sentinels.map((sentinel) => sentinel.start(directives, '--sentinel')));
    const replicas = new RegExp(`(master-link-status,ok.*){${this.members.size - 1}}`);
    for (const sentinel of this.sentinels) {
      await untilReply(sentinel, 'INFO sentinel', `sentinels=${SENTINELS}`);
      await untilReply(sentinel, `SENTINEL REPLICAS ${GROUP_NAME}`, replicas);
    }
  }

  #inject(fault: Fault): () => void {
    if (fault.kind === 'lag' || fault.kind === 'pauseReplication')
      throw new Error(`${fault.kind} needs the relay`);
    if (fault.kind === 'pause') {
      const node = this.#node(fault.node);
      node.signal('SIGSTOP');
      return () => node.signal('SIGCONT');
    }
    const ipsOf = (nodes: readonly RealServer[]): string[] => nodes.map(({ address }) => address.host);
    const [group, others] = this.#sidesOf(fault);
    return this.#firewall.cut(ipsOf(group), [
      ...ipsOf(others),
      ...(fault.kind === 'blackhole' ? [CLIENT_IP] : []),
    ]);
  }

  #sidesOf(fault: Fault): [group: RealServer[], others: RealServer[]] {
    const primary = this.#node('primary');
    if (fault.kind === 'partition' && fault.with === 'replica') return [[primary], [this.#node('replica')]];
    const group = 'node' in fault ? [this.#node(fault.node)] : [primary, ...this.sentinels.slice(0, 1)];
    return [group, this.#all.filter((node) => !group.includes(node))];
  }

  /** As the handle does: a node gets REPLICAOF as soon as no fault separates it from the new primary. */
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
      if (node !== promoted && node.isRunning && !isSeparated)
        await node.command('REPLICAOF', promoted.words);
    }
  }
}

function untilReply(server: RealServer, command: string, pattern: string | RegExp): Promise<void> {
  return until(`${pattern} from ${command} on ${server.words}`, async () =>
    new RegExp(pattern).test(String(await server.command(command))),
  );
}
