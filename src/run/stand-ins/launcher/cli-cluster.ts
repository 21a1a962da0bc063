/** `redis-cli --cluster create`, with the commands and the output of the real one. */
import { slotRangeText } from '../../../base/slot-text.js';
import { evenSlotRanges } from '../../../kit/topologies/cluster/formation.js';
import { SLOT_COUNT } from '../../../server/cluster/constants.js';
import { type RedisVersion, termsFor } from '../../../server/releases/releases.js';
import { inValkey, perRelease, since } from '../../../server/releases/since.js';
import {
  assignRoles,
  hostAffinityScore,
  MIN_MASTERS,
  masterCountFor,
  type ReplicaAssignment,
  sharesHostWithMaster,
  spreadOverHosts,
} from '../cluster-plan.js';
import { type CliArguments, CliRefusal, unsupportedCliFeature } from './cli-arguments.js';
import { type ClusterNodesEntry, CreationFailure, ManagedNode } from './cli-cluster-node.js';
import type { CliEnvironment, ClusterCreateEnvironment } from './cli-session.js';

const POLL_MS = 1000;
/** The real redis-cli waits forever for nodes that cannot reach each other. */
const MAX_POLLS = 300;
const BUS_PORT_OFFSET = 10_000;

const takesOneAddress = since({ redis: '7.4', valkey: '8.0' });
const resolvesHostnames = since('7.0');
const allowsFewMasters = since({ valkey: '8.1' });
const WORDS = perRelease({ master: 'Master', replicas: 'slaves' }, [
  inValkey,
  { master: 'Primary', replicas: 'replicas' },
]);
const NODES = perRelease('nodes', [allowsFewMasters, 'node(s)']);

/** Runs `--cluster create`, and returns its exit code. */
export async function createCluster(given: CliArguments, environment: CliEnvironment): Promise<number> {
  if (environment.creation === undefined) throw unsupportedCliFeature('--cluster in a container');
  if (given.nodes.length < (takesOneAddress(environment.version) ? 1 : 2))
    throw new CliRefusal('[ERR] Wrong number of arguments for specified --cluster sub command');
  const nodes: ManagedNode[] = [];
  try {
    for (const address of given.nodes) {
      const node = await ManagedNode.connect(address, given, environment);
      nodes.push(node);
      await node.assertUsable(given, environment);
    }
    return await new ClusterCreation(nodes, given, environment, environment.creation).run();
  } catch (error) {
    if (!(error instanceof CreationFailure)) throw error;
    environment.print(`${error.message}\n`);
    return 1;
  } finally {
    for (const node of nodes) node.close();
  }
}

class ClusterCreation {
  readonly #nodes: readonly ManagedNode[];
  readonly #given: CliArguments;
  readonly #version: RedisVersion;
  readonly #environment: ClusterCreateEnvironment;
  readonly #print: CliEnvironment['print'];
  readonly #ids = new Map<ManagedNode, string>();
  readonly #slots = new Map<ManagedNode, readonly [number, number]>();
  #pairs: readonly ReplicaAssignment<ManagedNode>[] = [];

  constructor(
    nodes: readonly ManagedNode[],
    given: CliArguments,
    { version, print }: CliEnvironment,
    environment: ClusterCreateEnvironment,
  ) {
    this.#nodes = nodes;
    this.#given = given;
    this.#version = version;
    this.#environment = environment;
    this.#print = print;
  }

  async run(): Promise<number> {
    if (!this.#acceptsSize()) return 1;
    for (const node of this.#nodes) this.#ids.set(node, (await node.myself()).id);
    this.#planRoles();
    this.#planHosts();
    this.#showPlan();
    // The real redis-cli also exits with 0 if the plan is declined.
    if (!this.#confirm('Can I set the above configuration?')) return 0;
    await this.#assignSlotsAndEpochs();
    await this.#meet();
    await this.#waitForJoin();
    for (const { replica, master } of this.#pairs)
      await replica.send(['CLUSTER', 'REPLICATE', this.#idOf(master)]);
    await this.#check();
    return 0;
  }

  #acceptsSize(): boolean {
    const { replicas } = this.#given;
    const masters = masterCountFor(this.#nodes.length, replicas);
    if (masters >= MIN_MASTERS) return true;
    if (allowsFewMasters(this.#version)) {
      this.#say(
        `Requested to create a cluster with ${masters} primaries and ${replicas} replicas per primary.`,
      );
      const question = `Valkey cluster requires at least ${MIN_MASTERS} primary nodes for automatic failover. Are you sure?`;
      if (!this.#confirm(question)) return false;
      if (masters > 0) return true;
    }
    const { title, primary } = termsFor(this.#version);
    this.#say(
      '*** ERROR: Invalid configuration for cluster creation.',
      `*** ${title} Cluster requires at least ${MIN_MASTERS} ${primary} nodes.`,
      `*** This is not possible with ${this.#nodes.length} nodes and ${replicas} replicas per node.`,
      `*** At least ${MIN_MASTERS * (1 + replicas)} nodes are required.`,
    );
    return false;
  }

  #planRoles(): void {
    this.#say(`>>> Performing hash slots allocation on ${this.#nodes.length} ${NODES(this.#version)}...`);
    const { masters, pairs, hasRemainder, extraPairs } = assignRoles(this.#nodes, this.#given.replicas);
    for (const [index, range] of evenSlotRanges(masters.length).entries()) {
      this.#slots.set(masters[index] as ManagedNode, range);
      this.#say(`${WORDS(this.#version).master}[${index}] -> Slots ${range.join(' - ')}`);
    }
    const added = ({ replica, master }: ReplicaAssignment<ManagedNode>): string =>
      `Adding replica ${replica.address} to ${master.address}`;
    this.#say(...pairs.map(added));
    if (hasRemainder) this.#say('Adding extra replicas...', ...extraPairs.map(added));
    this.#pairs = [...pairs, ...extraPairs];
  }

  #planHosts(): void {
    const pairs = this.#pairs;
    if (hostAffinityScore(pairs) === 0) return;
    const [{ replicas }, { primary }] = [WORDS(this.#version), termsFor(this.#version)];
    this.#say(`>>> Trying to optimize ${replicas} allocation for anti-affinity`);
    spreadOverHosts(pairs);
    if (hostAffinityScore(pairs) === 0) this.#say('[OK] Perfect anti-affinity obtained!');
    else if (pairs.some(sharesHostWithMaster))
      this.#say(`[WARNING] Some ${replicas} are in the same host as their ${primary}`);
    else this.#say(`[WARNING] Some ${replicas} of the same ${primary} are in the same host`);
  }

  #showPlan(): void {
    for (const node of this.#nodes) {
      const name = `${this.#idOf(node)} ${node.address}`;
      const master = this.#pairs.find(({ replica }) => replica === node)?.master;
      const range = this.#slots.get(node);
      if (master !== undefined) this.#say(`S: ${name}`, `   replicates ${this.#idOf(master)}`);
      else this.#say(`M: ${name}`, `${slotsLine(range === undefined ? [] : [slotRangeText(range)])} master`);
    }
  }

  /** Like the real redis-cli, this ignores errors, such as that for a node which has an epoch already. */
  async #assignSlotsAndEpochs(): Promise<void> {
    for (const [master, [first, last]] of this.#slots) {
      const slots = Array.from({ length: last - first + 1 }, (_, index) => String(first + index));
      await master.send(['CLUSTER', 'ADDSLOTS', ...slots]);
    }
    this.#say('>>> Nodes configuration updated', '>>> Assign a different config epoch to each node');
    for (const [index, node] of this.#nodes.entries())
      await node.send(['CLUSTER', 'SET-CONFIG-EPOCH', String(index + 1)]);
  }

  async #meet(): Promise<void> {
    this.#say('>>> Sending CLUSTER MEET messages to join the cluster');
    const [first, ...others] = this.#nodes as [ManagedNode, ...ManagedNode[]];
    const { busPort } = await first.myself();
    const address = [resolvesHostnames(this.#version) ? first.ip : first.host, String(first.port)];
    if (Number(busPort) !== first.port + BUS_PORT_OFFSET) address.push(busPort);
    for (const node of others) await node.ask(['CLUSTER', 'MEET', ...address]);
  }

  async #waitForJoin(): Promise<void> {
    await this.#environment.sleep(POLL_MS);
    this.#say('Waiting for the cluster to join');
    for (let polls = 0; !(await this.#agreeOnSlots()); polls++) {
      if (polls === MAX_POLLS)
        throw new CliRefusal(
          `\nredis-test-cluster: the nodes have not joined within ${(MAX_POLLS * POLL_MS) / 1000} s. Check that they can reach each other's cluster bus at the addresses that they announce.`,
        );
      this.#print('.');
      await this.#environment.sleep(POLL_MS);
    }
    this.#say('');
  }

  async #agreeOnSlots(): Promise<boolean> {
    const views = new Set<string>();
    for (const node of this.#nodes) {
      const owners = (await node.view()).filter(({ slots }) => slots.length > 0);
      views.add(String(owners.map(({ id, slots }) => `${id}:${slots}`).sort()));
    }
    return views.size === 1 && !views.has('');
  }

  /** Prints the cluster as `--cluster check` does. Its result does not change the exit code. */
  async #check(): Promise<void> {
    const first = this.#nodes[0] as ManagedNode;
    this.#say(`>>> Performing Cluster Check (using node ${first.address})`);
    // Each node is asked for its own role, because the others learn of it only later.
    const own = await Promise.all(this.#nodes.map((node) => node.myself()));
    const others = (await first.view()).flatMap(({ id, address, isMyself }) => {
      const node = own.find((one) => one.id === id);
      return isMyself || node === undefined ? [] : { ...node, address };
    });
    const listed = [{ ...(own[0] as ClusterNodesEntry), address: first.address }, ...others];
    for (const { id, address, masterId, slots } of listed) {
      const replicas = listed.filter((one) => one.masterId === id).length;
      if (masterId === null) this.#say(`M: ${id} ${address}`, `${slotsLine(slots)} master`);
      else this.#say(`S: ${id} ${address}`, `${slotsLine(slots)} slave`, `   replicates ${masterId}`);
      if (replicas > 0) this.#say(`   ${replicas} additional replica(s)`);
    }
    const isCovered = countOf(listed.flatMap(({ slots }) => slots)) === SLOT_COUNT;
    this.#say(
      '[OK] All nodes agree about slots configuration.',
      '>>> Check for open slots...',
      '>>> Check slots coverage...',
      isCovered
        ? `[OK] All ${SLOT_COUNT} slots covered.`
        : `[ERR] Not all ${SLOT_COUNT} slots are covered by nodes.\n`,
    );
  }

  #confirm(question: string): boolean {
    if (this.#given.isConfirmed || this.#environment.isConfirmed) return true;
    this.#print(`${question} (type 'yes' to accept): `);
    return this.#environment.readAnswer('yes\n'.length).startsWith('yes');
  }

  #idOf(node: ManagedNode): string {
    return this.#ids.get(node) as string;
  }

  #say(...lines: string[]): void {
    for (const line of lines) this.#print(`${line}\n`);
  }
}

function slotsLine(ranges: readonly string[]): string {
  return `   slots:${ranges.map((range) => `[${range}]`).join()} (${countOf(ranges)} slots)`;
}

function countOf(ranges: readonly string[]): number {
  return ranges.reduce((sum, range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return sum + last - first + 1;
  }, 0);
}
