/** Starts a deployment and executes the steps of a scenario on it. The laws are checked elsewhere. */

import { toPositionalArguments, unprefixedMethodName } from '../../src/api/method.js';
import { methodOf } from '../../src/api/methods/index.js';
import { slotForKey, startCluster, startSentinel, startServer } from '../../src/index.js';
import { inValkey } from '../../src/server/releases/since.js';
import { encodeRequest } from '../../src/server/resp/request-encoder.js';
import { configFor } from '../support/release-config.js';
import { PLANTED_SECRET } from './commands.js';
import { sendForKey, WRITES } from './data.js';

export const ZONES = ['a', 'b', 'c'];
const addressOf = (_node, index: number) => `node-${index}.invalid:6379`;

export const hasDatabases = ({ topology, version }) =>
  topology !== 'cluster' || version.startsWith('valkey-9');

/** The data nodes, and then the Sentinels. */
export const membersOf = (handle) => [...handle.nodes, ...(handle.sentinels ?? [])];

/** @param more options of the start, such as an engine. */
export function start(setup, more = {}, directives = {}) {
  const { topology, version, clock, seed, masters, replicas, extra } = setup;
  const config = {
    ...directives,
    'enable-debug-command': 'yes',
    ...(extra === 'password' && { requirepass: PLANTED_SECRET, masterauth: PLANTED_SECRET }),
    ...(extra === 'appendonly' && { appendonly: 'yes' }),
    ...(topology === 'cluster' && hasDatabases(setup) && { 'cluster-databases': 4 }),
  };
  const options = { version, clock, seed, replicas, config: configFor(version, config) };
  if (topology === 'standalone') return startServer({ ...options, ...more });
  if (topology === 'sentinel')
    return startSentinel({
      ...options,
      replicas: 2 * replicas,
      sentinels: masters,
      downAfter: '3s',
      failoverTimeout: '10s',
      sentinelConfig: extra === 'password' ? { requirepass: PLANTED_SECRET } : {},
      ...more,
    });
  return startCluster({
    ...options,
    masters,
    nodeTimeout: '3s',
    ...(inValkey(version) && { zones: ZONES }),
    ...(extra === 'mapped' && { mapAddresses: addressOf }),
    ...more,
  });
}

/** False for a node that would leave a command unanswered until the test resumes it or advances the clock. */
export function canAnswer(node): boolean {
  if (node.state !== 'running') return false;
  const running = node.backendNode.builtIn?.node;
  return running === undefined || (!running.halted && running.pause.active === null);
}

export class ScenarioRun {
  /** `db name` of every key that was written. */
  keys = new Set<string>();
  snapshots = [];
  faults = [];
  moves = [];
  /** Commands that were sent to a node that does not answer yet. */
  pending = [];
  /** In-memory connections, by node. */
  clients = new Map();
  /** Those that the scenario opened with a method. */
  streams = [];
  handle;
  setup;

  constructor(handle, setup) {
    this.handle = handle;
    this.setup = setup;
  }

  /** Every running node answers at once. */
  get isResponsive(): boolean {
    return this.handle.nodes.every((node) => !node.isRunning || canAnswer(node));
  }

  /** @returns `{ value }` or `{ error }`. Both are absent for a step that had nothing to act on. */
  async execute(step) {
    try {
      if (step.write !== undefined) return { value: await this.#write(step) };
      if (step.send !== undefined) return { value: await this.#send(step) };
      return step.call === undefined ? {} : { value: await this.#call(step) };
    } catch (error) {
      return { error };
    }
  }

  /** Replaces the placeholders of arguments.ts. */
  resolve(value) {
    if (Array.isArray(value)) return value.map((item) => this.resolve(item));
    if (typeof value !== 'object' || value === null) return value;
    if (value.$ === undefined)
      return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, this.resolve(item)]));
    const { nodes } = this.handle;
    const { n } = value;
    const master = () =>
      pick(
        nodes.filter(({ role }) => role === 'master'),
        n,
      ) ?? nodes[0];
    return {
      node: () => pick(membersOf(this.handle), n),
      master,
      otherMaster: () =>
        pick(
          this.handle.masters.filter(
            ({ slots }) =>
              !slots.some(([first, last]) => first <= slotForKey(value.key) && slotForKey(value.key) <= last),
          ),
          n,
        ) ?? nodes[0],
      weights: () => new Map([[master(), 1 + n / 100]]),
      snapshot: () =>
        pick(this.snapshots, n) ?? { format: 'redis-test-cluster snapshot 1', keys: [], functions: null },
      time: () => this.handle.now() + n * 500,
      function: () => () => (n % 2 === 0 ? 1 : undefined),
      addressOf: () => addressOf,
      addresses: () => nodes.map((node, index) => addressOf(node, index + 100)),
    }[value.$]();
  }

  disconnect(): void {
    for (const client of [...this.clients.values(), ...this.streams.splice(0)]) client.destroy();
    this.clients.clear();
    // A random fault may match no command. Reading its hits says that this is intended.
    for (const fault of this.faults) void fault.hits;
  }

  async #write({ write, tag, db, hasTtl }) {
    if (!this.isResponsive) return undefined;
    const [key, database] = [`{${tag}}${write}`, hasDatabases(this.setup) ? db : 0];
    this.keys.add(`${database} ${key}`);
    const replies = await sendForKey(this.handle, database, key, [
      ...WRITES[write],
      ...(hasTtl ? ['EXPIRE K 3000'] : []),
    ]);
    return replies.map((reply) => (reply instanceof Error ? reply.message.split(' ')[0] : reply));
  }

  async #send({ send, on }) {
    const node = pick(send[0] === 'SENTINEL' ? this.handle.sentinels : membersOf(this.handle), on);
    if (this.clients.get(node)?.writable !== true) {
      this.clients.set(node, quiet(node.createConnection()));
      if (this.setup.extra === 'password')
        this.clients.get(node).write(encodeRequest(['AUTH', PLANTED_SECRET]));
    }
    this.clients.get(node).write(encodeRequest(send));
    await this.handle.kit.time.settle();
  }

  async #call({ call, on, params }) {
    const method = methodOf(call, this.setup.topology);
    const target = call.includes('.') ? this.#targetOf(call, on) : this.handle;
    if (target === undefined) return undefined;
    const name = unprefixedMethodName(call);
    if (method.form === 'property') return target[name];
    const waits = method.isVariadic && target.isRunning && !canAnswer(target);
    const result = target[name](...toPositionalArguments(method, this.resolve(params)));
    if (waits) return void this.pending.push(result.catch(() => undefined));
    const value = await result;
    if (call === 'snapshot') this.snapshots.push(JSON.parse(JSON.stringify(value)));
    if (call === 'migrateSlot') this.moves.push(value);
    if (value?.whenHit !== undefined) this.faults.push(value);
    if (value?.pipe !== undefined) this.streams.push(quiet(value));
    return value;
  }

  #targetOf(call: string, on: number) {
    const { handle, faults, moves } = this;
    const held = () => faults.flatMap((fault) => fault.held ?? []);
    const all = { node: membersOf(handle), fault: faults, move: moves }[call.split('.')[0]] ?? held();
    return pick(
      all.filter((target) => unprefixedMethodName(call) in target),
      on,
    );
  }
}

function pick(items, n: number) {
  return items[n % items.length];
}

function quiet(stream) {
  return stream.on('error', () => undefined).resume();
}
