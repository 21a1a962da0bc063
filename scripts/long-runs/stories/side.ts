/** One of the two clusters that a story runs on. Nodes have the names n0, n1, ..., which replace their ids and ports in replies. */

import type { Duplex } from 'node:stream';
import type { RedisVersion } from '../../../src/index.js';
import { Connection, type Reply } from '../comparison/connection.js';

export const NODE_COUNT = 9;

/** The processes of a cluster: built-in nodes or real servers. */
export interface Servers {
  portOf(node: number): number;
  busPortOf(node: number): number;
  /** Starts the node from what its disk holds. */
  start(node: number): Promise<void>;
  /** Kills the node as SIGKILL does. */
  kill(node: number): Promise<void>;
  connect(node: number): Duplex;
  /** Lets this much time pass. */
  wait(ms: number): Promise<void>;
  logOf(node: number): string;
  stop(): Promise<void>;
}

interface Clients {
  readonly commands: Connection;
  /** Stays subscribed from step to step, to show when a node drops its subscribers. Its replies are ignored. */
  readonly subscriber: Connection;
}

export class Side {
  readonly servers: Servers;
  readonly version: RedisVersion;
  /** Nodes that last restarted while another node was killed, or after one had changed its id. */
  readonly restartedWithoutPeer = new Set<number>();
  readonly #clients = new Map<number, Clients>();
  readonly #ids = new Map<number, string>();
  readonly #names = new Map<string, string>();
  readonly #ports = new Map<string, string>();
  #logMarks: number[] = [];

  constructor(servers: Servers, version: RedisVersion) {
    this.version = version;
    this.servers = servers;
    for (let node = 0; node < NODE_COUNT; node++) {
      this.#ports.set(String(servers.portOf(node)), `port${node}`);
      this.#ports.set(String(servers.busPortOf(node)), `bus${node}`);
    }
  }

  get running(): number[] {
    return [...this.#clients.keys()].sort();
  }

  async start(node: number): Promise<void> {
    this.restartedWithoutPeer.delete(node);
    if (this.#ids.has(node) && this.#names.size > this.#clients.size + 1) this.restartedWithoutPeer.add(node);
    await this.servers.start(node);
    const open = (): Connection => new Connection(this.servers.connect(node));
    this.#clients.set(node, { commands: open(), subscriber: open() });
    await this.#learnId(node);
  }

  async kill(node: number): Promise<void> {
    this.#disconnect(node);
    await this.servers.kill(node);
  }

  /** In the command, `<id3>`, `<port3>` and `<bus3>` stand for those of n3. */
  async send(node: number, command: string): Promise<Reply> {
    const [reply = null] = await this.pipeline(node, [command]);
    if (command === 'CLUSTER RESET HARD') await this.#learnId(node);
    return reply;
  }

  pipeline(node: number, commands: readonly string[]): Promise<Reply[]> {
    return this.#clientsOf(node).commands.pipeline(commands.map((command) => this.#expand(command)));
  }

  async subscribe(node: number, channels: readonly string[]): Promise<void> {
    const { subscriber } = this.#clientsOf(node);
    await subscriber.pipeline(channels.map((channel) => `SSUBSCRIBE ${channel}`));
  }

  markLogs(): void {
    this.#logMarks = Array.from({ length: NODE_COUNT }, (_, node) => this.servers.logOf(node).length);
  }

  logSinceMark(node: number): string {
    return this.servers.logOf(node).slice(this.#logMarks[node]);
  }

  /** An id that a hard reset replaced gets the name `n3'`. */
  nameOf(id: string): string {
    return this.#names.get(id) ?? '?';
  }

  portNameOf(port: string | number): string {
    return this.#ports.get(String(port)) ?? String(port);
  }

  /** Replaces ids, and the ports of addresses, by names. */
  withNames(text: string): string {
    return text
      .replace(/\b[0-9a-f]{40}\b/g, (id) => this.nameOf(id))
      .replace(/(?<=[:@])\d{4,5}\b/g, (port) => this.portNameOf(port));
  }

  async stop(): Promise<void> {
    for (const node of this.running) this.#disconnect(node);
    await this.servers.stop();
  }

  async #learnId(node: number): Promise<void> {
    const id = String(await this.#clientsOf(node).commands.send('CLUSTER MYID'));
    if (id === this.#ids.get(node)) return;
    for (const [former, name] of this.#names)
      if (name.startsWith(`n${node}`)) this.#names.set(former, `${name}'`);
    this.#ids.set(node, id);
    this.#names.set(id, `n${node}`);
  }

  #expand(command: string): string {
    return command.replace(/<(id|port|bus)(\d)>/g, (_match, what: string, digit: string) => {
      const node = Number(digit);
      if (what === 'id') return this.#ids.get(node) ?? '';
      return String(what === 'port' ? this.servers.portOf(node) : this.servers.busPortOf(node));
    });
  }

  #clientsOf(node: number): Clients {
    const clients = this.#clients.get(node);
    if (clients === undefined) throw new Error(`n${node} is not running`);
    return clients;
  }

  #disconnect(node: number): void {
    const { commands, subscriber } = this.#clientsOf(node);
    commands.close();
    subscriber.close();
    this.#clients.delete(node);
  }
}
