/** Real servers, each on a loopback address of its own. run.sh has mounted the hosts file that this writes. */
import { createSocket } from 'node:dgram';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formCluster, Host } from '../comparison/hosts.js';
import type { Firewall } from '../comparison/namespace.js';
import { sleep } from '../comparison/until.js';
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
  readonly #hosts = new Map<Member, Host>();
  #addressCount = 0;

  constructor(domain: string, setup: Setup, site: Site) {
    this.domain = domain;
    this.#setup = setup;
    this.#site = site;
    for (const member of membersOf(setup))
      this.#hosts.set(
        member,
        new Host(site.program, join(site.folder, this.#nameOf(member)), this.#newAddress(member)),
      );
  }

  async start(): Promise<void> {
    const members = membersOf(this.#setup);
    for (const member of members) this.pointHostname(this.#nameOf(member), member);
    for (const member of members) await this.#launch(member, true);
    const hosts = [...this.#hosts.values()];
    if (this.#setup.topology === 'cluster')
      await formCluster([0, 1, 2].map((shard) => hosts.filter((_, index) => index % 3 === shard)));
    if (members.length > 1) await sleep(FORMATION_MS);
  }

  play(scenario: Scenario): Promise<unknown> {
    return scenario.run(this);
  }

  addressOf(member: Member): ReturnType<Lab['addressOf']> {
    const { host, port } = this.#at(member).address;
    return { host, port, busPort: port + 10_000 };
  }

  pause(member: Member): void {
    this.#at(member).child?.kill('SIGSTOP');
  }

  blackhole(member: Member): () => void {
    return this.#site.firewall.cut([this.#ipOf(member)], EVERYWHERE);
  }

  async command(member: Member, ...args: (string | number)[]): Promise<unknown> {
    const reply = await this.#at(member).command(...args);
    return typeof reply === 'string' ? reply.replace(/^-/, '') : reply;
  }

  pass(ms: number): Promise<void> {
    return sleep(ms);
  }

  kill(member: Member): Promise<void> {
    return this.#at(member).kill();
  }

  async reschedule(member: Member, { delay, data }: { delay: number; data: 'kept' | 'lost' }): Promise<void> {
    if (data === 'kept' && member.startsWith('redis') && this.#at(member).child !== null)
      await this.command(member, 'SAVE');
    this.blackhole(member);
    await this.kill(member);
    this.#at(member).address = this.#newAddress(member);
    const ip = this.#ipOf(member);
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
    const log = Array.from(this.#hosts.values(), (host) => host.log).join('');
    return Array.from(log.matchAll(/^\d+:X .*? [*#] ([+-][\w-]+) /gm), ([, event = '']) => event);
  }

  async stop(): Promise<void> {
    for (const member of membersOf(this.#setup)) await this.kill(member);
  }

  #at(member: Member): Host {
    return this.#hosts.get(member) as Host;
  }

  #nameOf(member: Member): string {
    return `${member}.${this.domain}`;
  }

  #ipOf(member: Member): string {
    return this.#at(member).address.host;
  }

  /** Without addresses of their own, all members share one host and differ in their ports, as the built-in ones do. */
  #newAddress(member: Member): Host['address'] {
    const { number } = this.#site;
    if (this.#setup.hasNames !== true && this.#setup.ownAddresses !== true)
      return { host: '127.0.0.1', port: 7000 + 10 * number + membersOf(this.#setup).indexOf(member) };
    return {
      host: `127.76.${number}.${++this.#addressCount}`,
      port: member.startsWith('redis') ? 6379 : 26_379,
    };
  }

  #linesOf(member: Member): string[] {
    const { topology = 'sentinel', hasNames, config = {}, sentinel = [] } = this.#setup;
    const primary = `${hasNames ? this.#nameOf('redis-0') : this.#ipOf('redis-0')} ${this.addressOf('redis-0').port}`;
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

  #launch(member: Member, isNew: boolean): Promise<void> {
    const host = this.#at(member);
    if (isNew) host.configure(this.#linesOf(member), false);
    if (member.startsWith('sentinel')) return host.start('--sentinel');
    const { topology, config = {} } = this.#setup;
    const announces = topology === 'cluster' && !('cluster-announce-ip' in config);
    return host.start(...(announces ? ['--cluster-announce-ip', host.address.host] : []));
  }
}
