/** The connection of `redis-cli --cluster create` to one node. */
import type { ByteString } from '../../../server/resp/byte-string.js';
import { type CliArguments, CliRefusal } from './cli-arguments.js';
import {
  authCommandOf,
  type CliEnvironment,
  Disconnected,
  type OpenCliConnection,
  openCliConnection,
} from './cli-session.js';

/** An error that ends `--cluster create` with exit code 1. Unlike a CliRefusal, it is printed to stdout. */
export class CreationFailure extends Error {}

/** A line of CLUSTER NODES. */
export interface ClusterNodesEntry {
  readonly id: string;
  /** The IP address and the port for clients. */
  readonly address: string;
  readonly busPort: string;
  readonly isMyself: boolean;
  readonly masterId: string | null;
  /** Single slots, and ranges such as `0-5460`. */
  readonly slots: readonly string[];
}

export class ManagedNode {
  readonly host: string;
  readonly port: number;
  readonly #opened: OpenCliConnection;

  private constructor(host: string, port: number, opened: OpenCliConnection) {
    this.host = host;
    this.port = port;
    this.#opened = opened;
  }

  /** @param address `host:port`, possibly with `@` and a bus port, which is ignored. */
  static async connect(
    address: ByteString,
    given: CliArguments,
    environment: CliEnvironment,
  ): Promise<ManagedNode> {
    const typed = address.replace(/@[^@]*$/, '');
    const [, host, digits = ''] = /^(.*):(.*)$/s.exec(typed) ?? [];
    if (host === undefined) throw new CliRefusal(`Invalid address format: ${typed}`);
    const port = Number.parseInt(digits, 10) || 0;
    return new ManagedNode(
      host,
      port,
      await openCliConnection({ ...given, host, port, socket: null }, environment),
    );
  }

  get address(): string {
    return `${this.host}:${this.port}`;
  }

  /** The address for CLUSTER MEET, which takes no hostname. */
  get ip(): string {
    return this.#opened.connection.ip ?? this.host;
  }

  /** Logs in, and checks that the node is in cluster mode, has no keys and knows no other node. */
  async assertUsable(given: CliArguments, environment: CliEnvironment): Promise<void> {
    const auth = authCommandOf(given, environment);
    if (auth !== null) await this.ask(auth);
    const unusable = (why: string): Error => new CreationFailure(`[ERR] Node ${this.address} ${why}`);
    const info = await this.ask(['INFO'], unusable);
    if (!/^cluster_enabled:1/m.test(info)) throw unusable('is not configured as a cluster node.');
    if (/^db0:/m.test(info) || (await this.view()).length > 1)
      throw unusable(
        'is not empty. Either the node already knows other nodes (check with CLUSTER NODES) or contains some key in database 0.',
      );
  }

  /** The nodes that this one knows. */
  async view(): Promise<ClusterNodesEntry[]> {
    const lines = (await this.ask(['CLUSTER', 'NODES'])).trimEnd().split('\n');
    return lines.map((line) => {
      const [id = '', addresses = '', flags = '', master = '-', ...rest] = line.split(' ');
      const [address = '', busPort = ''] = addresses.split(/[@,]/);
      const slots = rest.slice(4).filter((word) => !word.startsWith('['));
      const isMyself = flags.includes('myself');
      return { id, address, busPort, isMyself, masterId: master === '-' ? null : master, slots };
    });
  }

  async myself(): Promise<ClusterNodesEntry> {
    const myself = (await this.view()).find(({ isMyself }) => isMyself);
    if (myself === undefined) throw this.#failure('CLUSTER NODES does not list the node itself');
    return myself;
  }

  /** Returns the text of the reply, and throws if it is an error. */
  async ask(
    command: readonly ByteString[],
    failure = (error: string) => this.#failure(error),
  ): Promise<ByteString> {
    const { type, text } = await this.send(command);
    if (type === '-') throw failure(String(text));
    return text ?? '';
  }

  /** Returns the reply, even if it is an error. */
  async send(command: readonly ByteString[]): Promise<{ type: string; text: ByteString | null }> {
    const reply = await this.#opened.send(command);
    if (reply === null) throw new Disconnected(`Error: Server ${this.address} closed the connection`);
    return reply;
  }

  close(): void {
    this.#opened.connection.close();
  }

  #failure(error: string): Error {
    return new CreationFailure(`Node ${this.address} replied with error:\n${error}`);
  }
}
