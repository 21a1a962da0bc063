/** Real servers, each on a loopback address of its own. run.sh has mounted the hosts file that this writes. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Firewall } from '../stories/faults/namespace.js';
import {
  DOWN_AFTER_MS,
  FAILOVER_TIMEOUT_MS,
  type Lab,
  type Member,
  membersOf,
  NODE_TIMEOUT_MS,
  type Scenario,
  type Setup,
} from './lab.js';

/** A first synchronization, and two of the ten seconds between a Sentinel's INFO commands. */
const FORMATION_MS = 22_000;
const EVERYWHERE = ['0.0.0.0/0'];
const SLOT_RANGES = [
  [0, 5460],
  [5461, 10_922],
  [10_923, 16_383],
] as const;

/** The hosts file, and the DNS server behind it, which knows no name and ignores questions about some. */
export class Names {
  readonly #file: string;
  readonly #addresses = new Map([['localhost', '127.0.0.1']]);
  readonly #failing = new Map<string, 'ENOTFOUND' | 'hang'>();

  constructor(folder: string) {
    this.#file = join(folder, 'hosts');
    const server = createSocket('udp4', (query, { port, address }) => {
      const name = query.toString('latin1', 13, query.length - 5).replace(/[^\w-]/g, '.');
      if (this.#failing.get(name) === 'hang') return;
      // A response with the code NXDOMAIN.
      query.writeUInt16BE(0x8183, 2);
      server.send(query, port, address);
    });
    server.bind(53, '127.0.0.1').unref();
  }

  set(name: string, ip: string): void {
    this.#addresses.set(name, ip);
    this.#write();
  }

  fail(name: string, how: 'ENOTFOUND' | 'hang' | null): void {
    if (how === null) this.#failing.delete(name);
    else this.#failing.set(name, how);
    this.#write();
  }

  /** In place and without truncating, because servers read the mounted file at any time. */
  #write(): void {
    const lines = [...this.#addresses].filter(([name]) => !this.#failing.has(name));
    const text = lines.map(([name, ip]) => `${ip} ${name}\n`).join('');
    writeFileSync(this.#file, text.padEnd(16_384, '\n'), { flag: 'r+' });
  }
}

interface Site {
  readonly program: string;
  readonly folder: string;
  readonly names: Names;
  readonly firewall: Firewall;
  /** Separates the addresses of labs that run at the same time. */
  readonly number: number;
}

export class RealLab implements Lab {
  readonly domain: string;
  readonly #site: Site;
  readonly #setup: Setup;
  readonly #ips = new Map<Member, string>();
  readonly #processes = new Map<Member, ChildProcess>();
  #log = '';
  #addressCount = 0;

  constructor(domain: string, setup: Setup, site: Site) {
    this.domain = domain;
    this.#setup = setup;
    this.#site = site;
  }

  async start(): Promise<void> {
    const members = membersOf(this.#setup);
    for (const member of members) this.#site.names.set(this.#nameOf(member), this.#newIp(member));
    for (const member of members) await this.#launch(member, true);
    if (this.#setup.topology === 'cluster') await this.#formCluster(members);
    if (members.length > 1) await sleep(FORMATION_MS);
  }

  play(scenario: Scenario): Promise<unknown> {
    return scenario.run(this);
  }

  addressOf(member: Member): ReturnType<Lab['addressOf']> {
    const port = this.#portOf(member);
    return { host: this.#ipOf(member), port, busPort: port + 10_000 };
  }

  pause(member: Member): void {
    this.#processes.get(member)?.kill('SIGSTOP');
  }

  blackhole(member: Member): () => void {
    return this.#site.firewall.cut([this.#ipOf(member)], EVERYWHERE);
  }

  async command(member: Member, ...args: (string | number)[]): Promise<unknown> {
    const target = ['-h', this.#ipOf(member), '-p', String(this.#portOf(member))];
    const { stdout } = await promisify(execFile)('redis-cli', [
      ...target,
      '--json',
      '-2',
      ...args.map(String),
    ]);
    // redis-cli prints these two as they are.
    return /^CLUSTER,(INFO|NODES)$/.test(String(args)) ? stdout : JSON.parse(stdout.replace(/^error:/, ''));
  }

  pass(ms: number): Promise<void> {
    return sleep(ms);
  }

  async kill(member: Member): Promise<void> {
    const child = this.#processes.get(member);
    this.#processes.delete(member);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }

  async reschedule(member: Member, { delay, data }: { delay: number; data: 'kept' | 'lost' }): Promise<void> {
    if (data === 'kept' && member.startsWith('redis') && this.#processes.has(member))
      await this.command(member, 'SAVE');
    this.blackhole(member);
    await this.kill(member);
    const ip = this.#newIp(member);
    if (delay === 0) this.#site.names.set(this.#nameOf(member), ip);
    else setTimeout(() => this.#site.names.set(this.#nameOf(member), ip), delay);
    await this.#launch(member, data === 'lost');
  }

  pointHostname(name: string, member: Member): void {
    this.#site.names.set(name, this.#ipOf(member));
  }

  failHostname(name: string, how: 'ENOTFOUND' | 'hang'): () => void {
    this.#site.names.fail(name, how);
    return () => this.#site.names.fail(name, null);
  }

  events(): string[] {
    return Array.from(this.#log.matchAll(/^\d+:X .*? [*#] ([+-][\w-]+) /gm), ([, event = '']) => event);
  }

  async stop(): Promise<void> {
    for (const member of membersOf(this.#setup)) await this.kill(member);
  }

  get #hasOwnAddresses(): boolean {
    return this.#setup.hasNames === true || this.#setup.ownAddresses === true;
  }

  async #formCluster(members: readonly Member[]): Promise<void> {
    for (const [index, member] of members.entries()) {
      const { host, port } = this.addressOf('redis-0');
      await this.command(member, 'CLUSTER', 'SET-CONFIG-EPOCH', index + 1);
      const range = SLOT_RANGES[index];
      if (range !== undefined) await this.command(member, 'CLUSTER', 'ADDSLOTSRANGE', ...range);
      if (index > 0) await this.command(member, 'CLUSTER', 'MEET', host, port);
    }
    for (const [index, replica] of members.slice(3).entries()) {
      const id = String(await this.command(members[index] as Member, 'CLUSTER', 'MYID'));
      for (
        let tries = 0;
        tries < 60 && (await this.command(replica, 'CLUSTER', 'REPLICATE', id)) !== 'OK';
        tries++
      )
        await sleep(500);
    }
  }

  #nameOf(member: Member): string {
    return `${member}.${this.domain}`;
  }

  #ipOf(member: Member): string {
    return this.#ips.get(member) as string;
  }

  /** Without addresses of their own, all members share one host and differ in their ports, as the built-in ones do. */
  #portOf(member: Member): number {
    if (!this.#hasOwnAddresses) return 7000 + 10 * this.#site.number + membersOf(this.#setup).indexOf(member);
    return member.startsWith('redis') ? 6379 : 26_379;
  }

  #newIp(member: Member): string {
    const ip = this.#hasOwnAddresses ? `127.76.${this.#site.number}.${++this.#addressCount}` : '127.0.0.1';
    this.#ips.set(member, ip);
    return ip;
  }

  #linesOf(member: Member): string[] {
    const { topology = 'sentinel', hasNames, config = {}, sentinel = [] } = this.#setup;
    const primary = `${hasNames ? this.#nameOf('redis-0') : this.#ipOf('redis-0')} ${this.#portOf('redis-0')}`;
    const name = this.#nameOf(member);
    if (member.startsWith('redis'))
      return [
        'save ""',
        'repl-diskless-sync-delay 0',
        ...(member === 'redis-0' || topology !== 'sentinel' ? [] : [`replicaof ${primary}`]),
        ...(topology === 'cluster' ? ['cluster-enabled yes', `cluster-node-timeout ${NODE_TIMEOUT_MS}`] : []),
        ...(hasNames ? [`replica-announce-ip ${name}`] : []),
        ...Object.entries(config).map(([directive, value]) => `${directive} "${value}"`),
      ];
    return [
      ...(hasNames ? ['resolve-hostnames yes', 'announce-hostnames yes', `announce-ip ${name}`] : []),
      `monitor mymaster ${primary} 2`,
      `down-after-milliseconds mymaster ${DOWN_AFTER_MS}`,
      `failover-timeout mymaster ${FAILOVER_TIMEOUT_MS}`,
      ...sentinel,
    ].map((line) => `sentinel ${line}`);
  }

  async #launch(member: Member, isNew: boolean): Promise<void> {
    const cwd = join(this.#site.folder, this.#nameOf(member));
    if (isNew) {
      rmSync(cwd, { recursive: true, force: true });
      mkdirSync(cwd);
      writeFileSync(join(cwd, 'redis.conf'), `${this.#linesOf(member).join('\n')}\n`);
    }
    const ip = this.#ipOf(member);
    const network = `--port ${this.#portOf(member)} --bind ${ip} --bind-source-addr ${ip} --protected-mode no`;
    const { topology, config = {} } = this.#setup;
    const announces = topology === 'cluster' && !('cluster-announce-ip' in config);
    const mode = member.startsWith('sentinel')
      ? ['--sentinel']
      : announces
        ? ['--cluster-announce-ip', ip]
        : [];
    const child = spawn(this.#site.program, ['./redis.conf', ...mode, ...network.split(' ')], { cwd });
    this.#processes.set(member, child);
    await new Promise<void>((resolve, reject) => {
      child.stdout.on('data', (chunk: Buffer) => {
        this.#log += chunk;
        if (/Ready to accept|\+monitor/.test(String(chunk))) resolve();
      });
      child.once('error', reject).once('exit', () => reject(new Error(`${member} did not start`)));
    });
  }
}
