/** Real servers that each have a loopback address, so that a firewall can tell them apart, and how an operator joins them. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Connection, type Reply } from './connection.js';
import { RedisProcess } from './redis-process.js';
import { until } from './until.js';

/** A source address that no server and no client has. */
const OPERATOR_IP = '127.0.0.2';
export const SLOT_RANGES = ['0 5460', '5461 10922', '10923 16383'];

export class Host extends RedisProcess {
  /** A change applies from the next start. */
  address: { readonly host: string; readonly port: number };
  readonly #program: string;
  readonly #directory: string;
  #connection: Connection | null = null;

  constructor(program: string, directory: string, address: Host['address']) {
    super();
    this.#program = program;
    this.#directory = directory;
    this.address = address;
  }

  /** The address as `host port`, the form that commands and directives take. */
  get words(): string {
    return `${this.address.host} ${this.address.port}`;
  }

  /** Replaces its configuration file. @param keepsFiles its other files stay, such as nodes.conf. */
  configure(directives: readonly string[], keepsFiles: boolean): void {
    if (!keepsFiles) rmSync(this.#directory, { recursive: true, force: true });
    mkdirSync(this.#directory, { recursive: true });
    writeFileSync(join(this.#directory, 'server.conf'), `${directives.join('\n')}\n`);
  }

  start(...flags: readonly string[]): Promise<void> {
    const { host, port } = this.address;
    const network = `--port ${port} --bind ${host} --bind-source-addr ${host} --protected-mode no`;
    return this.launch(this.#program, ['./server.conf', ...flags, ...network.split(' ')], this.#directory);
  }

  /** Sentinels close the connections of a server that they reconfigure. */
  command(...args: readonly (string | number)[]): Promise<Reply> {
    if (this.#connection === null || this.#connection.isClosed)
      this.#connection = new Connection(connect({ ...this.address, localAddress: OPERATOR_IP }));
    return this.#connection.send(args.join(' '));
  }

  untilReply(command: string, pattern: string | RegExp): Promise<void> {
    return until(`${pattern} from ${command} on ${this.words}`, async () =>
      new RegExp(pattern).test(String(await this.command(command))),
    );
  }

  override kill(): Promise<void> {
    this.#connection?.close();
    this.#connection = null;
    return super.kill();
  }
}

/** @param shards three, each with its master first. */
export async function formCluster(shards: readonly (readonly Host[])[]): Promise<void> {
  const nodes = shards.flat();
  for (const [index, [master]] of shards.entries()) {
    await master?.command('CLUSTER ADDSLOTSRANGE', SLOT_RANGES[index] as string);
    await master?.command('CLUSTER SET-CONFIG-EPOCH', index + 1);
  }
  for (const [index, node] of nodes.entries())
    for (const other of nodes.slice(0, index)) await node.command('CLUSTER MEET', other.words);
  for (const [master, ...replicas] of shards) {
    const id = await master?.command('CLUSTER MYID');
    for (const replica of replicas) await replica.untilReply(`CLUSTER REPLICATE ${id}`, /^OK/);
  }
  const replicas = new RegExp(`(slave.*){${nodes.length - shards.length}}`, 's');
  for (const node of nodes) {
    await node.untilReply('CLUSTER NODES', replicas);
    await node.untilReply('CLUSTER INFO', 'cluster_state:ok');
  }
}
