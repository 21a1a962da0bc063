/** A client of a simulated cluster, without sockets: it follows redirections, and virtual time passes while it waits. */

import { checkFields, checkValue } from '../../api/check-value.js';
import { commandArguments } from '../../api/methods/nodes.js';
import { duration, nullish } from '../../api/schema.js';
import type { CommandArgument, CommandReply } from '../../api/types/nodes.js';
import { type Duration, toMilliseconds } from '../../base/duration.js';
import { RedisTestClusterError } from '../../base/error.js';
import { redactArguments } from '../../base/secrets.js';
import type { Random } from '../../server/time/random.js';
import { CommandClient } from '../components/nodes/command-client.js';
import type { TestNode } from '../components/nodes/test-node.js';
import type { Cluster } from '../topologies/cluster/cluster.js';
import { pick } from './pick.js';

const FOLLOWED_REDIRECTS = 5;
const DEFAULT_TIMEOUT_MS = 10_000;

export interface SimulationClientOptions {
  /** Virtual time to wait for a reply. Default '10s'. */
  readonly timeout?: Duration;
  /**
   * Virtual time for which to retry after CLUSTERDOWN, TRYAGAIN, LOADING, MASTERDOWN, too many redirects or a dead node.
   * Default: no retries.
   */
  readonly retryFor?: Duration;
}

const TRANSIENT = new Set(['ASK', 'CLUSTERDOWN', 'LOADING', 'MASTERDOWN', 'MOVED', 'TRYAGAIN']);
const RETRY_AFTER_MS = 100;

/** The parts of a simulation that its clients use. */
export interface SimulationClientOwner {
  readonly cluster: Cluster;
  readonly random: Random;
  /** Lets virtual time pass until the condition holds. @returns false when it did not within the limit. */
  runUntil(condition: () => boolean, limitMs: number): Promise<boolean>;
  /** Records a command and its outcome. */
  record(call: string): void;
}

export class SimulationClient {
  readonly #owner: SimulationClientOwner;
  readonly #name: string;
  readonly #timeoutMs: number;
  readonly #retryForMs: number;
  readonly #connections = new Map<TestNode, CommandClient>();

  /** @param name the client's name in the record of the run. */
  constructor(owner: SimulationClientOwner, name: string, options: SimulationClientOptions = {}) {
    checkFields('newClient()', { timeout: nullish(duration()), retryFor: nullish(duration()) }, options);
    this.#owner = owner;
    this.#name = name;
    this.#timeoutMs = toMilliseconds(options.timeout ?? DEFAULT_TIMEOUT_MS, 'timeout');
    this.#retryForMs = toMilliseconds(options.retryFor ?? 0, 'retryFor');
  }

  /**
   * Sends a command to a random running node, and follows MOVED and ASK. The client keeps one connection to each node, so a
   * blocking command delays its later commands to that node.
   * @throws RedisTestClusterError COMMAND_FAILED with Redis's error; STOPPED when no node is running; TIMEOUT when no reply
   *   arrives in time, which closes the connection.
   */
  async command(...args: readonly CommandArgument[]): Promise<CommandReply> {
    checkValue('command()', commandArguments(), args, 'args');
    const sent = `${this.#name} ${redactArguments(args.map(String)).join(' ')}`;
    try {
      const reply = await this.#commandWithRetries(args);
      this.#owner.record(`${sent} -> ${JSON.stringify(reply)}`);
      return reply;
    } catch (error) {
      this.#owner.record(`${sent} -> ${(error as Error).message}`);
      throw error;
    }
  }

  async #commandWithRetries(args: readonly CommandArgument[]): Promise<CommandReply> {
    const { cluster, runUntil } = this.#owner;
    const endMs = cluster.kit.time.now() + this.#retryForMs;
    for (;;) {
      try {
        return await this.#command(args);
      } catch (error) {
        if (cluster.kit.time.now() + RETRY_AFTER_MS > endMs || !isTransient(error)) throw error;
        const againMs = cluster.kit.time.now() + RETRY_AFTER_MS;
        await runUntil(() => cluster.kit.time.now() >= againMs, RETRY_AFTER_MS);
      }
    }
  }

  async #command(args: readonly CommandArgument[]): Promise<CommandReply> {
    const { cluster, random } = this.#owner;
    const running = cluster.nodes.filter(({ state }) => state === 'running');
    if (running.length === 0) throw new RedisTestClusterError('STOPPED', 'no node is running');
    let node = pick(running, random);
    let asking = false;
    for (let redirects = 0; ; redirects++) {
      try {
        return await this.#ask(node, args, asking);
      } catch (error) {
        const word = errorCodeOf(error);
        if ((word !== 'MOVED' && word !== 'ASK') || redirects === FOLLOWED_REDIRECTS) throw error;
        asking = word === 'ASK';
        node = cluster.node((error as Error).message.split(' ')[2] ?? '');
      }
    }
  }

  async #ask(node: TestNode, args: readonly CommandArgument[], asking: boolean): Promise<CommandReply> {
    const connection = this.#connectionTo(node);
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    const replies = connection.runAll(asking ? [['ASKING'], args] : [args]);
    replies.then(settled, settled);
    if (!(await this.#owner.runUntil(() => isSettled, this.#timeoutMs))) {
      connection.close();
      throw new RedisTestClusterError(
        'TIMEOUT',
        `no answer from ${node.name} within ${this.#timeoutMs} ms of virtual time`,
      );
    }
    return (await replies).at(-1) as CommandReply;
  }

  #connectionTo(node: TestNode): CommandClient {
    let connection = this.#connections.get(node);
    if (connection === undefined) {
      connection = new CommandClient(node.process, this.#owner.cluster.kit.clockController);
      this.#connections.set(node, connection);
    }
    return connection;
  }
}

function isTransient(error: unknown): boolean {
  return (error as RedisTestClusterError).code === 'STOPPED' || TRANSIENT.has(errorCodeOf(error));
}

/** The first word of an error reply, such as `MOVED` or `ERR`. */
function errorCodeOf(error: unknown): string {
  return (error as Error).message.split(' ', 1)[0] ?? '';
}
