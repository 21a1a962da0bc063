/** Real servers, each on a loopback address of its own. run.sh has mounted the hosts file that this writes. */
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { DOWN_AFTER_MS, FAILOVER_TIMEOUT_MS, type Lab, MEMBERS, type Member, type Setup } from './lab.js';

/** A first synchronization, and two of the ten seconds between a Sentinel's INFO commands. */
const FORMATION_MS = 22_000;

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
    for (const member of MEMBERS) this.#site.names.set(this.#nameOf(member), this.#newIp(member));
    for (const member of MEMBERS) await this.#launch(member, true);
    await sleep(FORMATION_MS);
  }

  async command(member: Member, ...args: (string | number)[]): Promise<unknown> {
    const target = ['-h', this.#ipOf(member), '-p', String(this.#portOf(member))];
    const { stdout } = await promisify(execFile)('redis-cli', [
      ...target,
      '--json',
      '-2',
      ...args.map(String),
    ]);
    return JSON.parse(stdout.replace(/^error:/, ''));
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
    if (data === 'kept' && member.startsWith('redis')) await this.command(member, 'SAVE');
    const old = this.#ipOf(member);
    const rules = `ip daddr ${old} drop; ip saddr ${old} drop;`;
    execFileSync('nft', [`table ip lost { chain input { type filter hook input priority 0; ${rules} }; }`]);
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
    for (const member of MEMBERS) await this.kill(member);
  }

  #nameOf(member: Member): string {
    return `${member}.${this.domain}`;
  }

  #ipOf(member: Member): string {
    return this.#ips.get(member) as string;
  }

  /** Without names all members share one host and differ in their ports, as the built-in ones do. */
  #portOf(member: Member): number {
    if (!this.#setup.hasNames) return 7000 + 10 * this.#site.number + MEMBERS.indexOf(member);
    return member.startsWith('redis') ? 6379 : 26_379;
  }

  #newIp(member: Member): string {
    const ip = this.#setup.hasNames ? `127.76.${this.#site.number}.${++this.#addressCount}` : '127.0.0.1';
    this.#ips.set(member, ip);
    return ip;
  }

  #linesOf(member: Member): string[] {
    const { hasNames, config = {}, sentinel = [] } = this.#setup;
    const primary = `${hasNames ? this.#nameOf('redis-0') : '127.0.0.1'} ${this.#portOf('redis-0')}`;
    const name = this.#nameOf(member);
    if (member.startsWith('redis'))
      return [
        'save ""',
        'repl-diskless-sync-delay 0',
        ...(member === 'redis-0' ? [] : [`replicaof ${primary}`]),
        ...(hasNames ? [`replica-announce-ip ${name}`] : []),
        ...Object.entries(config).map((line) => line.join(' ')),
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
    const mode = member.startsWith('sentinel') ? ['--sentinel'] : [];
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
