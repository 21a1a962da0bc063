/** Sends the commands for many keys to their masters in pipelines, and follows MOVED and ASK. */
import { slotForKey } from '../../../../../fixtures/keys.js';
import { assertNotCancelled, unlessCancelled } from '../../../../api/calls/cancellation.js';
import { type StringOrBytes, toPropertyName } from '../../../../api/data/text.js';
import { noSuchNode } from '../../../../api/node-directory.js';
import type { BufferReply, CommandArgument } from '../../../../api/types/nodes.js';
import { describeValue, throwInvalidArgument } from '../../../../base/arguments.js';
import { RedisTestClusterError } from '../../../../base/error.js';
import type { Kit } from '../../kit.js';
import { clusterStateOf } from '../../nodes/cluster-state-of.js';
import { CommandClient } from '../../nodes/command-client.js';
import type { TestNode } from '../../nodes/test-node.js';
import { awaitReply } from '../../time/await-reply.js';
import { moreDatabasesAdvice } from '../snapshot/masters.js';

export type CommandArgv = readonly CommandArgument[];

/** Commands for one key. If one is redirected, all are sent again, so several must be a transaction. */
export interface KeyRequest {
  readonly key: StringOrBytes;
  readonly commands: readonly CommandArgv[];
}

/** A request on its way to a node. */
interface Routed {
  readonly index: number;
  readonly request: KeyRequest;
  readonly node: TestNode;
  readonly isAsking: boolean;
}

/** The size of a pipeline. Replicas read their stream after each one, so that it does not overflow. */
const BATCH_BYTES = 256 * 1024;
const BYTES_PER_ARGUMENT = 16;
/** Nodes with stale views can redirect in a loop. */
const MAX_REDIRECTS = 16;

export class KeyRouter {
  /** The sentence that ends an error, and tells what the call has changed so far. */
  outcome = '';
  readonly #call: string;
  readonly #kit: Kit;
  readonly #db: number;
  readonly #clients = new Map<TestNode, CommandClient>();
  readonly #owners = new Map<number, TestNode>();

  constructor(call: string, kit: Kit, db: number) {
    this.#call = call;
    this.#kit = kit;
    this.#db = db;
  }

  /** The master of a key's slot, running or not. @throws RedisTestClusterError NO_SUCH_NODE */
  ownerOf(key: StringOrBytes): TestNode {
    const slot = slotForKey(key);
    let owner = this.#owners.get(slot);
    try {
      owner ??= this.#kit.nodes.nodeForSlot(slot);
    } catch (error) {
      if (!(error instanceof RedisTestClusterError)) throw error;
      return noSuchNode(this.#explained(`${this.#call}: key ${shown(key)}: ${error.message}`));
    }
    this.#owners.set(slot, owner);
    return owner;
  }

  /**
   * Runs commands without keys on this router's connection to a node.
   * @throws RedisTestClusterError COMMAND_FAILED for an error reply.
   */
  async run(node: TestNode, commands: readonly CommandArgv[]): Promise<BufferReply[]> {
    const replies = await this.#exchange(node, commands);
    const error = errorIn(replies);
    if (error !== undefined) this.#fail(`${node.name} refuses`, node, error);
    return replies as BufferReply[];
  }

  /**
   * Runs the requests, each on the node that serves its key.
   * @param isExpected whether an error reply is a result, and not a failure.
   * @returns the reply to the last command of each request.
   * @throws RedisTestClusterError INVALID_ARGUMENT if a node is stopped or paused; COMMAND_FAILED.
   */
  async send(
    requests: readonly KeyRequest[],
    isExpected: (error: Error) => boolean = () => false,
  ): Promise<(BufferReply | Error)[]> {
    const results = new Array<BufferReply | Error>(requests.length);
    let pending: Routed[] = requests.map((request, index) => ({
      index,
      request,
      node: this.ownerOf(request.key),
      isAsking: false,
    }));
    for (let round = 0; pending.length > 0; round++) {
      const redirected: [Routed, Error][] = [];
      for (const batch of batchesOf(pending))
        await this.#sendBatch(batch, (routed, replies) => {
          const error = errorIn(replies);
          if (error === undefined || isExpected(error))
            results[routed.index] = error ?? replies.at(-1) ?? null;
          else if (round < MAX_REDIRECTS && /^(MOVED|ASK) /.test(error.message))
            redirected.push([routed, error]);
          else this.#refused(routed, error);
        });
      // Poll real servers, whose view of the slots tells where a redirect leads.
      if (redirected.length > 0 && this.#kit.backend.kind !== 'built-in') await this.#kit.time.settle();
      pending = redirected.map(([routed, error]) => this.#follow(routed, error));
    }
    return results;
  }

  /** @throws RedisTestClusterError INVALID_ARGUMENT unless the node is running. */
  assertUp({ name, state, isRunning }: TestNode, key: StringOrBytes): void {
    if (state === 'running') return;
    const remedy = isRunning
      ? 'Call resume() on it first'
      : 'Call restart() on it, or let a replica take over';
    throwInvalidArgument(
      this.#call,
      this.#explained(`key ${shown(key)} belongs to ${name}, which is ${state}. ${remedy}`),
    );
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }

  async #sendBatch(
    batch: readonly Routed[],
    onReplies: (routed: Routed, replies: readonly (BufferReply | Error)[]) => void,
  ): Promise<void> {
    const { node, request } = batch[0] as Routed;
    this.assertUp(node, request.key);
    const commands = batch.flatMap(({ request, isAsking }) =>
      isAsking ? [['ASKING'], ...request.commands] : request.commands,
    );
    const replies = await this.#exchange(node, commands);
    let next = 0;
    for (const routed of batch) {
      const count = routed.request.commands.length + Number(routed.isAsking);
      onReplies(routed, replies.slice(next, next + count));
      next += count;
    }
  }

  /** Finds the target of a redirect by its id, because the address in the error may be an announced one. */
  #follow(routed: Routed, error: Error): Routed {
    const slot = slotForKey(routed.request.key);
    const slots = clusterStateOf(routed.node)?.slots;
    const importer = error.message.startsWith('ASK') ? slots?.migratingTo.get(slot) : undefined;
    const id = (importer ?? slots?.ownerOf(slot))?.id;
    const node = this.#kit.nodes.nodes.find((one) => one.id === id) ?? this.#refused(routed, error);
    return { ...routed, node, isAsking: importer !== undefined };
  }

  async #exchange(node: TestNode, commands: readonly CommandArgv[]): Promise<(BufferReply | Error)[]> {
    const { clockController } = this.#kit;
    let client = this.#clients.get(node);
    if (client === undefined) {
      client = new CommandClient(node.backendNode, clockController, { isOperator: true });
      this.#clients.set(node, client);
      // SELECT must succeed before anything else is sent, which would otherwise reach database 0.
      const error = this.#db === 0 ? undefined : errorIn(await this.#exchange(node, [['SELECT', this.#db]]));
      if (error?.message.startsWith('ERR')) refuseDatabase(this.#call, this.#db, node);
      if (error !== undefined) this.#fail(`${node.name} refuses`, node, error);
    }
    // The rest of a cancelled call must not reach the next test.
    assertNotCancelled();
    return await unlessCancelled(
      awaitReply(node.backendNode, clockController, client.tryAllForBytes(commands)),
    );
  }

  #refused({ node, request }: Routed, error: Error): never {
    return this.#fail(`${node.name} refuses key ${shown(request.key)}`, node, error);
  }

  #fail(what: string, node: TestNode, cause: Error): never {
    const code = cause instanceof RedisTestClusterError ? cause.code : 'COMMAND_FAILED';
    const message = this.#explained(`${this.#call}: ${what}: ${cause.message.trim().replace(/\.$/, '')}`);
    throw new RedisTestClusterError(code, message, { cause, node: node.name });
  }

  #explained(problem: string): string {
    return `${problem}. ${this.outcome}`.trimEnd();
  }
}

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function refuseDatabase(call: string, db: number, node: TestNode): never {
  return throwInvalidArgument(call, `${node.name} has no database ${db}. ${moreDatabasesAdvice(node)}.`);
}

/** The first error among the replies, including those within the reply of EXEC. */
function errorIn(replies: readonly unknown[]): Error | undefined {
  const isError = (reply: unknown): reply is Error => reply instanceof Error;
  const last = replies.at(-1);
  return replies.find(isError) ?? (Array.isArray(last) ? last.find(isError) : undefined);
}

/** Groups requests by node, in their order, into pipelines of a limited size. */
function batchesOf(all: readonly Routed[]): Routed[][] {
  const batches: Routed[][] = [];
  const open = new Map<TestNode, { readonly batch: Routed[]; bytes: number }>();
  for (const routed of all) {
    let last = open.get(routed.node);
    if (last === undefined || last.bytes >= BATCH_BYTES) {
      last = { batch: [], bytes: 0 };
      open.set(routed.node, last);
      batches.push(last.batch);
    }
    last.batch.push(routed);
    for (const command of routed.request.commands)
      for (const argument of command) last.bytes += BYTES_PER_ARGUMENT + lengthOf(argument);
  }
  return batches;
}

function lengthOf(argument: CommandArgument): number {
  return typeof argument === 'string' || typeof argument === 'object' ? argument.length : 0;
}

function shown(key: StringOrBytes): string {
  return describeValue(toPropertyName(key));
}
